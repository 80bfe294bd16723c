// SPDX-License-Identifier: Apache-2.0
//
// HealthBoard caches the results of the instances' /ready endpoints, so the dashboard can show readiness as well as
// registration. Slow instances do not hold up a request: a view is filled from the cache, and a round of probes starts
// in the background if the cache is older than kHealthFreshness. Nothing is probed while the dashboard is unused.
//
//   HealthBoard board(client);
//   view = co_await board.fill(std::move(view));
//   ...
//   co_await board.close();
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/dashboard/api/registry_view.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/http/client.h"

namespace skerry::platform::dashboard {

/// An instance that takes longer is unreachable.
inline constexpr std::chrono::milliseconds kHealthTimeout{800};
/// Minimum interval between the end of one probe round and the start of the next.
inline constexpr std::chrono::milliseconds kHealthFreshness{1'500};
/// How long a view waits for the first response from unprobed instances, so that a newly opened page shows the health
/// of fast instances immediately.
inline constexpr std::chrono::milliseconds kFirstHealthWait{300};
/// Limits on concurrent probes and on addresses probed per view.
inline constexpr std::size_t kMaxHealthRequests = 32;
inline constexpr std::size_t kMaxHealthInstances = 200;
/// Size limits for the /ready response and for its displayed part.
inline constexpr std::size_t kMaxHealthBodyBytes = 64 * 1024;
inline constexpr std::size_t kMaxHealthDetailBytes = 200;

/// An instance's health: InstanceView's `health` and `health_detail`.
struct Health {
  std::optional<std::string> state;
  std::optional<std::string> detail;
  bool operator==(const Health&) const = default;
};

/// Interprets a /ready response: "ready" for 200, "not_ready" with the error message for 503. Empty for any other
/// status: the instance has no /ready, so its health is unknown. Pure function.
Health read_health(int status, std::string_view body);

class HealthBoard {
 public:
  /// `client` outlives the board.
  explicit HealthBoard(http::Client& client) : client_(client) {}
  /// Precondition: no probe is in flight (closed, fill() never called, or the runtime has stopped).
  ~HealthBoard() = default;
  HealthBoard(const HealthBoard&) = delete;
  HealthBoard& operator=(const HealthBoard&) = delete;

  /// Returns the view with the known `health` and `health_detail`. Probes each instance at its admin address, falling
  /// back to its main address. Takes at most kFirstHealthWait. Fails only when cancelled. Safe to call concurrently
  /// from any worker.
  Task<RegistryView> fill(RegistryView view);

  /// Stops starting rounds and waits for the current one to end, which takes at most kHealthTimeout.
  Task<> close();

 private:
  /// The addresses probed in a round: those of one view, sorted and deduplicated.
  using Addresses = std::vector<std::string>;

  /// Starts a round if one is due. Returns the round's completion event, or null if there is no need to wait.
  std::shared_ptr<Event> look_after(const Addresses& addresses);
  Task<> run_round(std::shared_ptr<const Addresses> addresses, std::shared_ptr<Event> done);
  Task<> ask_share(std::shared_ptr<const Addresses> addresses, std::size_t first);
  void end_round(const Addresses& addresses);
  bool is_closing() const;

  http::Client& client_;
  mutable std::mutex mutex_;
  /// Keyed by address. Covers the instances of the previous and current rounds.
  std::map<std::string, Health, std::less<>> known_;
  /// Completion event of the current round; null when idle.
  std::shared_ptr<Event> running_;
  std::chrono::steady_clock::time_point next_round_{};
  bool closing_ = false;
};

}  // namespace skerry::platform::dashboard
