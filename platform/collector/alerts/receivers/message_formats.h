// SPDX-License-Identifier: Apache-2.0
//
// The messages for each kind of receiver, and how to read its response.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "platform/collector/alert_settings.h"
#include "platform/collector/alerts/notify/notification.h"
#include "platform/collector/alerts/receivers/message_templates.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector::alerts {

/// A text describes this many alerts, and counts the rest.
inline constexpr std::size_t kMaxDescribedAlerts = 10;
/// Below the limits of Slack, DingTalk and Feishu, with room for JSON's escapes.
inline constexpr std::size_t kMaxChatTextBytes = 12'000;
inline constexpr std::size_t kMaxWeComTextBytes = 4096;
/// DingTalk blocks a bot for ten minutes if it sends more; WeCom has the same limit.
inline constexpr std::size_t kMaxBotMessagesPerMinute = 20;

enum class ChatBot : std::uint8_t { kDingTalk, kFeishu, kWeCom };

struct JsonPost {
  std::string url;
  std::string body;
};

/// Such as "[FIRING:1] ServiceDown payment".
std::string notification_title(const Notification& notification);
/// Plain text with a paragraph per alert.
std::string notification_text(const Notification& notification);
/// These use the wording's template, or else the texts above. They may block to read a time zone.
std::string title_of(const Notification& notification, const Wording& wording, TemplateEscape escape = nullptr);
std::string text_of(const Notification& notification, const Wording& wording, TemplateEscape escape = nullptr);
/// Empty without a template.
std::string html_of(const Notification& notification, const Wording& wording);

/// Version 4 of Alertmanager's webhook, and the `context` of each alert.
JsonPost webhook_post(const WebhookSettings& settings, const Notification& notification);
JsonPost slack_post(const SlackSettings& settings, const Notification& notification, const Wording& wording = {});
/// An event of the Events API v2.
JsonPost pagerduty_post(const PagerDutySettings& settings, const Notification& notification,
                        const Wording& wording = {});
/// Signed with the time `now`, if there is a secret.
JsonPost chat_bot_post(ChatBot bot, const ChatBotSettings& settings, const Notification& notification, Timestamp now,
                       const Wording& wording = {});

/// The bots report failures inside a response with the status 200. A refusal is ABORTED, to be tried again after a
/// minute. A response that is not a bot's is FAILED_PRECONDITION.
Result<> check_chat_bot_response(ChatBot bot, std::string_view body);
/// Slack's Web API also reports failures inside a 200. Fails with FAILED_PRECONDITION.
Result<> check_slack_response(std::string_view body);

}  // namespace skerry::platform::collector::alerts
