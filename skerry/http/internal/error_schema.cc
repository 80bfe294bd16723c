// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/error_schema.h"

#include <string_view>
#include <vector>

namespace skerry::http::internal {

boost::json::object standard_error_schema() {
  using boost::json::array;
  using boost::json::object;
  const auto object_with = [](const object& properties, const std::vector<std::string_view>& required) {
    return object{
        {"type", "object"}, {"properties", properties}, {"required", array(required.begin(), required.end())}};
  };
  const object text{{"type", "string"}};
  const object field = object_with({{"field", text}, {"message", text}}, {"field", "message"});
  const object fields{{"code", object{{"type", "string"}, {"example", "NOT_FOUND"}}},
                      {"message", text},
                      {"details", object{{"type", "object"}, {"additionalProperties", text}}},
                      {"fields", object{{"type", "array"}, {"items", field}}},
                      {"trace_id", text}};
  return object_with({{"error", object_with(fields, {"code", "message", "trace_id"})}}, {"error"});
}

}  // namespace skerry::http::internal
