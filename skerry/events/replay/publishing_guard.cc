// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/replay/publishing_guard.h"

#include <functional>
#include <mutex>
#include <set>

#include "skerry/base/ids.h"

namespace skerry::events::internal {
namespace {

// At most one token for each running handler.
struct GuardTokens {
  std::mutex mutex;
  std::set<std::string, std::less<>> living;
};

GuardTokens& guard_tokens() {
  static GuardTokens tokens;
  return tokens;
}

}  // namespace

PublishingGuard::PublishingGuard()
    : token_(random_id()), baggage_(telemetry::current_baggage().with(kReplayBaggage, token_)) {
  std::lock_guard lock(guard_tokens().mutex);
  guard_tokens().living.insert(token_);
}

PublishingGuard::~PublishingGuard() {
  std::lock_guard lock(guard_tokens().mutex);
  guard_tokens().living.erase(token_);
}

bool PublishingGuard::is_active() {
  const auto token = telemetry::current_baggage().find(kReplayBaggage);
  if (!token) return false;
  std::lock_guard lock(guard_tokens().mutex);
  return guard_tokens().living.contains(*token);
}

}  // namespace skerry::events::internal
