// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/registry_url.h"

#include "skerry/base/json.h"

namespace skerry::discovery {

Result<ServiceLimit> service_limit_of(const RegistryUrl& url) {
  if (!url.parameters.contains("max_services")) return ServiceLimit();
  const Result<std::uint32_t> count = parse_json<std::uint32_t>(url.parameter("max_services"));
  if (!count || *count == 0) return fail(Error::invalid_argument("max_services: expected a whole number from 1"));
  return ServiceLimit{*count};
}

}  // namespace skerry::discovery
