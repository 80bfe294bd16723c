// SPDX-License-Identifier: Apache-2.0
//
// A Notification is one message about a group of alerts, and a Destination is where it goes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "platform/collector/alerts/alert.h"
#include "platform/collector/alerts/notify/alert_context.h"
#include "skerry/async/task.h"

namespace skerry::platform::collector::alerts {

struct Notification {
  /// An index into the list of destinations.
  std::size_t destination = 0;
  std::string receiver;
  std::string group_key;
  Labels group_labels;
  /// Firing alerts come first. Never empty.
  std::vector<SharedAlert> alerts;
  /// Empty, or an element per alert, which may be null.
  std::vector<std::shared_ptr<const AlertContext>> contexts = {};
  std::string external_url = {};
  /// The mail recipients that have the message. Each attempt skips them, and adds those that it reaches.
  mutable std::set<std::string> reached = {};
  /// Whether it holds no news, and is only for the recipients that the previous one did not reach.
  bool is_catch_up = false;

  /// Rules share a destination fairly by this name.
  std::string rule() const { return std::string(alerts.front()->labels.get(kAlertNameLabel)); }
  bool is_firing() const { return alerts.front()->is_firing(); }
  /// The labels or annotations that all its alerts have.
  Labels common(Labels Alert::* part) const {
    Labels shared;
    for (const Label& label : (*alerts.front()).*part) {
      const auto has_it = [&](const SharedAlert& alert) { return ((*alert).*part).get(label.name) == label.value; };
      if (std::ranges::all_of(alerts, has_it)) shared.set(label.name, label.value);
    }
    return shared;
  }
  const AlertContext* context(std::size_t index) const { return contexts.empty() ? nullptr : contexts[index].get(); }
};

/// One entry of a receiver, such as one of its webhooks.
struct Destination {
  std::string receiver;
  /// Such as "webhook[0]".
  std::string name;
  bool send_resolved = true;
  /// The service's limit on messages per minute, or zero.
  std::size_t max_per_minute = 0;
  /// Makes one attempt. UNAVAILABLE and DEADLINE_EXCEEDED mean that another attempt may succeed. Errors hold no secret.
  /// Attempts must not overlap.
  std::function<Task<>(const Notification*)> send = nullptr;
};

}  // namespace skerry::platform::collector::alerts
