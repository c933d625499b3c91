#pragma once

#include "features/import/admin/folder_api.h"
#include "features/import/admin/import_api.h"

namespace covey {

class ImportFeature final : public Feature {
 public:
  // `imports` is first called by serve().
  ImportFeature(Runtime runtime, Links& links, std::function<Imports&()> imports)
      : runtime_(runtime), links_(links), imports_(std::move(imports)) {}

  std::vector<Route> routes() override {
    return {{"import", "", route_to(api_)},
            {"folder", "POST", [this](AdminCall& call) { return folder_->answer(call.wish); }}};
  }
  void serve(const Core& core) override {
    api_.emplace(ImportApi::Sources{core, runtime_, imports_(), links_});
    folder_.emplace(core);
  }
  std::vector<Problem> problems(const std::string&, WallTime) const override {
    return import_problems(api_->figures());
  }
  void tell(MetricText& out, WallTime) const override { tell_import(out, api_->figures()); }
  void add_status(Json& status) const override {
    if (const ImportFigures now = api_->figures(); now.import) status["import"] = import_json(now);
  }
  // Without a majority the last figures stay, and another problem says why.
  Task<void> look() override { (void)co_await api_->look(runtime_.clock.after(kLookWithin)); }

 private:
  static constexpr std::chrono::seconds kLookWithin{1};
  Runtime runtime_;
  Links& links_;
  std::function<Imports&()> imports_;
  std::optional<ImportApi> api_;
  std::optional<FolderApi> folder_;
};

}  // namespace covey
