// ObjectReader: GET and HEAD, and the parts of an object.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "store/objects/model/requests.h"

namespace covey {

class Heads;
class ObjectData;
struct HeadAt;

class ObjectReader {
 public:
  // Both outlive it.
  ObjectReader(Heads& heads, ObjectData& data) : heads_(heads), data_(data) {}

  // All as in ObjectStore.
  Task<Result<GetResult>> get(GetRequest request, TimePoint deadline);
  Task<Result<GetResult>> head(GetRequest request, TimePoint deadline);
  Task<Result<std::vector<PartInfo>>> parts(OpenBucket bucket, std::string key,
                                            std::optional<std::string> version, uint32_t after,
                                            size_t limit, TimePoint deadline);

 private:
  Task<Result<GetResult>> open(GetRequest request, bool with_body, TimePoint deadline);
  Task<Status> apply_part_range(HeadAt& head, uint32_t part, GetResult& result, TimePoint deadline);

  Heads& heads_;
  ObjectData& data_;
};

}  // namespace covey
