// SPDX-License-Identifier: Apache-2.0
//
// Evidence is what the dashboard knows about a problem beyond its row: where it stems from, and how sure that is.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace skerry::platform::dashboard {

struct Origin {
  /// Problems with the same ID are one incident: "service/payment", "external/api.bank.test". Empty if it is unknown.
  std::string id = {};
  /// "payment (instance payment-2)", "the database of payment".
  std::string name = {};
  /// The service that is the origin or owns it, if any.
  std::string service = {};
  /// Whether trouble elsewhere could cause it, as with a wait or a call that got no answer.
  bool is_weak = false;
  /// Whether its spans are missing, so that only its earlier calls and the project file tell what it may wait for.
  bool hides_calls = false;

  bool is_outside() const { return id.starts_with("external/"); }
};

inline Origin service_origin(const std::string& service, const std::string& instance = {}, bool is_weak = false) {
  return {"service/" + service, instance.empty() ? service : service + " (instance " + instance + ")", service,
          is_weak};
}

/// Farther from the users than any request.
inline constexpr std::size_t kFarFromUsers = 1'000'000;

struct Evidence {
  Origin origin = {};
  /// The services that only pass the trouble on.
  std::vector<std::string> victims = {};
  /// Why the origin may be wrong.
  std::string doubt = {};
  /// Set for a problem that knows its own duration. The others last if they are seen for long enough.
  std::optional<bool> lasts = {};
  /// The problem with the least distance says best what users suffer.
  std::size_t distance = kFarFromUsers;
  /// The traces that agree on the origin, and one of them.
  std::size_t traces = 0;
  std::string trace_id = {};
  bool is_wait = false;
  /// The share of the work that suffers, and the origin's own error without its numbers.
  double share = 0;
  std::string error = {};
  /// The IDs that the problem would have at the operations on its way to the origin.
  std::vector<std::string> inner_ids = {};
  /// The operation has had no work for a while, so it has neither failed again nor recovered.
  bool is_stale = false;
  /// The subject of the API group that reported the problem.
  std::string source = {};
};

/// By the ID of the problem.
using EvidenceById = std::map<std::string, Evidence>;

}  // namespace skerry::platform::dashboard
