// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/stage/setup.h"

namespace skerry::platform::gateway {

std::shared_ptr<Component> Setup::reuse(const Components::key_type& key, const void* settings, Equal equal) {
  for (const Components* components : {&std::as_const(current_), &previous_}) {
    for (auto [at, end] = components->equal_range(key); at != end; ++at) {
      if (!equal(at->second.settings.get(), settings)) continue;
      if (components == &previous_) current_.insert(*at);
      return at->second.component;
    }
  }
  return nullptr;
}

void Setup::add(Components::key_type key, ComponentEntry entry) { current_.emplace(std::move(key), std::move(entry)); }

}  // namespace skerry::platform::gateway
