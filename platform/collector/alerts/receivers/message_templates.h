// SPDX-License-Identifier: Apache-2.0
//
// Templates for the messages of receivers, with Alertmanager's data and functions
// (https://prometheus.io/docs/alerting/latest/notifications/).
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "platform/collector/alert_settings.h"
#include "platform/collector/alerts/notify/notification.h"
#include "platform/collector/templates/template_expansion.h"

namespace skerry::platform::collector::alerts {

/// A longer text is cut.
inline constexpr std::size_t kMaxMessageBytes = 256 * 1024;
inline constexpr std::size_t kMaxMessageSteps = 1'000'000;

/// Immutable, thread-safe and cheap to copy.
struct MessageTemplate {
  std::shared_ptr<const TemplateTree> tree;
  /// The definitions of the template files.
  std::shared_ptr<const TemplateTree> library;

  /// Blocks if the template reads a time zone.
  Result<std::string> expand(TemplateValue data, TemplateEscape escape) const;
};

/// The templates of one destination.
struct Wording {
  std::optional<MessageTemplate> title = {};
  std::optional<MessageTemplate> text = {};
  std::optional<MessageTemplate> html = {};
};

/// By the names of the receiver and the destination, such as "slack[0]".
using Wordings = std::map<std::pair<std::string, std::string>, Wording>;

/// Checks the syntax and the names of functions.
Result<> check_message_template(std::string_view text);
/// Fails if a file of `settings.templates` is invalid, or a template calls one that is not defined. Blocks.
Result<Wordings> read_wordings(const AlertSettings& settings);
/// What a template sees as its dot. `title` and `text` are those of a message without templates.
TemplateValue message_data(const Notification& notification, std::string title, std::string text);

}  // namespace skerry::platform::collector::alerts
