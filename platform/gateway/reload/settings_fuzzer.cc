// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes what a document from the registry reaches before stages are built: every feature's settings, path patterns
// and templates. Such a document cannot make the fuzzer read files.
#include <cstddef>
#include <cstdint>

#include "platform/gateway/reload/documents.h"
#include "platform/gateway/route_table.h"
#include "platform/gateway/routing/target_template.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::gateway {

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto document = config::parse_yaml_as_strings({reinterpret_cast<const char*>(data), size});
  if (!document) return 0;
  const Result<GatewayOptions> options = read_layered_settings({}, *document, {}, {});
  if (!options) return 0;
  const Result<RouteTable> table = RouteTable::make(options->routes);
  if (!table) return 0;
  for (const Route& route : table->routes()) {
    const http::RequestHead request{.target = route.pattern(), .authority = "a.example"};
    (void)table->match_request("GET", request.path(), request);
    if (const auto target = TargetTemplate::make(route.name, route)) (void)target->expand(request, "a=1");
  }
  return 0;
}

}  // namespace skerry::platform::gateway
