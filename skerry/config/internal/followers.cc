// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/internal/followers.h"

namespace skerry::config::internal {
namespace {

// The start of every status_prefix() in skerry/config/registry/keys.h.
constexpr std::string_view kStatusRoot = "/skerry/config-status/";

}  // namespace

Task<Followers> read_followers(std::shared_ptr<etcd::Client> client) {
  const etcd::RangeResult found = co_await client->list(etcd::KeyRange::prefix(std::string(kStatusRoot)));
  Followers followers;
  for (const etcd::KeyValue& entry : found.key_values) {
    // The key continues with NAMESPACE/GROUP/DATA_ID/ and the instance.
    const std::string_view rest = std::string_view(entry.key).substr(kStatusRoot.size());
    std::size_t end = rest.find('/');
    for (int part = 1; part < 3 && end != std::string_view::npos; ++part) end = rest.find('/', end + 1);
    Result<InstanceStatus> status = parse_json<InstanceStatus>(entry.value);
    if (status && end != std::string_view::npos)
      followers[std::string(rest.substr(0, end))].push_back(*std::move(status));
  }
  co_return followers;
}

}  // namespace skerry::config::internal
