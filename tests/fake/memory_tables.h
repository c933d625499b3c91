// Control tables of one node, in memory. Every write takes effect at once.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "store/table/control.h"

namespace covey {

class MemoryTables : public ControlTables {
 public:
  // While it is false put() fails as on a node that is cut off: the row is in force all the same.
  bool reaches_majority = true;

  std::optional<std::string> get(std::string_view table, std::string_view key) const override {
    auto row = rows_.find({std::string(table), std::string(key)});
    return row == rows_.end() ? std::nullopt : std::optional(row->second);
  }
  std::vector<std::pair<std::string, std::string>> list(std::string_view table) const override {
    std::vector<std::pair<std::string, std::string>> found;
    for (const auto& [name, value] : rows_)
      if (name.first == table) found.emplace_back(name.second, value);
    return found;
  }
  Task<Status> put(std::string table, std::string key, std::string value, TimePoint) override {
    rows_[{table, key}] = std::move(value);
    tell(table, key);
    if (!reaches_majority) co_return fail(ErrorCode::kUnavailable, "too few nodes answered");
    co_return Status();
  }
  Task<Status> remove(std::string table, std::string key, TimePoint) override {
    rows_.erase({table, key});
    tell(table, key);
    co_return Status();
  }
  Task<Status> replace(std::string table, std::string key, std::optional<std::string> expected,
                       std::optional<std::string> value, TimePoint deadline) override {
    if (get(table, key) != expected) co_return fail(ErrorCode::kConflict);
    if (!value) co_return co_await remove(std::move(table), std::move(key), deadline);
    co_return co_await put(std::move(table), std::move(key), std::move(*value), deadline);
  }
  Task<Status> confirm(TimePoint) override { co_return Status(); }
  Task<Status> rewrite(std::string table, std::string key, std::string value,
                       TimePoint deadline) override {
    if (!get(table, key)) co_return fail(ErrorCode::kNotFound);
    co_return co_await put(std::move(table), std::move(key), std::move(value), deadline);
  }
  void on_change(std::string table, std::function<void(std::string_view)> watcher) override {
    watchers_.emplace_back(std::move(table), std::move(watcher));
  }

 private:
  void tell(const std::string& table, const std::string& key) {
    for (const auto& [name, watcher] : watchers_)
      if (name == table) watcher(key);
  }

  std::map<std::pair<std::string, std::string>, std::string> rows_;  // by table and key
  std::vector<std::pair<std::string, std::function<void(std::string_view)>>> watchers_;
};

}  // namespace covey
