// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/receivers/destinations.h"

#include <fmt/format.h>

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "platform/collector/alerts/notify/dispatcher.h"
#include "platform/collector/alerts/receivers/following_poster.h"
#include "platform/collector/alerts/receivers/mail_message.h"
#include "platform/collector/alerts/receivers/message_formats.h"
#include "platform/collector/alerts/receivers/smtp.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::collector::alerts {
namespace {

Task<> log_notification(const Notification* notification) {
  log::write(notification->is_firing() ? telemetry::LogLevel::kWarning : telemetry::LogLevel::kInfo,
             notification->is_firing() ? "alert firing" : "alert resolved",
             {{"title", notification_title(*notification)}, {"text", notification_text(*notification)}});
  co_return;
}

/// Judges the body of a response with a successful status.
using ResponseCheck = std::function<Result<>(std::string_view)>;

template <class Settings, class Format>
Task<> post_notification(std::shared_ptr<FollowingPoster<Settings>> target, Format format, Wording wording,
                         const Notification* notification, ResponseCheck check) {
  const JsonPoster poster = co_await target->current();
  JsonPost request = co_await blocking([&] { return format(target->settings(), *notification, wording); });
  const std::string response = co_await poster.post(std::move(request));
  const Result<> accepted = check ? check(response) : Result<>();
  if (!accepted) co_await poster.without_secrets(accepted.error());
}

Task<> mail_notification(std::shared_ptr<EmailSettings> settings, std::shared_ptr<net::TlsClient> tls, Wording wording,
                         const Notification* notification) {
  std::string message = co_await blocking([&] {
    reread_secrets(*settings);
    return mail_message(*settings, title_of(*notification, wording),
                        shortened(text_of(*notification, wording), kMaxMessageBytes), current_timestamp(),
                        html_of(*notification, wording));
  });
  co_await send_mail(*settings, std::move(tls), std::move(message), &notification->reached);
}

/// Collects the destinations of one receiver, and the first error.
class DestinationList {
 public:
  DestinationList(std::string receiver, const Wordings& wordings, std::vector<Destination>& all)
      : receiver_(std::move(receiver)), wordings_(wordings), all_(all) {}

  template <class Settings, class Format>
  void add_posts(std::string_view kind, const std::vector<Settings>& entries, Secret Settings::* url,
                 Secret Settings::* secret, Format format, const ResponseCheck& check = {},
                 std::size_t max_per_minute = 0) {
    for (std::size_t i = 0; i < entries.size(); ++i) {
      const Settings& entry = entries[i];
      const auto target = std::make_shared<FollowingPoster<Settings>>(entry, [url, secret](const Settings& now) {
        return JsonPoster::make((now.*url).value, now.http_config, {(now.*secret).value});
      });
      if (!target->poster()) return refuse(kind, i, target->poster().error());
      all_.push_back({receiver_, fmt::format("{}[{}]", kind, i), entry.send_resolved, max_per_minute,
                      [target, format, check, wording = wording_of(kind, i)](const Notification* notification) {
                        return post_notification(target, format, wording, notification, check);
                      }});
    }
  }

  void add_bots(std::string_view kind, const std::vector<ChatBotSettings>& entries, ChatBot bot) {
    const auto format = [bot](const ChatBotSettings& settings, const Notification& notification,
                              const Wording& wording) {
      return chat_bot_post(bot, settings, notification, current_timestamp(), wording);
    };
    add_posts(kind, entries, &ChatBotSettings::url, &ChatBotSettings::secret, format,
              std::bind_front(check_chat_bot_response, bot), bot == ChatBot::kFeishu ? 0 : kMaxBotMessagesPerMinute);
  }

  void add_mails(const std::vector<EmailSettings>& entries) {
    for (std::size_t i = 0; i < entries.size(); ++i) {
      const auto made = entries[i].tls_config.make_client({});
      if (!made) return refuse("email", i, made.error());
      all_.push_back(
          {receiver_, fmt::format("email[{}]", i), entries[i].send_resolved, 0,
           [entry = std::make_shared<EmailSettings>(entries[i]), tls = *made, wording = wording_of("email", i)](
               const Notification* notification) { return mail_notification(entry, tls, wording, notification); }});
    }
  }

  const std::optional<Error>& error() const { return error_; }

 private:
  Wording wording_of(std::string_view kind, std::size_t index) const {
    const auto found = wordings_.find({receiver_, fmt::format("{}[{}]", kind, index)});
    return found != wordings_.end() ? found->second : Wording();
  }

  void refuse(std::string_view kind, std::size_t index, Error error) {
    if (!error_) error_ = std::move(error).annotate(fmt::format("receiver {}, {}_configs[{}]", receiver_, kind, index));
  }

  const std::string receiver_;
  const Wordings& wordings_;
  std::vector<Destination>& all_;
  std::optional<Error> error_;
};

}  // namespace

Result<std::vector<Destination>> make_destinations(const AlertSettings& settings) {
  const Result<Wordings> wordings = read_wordings(settings);
  if (!wordings) return fail(wordings.error());
  const auto webhook = [](const WebhookSettings& entry, const Notification& notification, const Wording&) {
    return webhook_post(entry, notification);
  };
  std::vector<Destination> all;
  if (settings.receivers.empty())
    all.push_back({.receiver = std::string(kLogReceiver), .name = "log", .send = log_notification});
  for (const AlertReceiver& receiver : settings.receivers) {
    DestinationList list(receiver.name, *wordings, all);
    list.add_posts("webhook", receiver.webhook_configs, &WebhookSettings::url, &WebhookSettings::url, webhook);
    list.add_posts("slack", receiver.slack_configs, &SlackSettings::api_url, &SlackSettings::api_url, &slack_post,
                   check_slack_response);
    list.add_posts("pagerduty", receiver.pagerduty_configs, &PagerDutySettings::url, &PagerDutySettings::routing_key,
                   &pagerduty_post);
    list.add_bots("dingtalk", receiver.dingtalk_configs, ChatBot::kDingTalk);
    list.add_bots("feishu", receiver.feishu_configs, ChatBot::kFeishu);
    list.add_bots("wecom", receiver.wecom_configs, ChatBot::kWeCom);
    list.add_mails(receiver.email_configs);
    if (list.error()) return fail(*list.error());
  }
  return all;
}

}  // namespace skerry::platform::collector::alerts
