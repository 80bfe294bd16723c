// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/directory_registry.h"

namespace skerry::platform::dashboard {
namespace {

Task<std::vector<RegistryEntry>> directory_entries_of(std::shared_ptr<discovery::Directory> directory) {
  std::vector<RegistryEntry> entries;
  for (const std::string& service : directory->services()) {
    const auto endpoints = directory->endpoints(service).get();
    for (const auto& endpoint : endpoints->all()) {
      entries.push_back({discovery::instance_key(endpoint->instance()), to_json(endpoint->instance())});
    }
  }
  co_return entries;
}

}  // namespace

ReadRegistry read_directory(std::shared_ptr<discovery::Directory> directory) {
  return [directory = std::move(directory)] { return directory_entries_of(directory); };
}

}  // namespace skerry::platform::dashboard
