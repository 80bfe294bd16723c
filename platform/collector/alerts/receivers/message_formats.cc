// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/receivers/message_formats.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "platform/collector/alerts/notify/problem_alerts.h"
#include "platform/collector/alerts/receivers/chat_markup.h"
#include "platform/settings/settings_document.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/http/uri.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::collector::alerts {
namespace {

constexpr std::size_t kMaxTitleBytes = 250;
/// Fits on a line of a mail's header, and into PagerDuty's summary.
constexpr std::size_t kMaxWordedTitleBytes = 900;
constexpr std::size_t kMaxPagerDutyDetailBytes = 64 * 1024;

// The link comes before what may be cut.
std::string problem_paragraph(const Alert& alert) {
  constexpr auto kLines =
      std::to_array<std::pair<std::string_view, std::string_view>>({{"summary", ""},
                                                                    {"origin", "Origin: "},
                                                                    {"description", "Cause: "},
                                                                    {"doubt", "Uncertain: "},
                                                                    {"url", ""},
                                                                    {"changes", "Just before: "},
                                                                    {kVictimsAnnotation, "Only victims: "},
                                                                    {"also", "Also: "}});
  std::string text = alert.is_firing() ? "" : "Resolved: ";
  for (const auto& [name, heading] : kLines) {
    if (const std::string_view value = alert.annotations.get(name); !value.empty())
      text += fmt::format("{}{}\n", heading, value);
  }
  text += "Since: " + rfc3339(alert.starts_at);
  return alert.is_firing() ? text : text + "\nUntil: " + rfc3339(alert.resolved_at);
}

std::string alert_paragraph(const Alert& alert, const AlertContext* context) {
  if (is_problem_alert(alert.labels)) return problem_paragraph(alert);
  Labels annotations = with_context_annotations(alert.annotations, alert.is_firing() ? context : nullptr);
  const auto take = [&](std::string_view name) {
    std::string value(annotations.get(name));
    annotations.set(name, "");
    return value;
  };
  const std::string summary = take("summary");
  std::string text = alert.is_firing() ? "" : "Resolved: ";
  text += summary.empty() ? alert.labels.get(kAlertNameLabel) : summary;
  if (const std::string description = take("description"); !description.empty()) text += "\n" + description;
  text += "\nLabels: " + alert.labels.to_string() + "\nSince: " + rfc3339(alert.starts_at);
  if (!alert.is_firing()) text += "\nUntil: " + rfc3339(alert.resolved_at);
  // The least important comes last, because long texts are cut.
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> kSections{
      {{"config_changes", "Configuration changes"},
       {"traces", "Traces"},
       {"logs", "Logs"},
       {"anomalies", "Anomalies"}}};
  std::string sections;
  for (const auto& [name, heading] : kSections) {
    if (const std::string lines = take(name); !lines.empty()) sections += fmt::format("\n{}:\n{}", heading, lines);
  }
  for (const Label& annotation : annotations) text += fmt::format("\n{}: {}", annotation.name, annotation.value);
  return text + sections;
}

// A broken template must not hide the alert, so the usual text takes its place.
std::string worded(const Notification& notification, const std::optional<MessageTemplate>& wanted, std::string usual,
                   TemplateEscape escape) {
  if (wanted) {
    const Result<std::string> text = wanted->expand(
        message_data(notification, notification_title(notification), notification_text(notification)), escape);
    if (text && !trim(*text, " \t\r\n").empty()) return std::string(trim(*text, " \t\r\n"));
    if (!text) {
      log::warning("a message template fails",
                   {{"receiver", notification.receiver}, {"error", text.error().message()}});
      usual = fmt::format("{} (the template failed: {})", usual, text.error().message());
    }
  }
  if (escape == nullptr) return usual;
  std::string escaped;
  escape(escaped, usual);
  return escaped;
}

std::string markdown_message(const Notification& notification, const Wording& wording, TemplateEscape escape,
                             std::string_view line_break) {
  std::string title = title_of(notification, wording, escape);
  // The brackets of the usual status, such as "[FIRING:1]", are not from outside.
  if (!wording.title) title.erase(title.find("\\]"), 1).erase(0, 1);
  return fmt::format("### {}{}{}", title, line_break, text_of(notification, wording, escape));
}

std::string_view status_of(bool firing) { return firing ? "firing" : "resolved"; }

// The most severe of the firing alerts, in PagerDuty's terms.
std::string_view pagerduty_severity(const Notification& notification) {
  constexpr std::array<std::string_view, 4> kSeverities{"critical", "error", "warning", "info"};
  std::size_t worst = kSeverities.size() - 1;
  for (const SharedAlert& alert : notification.alerts) {
    const std::size_t index = std::ranges::find(kSeverities, alert->labels.get("severity")) - kSeverities.begin();
    if (alert->is_firing()) worst = std::min(worst, index == kSeverities.size() ? 1 : index);
  }
  return kSeverities[worst];
}

JsonPost dingtalk_post(const ChatBotSettings& settings, const Notification& notification, Timestamp now,
                       const Wording& wording) {
  const std::string title = title_of(notification, wording);
  std::string text =
      shortened(markdown_message(notification, wording, append_dingtalk_text, "  \n"), kMaxChatTextBytes);
  JsonWriter json;
  json.begin_object().key("msgtype").value("markdown").key("at").begin_object().key("atMobiles").begin_array();
  for (const std::string& mobile : settings.mention) {
    if (mobile == "all") continue;
    json.value(mobile);
    // A mention works only if the text has it too.
    text += " @" + mobile;
  }
  json.end_array().key("isAtAll").value(std::ranges::count(settings.mention, "all") > 0).end_object();
  json.key("markdown").begin_object().key("title").value(title).key("text").value(text).end_object().end_object();
  std::string url = settings.url.value;
  if (const std::string& secret = settings.secret.value; !secret.empty()) {
    const std::string timestamp = std::to_string(now);
    const std::string sign = base64_encode(auth::internal::hmac("SHA256", secret, timestamp + "\n" + secret));
    url = http::add_query(std::move(url), {{"timestamp", timestamp}, {"sign", sign}});
  }
  return {std::move(url), std::move(json).text()};
}

JsonPost feishu_post(const ChatBotSettings& settings, const Notification& notification, Timestamp now,
                     const Wording& wording) {
  JsonWriter json;
  json.begin_object();
  if (!settings.secret.value.empty()) {
    // Unlike DingTalk's, this signature uses the text as the key of an empty message.
    const std::string timestamp = std::to_string(now / 1000);
    json.key("timestamp").value(timestamp);
    json.key("sign").value(base64_encode(auth::internal::hmac("SHA256", timestamp + "\n" + settings.secret.value, "")));
  }
  json.key("msg_type").value("post").key("content").begin_object().key("post").begin_object();
  json.key("zh_cn").begin_object().key("title").value(title_of(notification, wording));
  json.key("content").begin_array().begin_array().begin_object().key("tag").value("text");
  json.key("text").value(shortened(text_of(notification, wording), kMaxChatTextBytes)).end_object();
  for (const std::string& user : settings.mention) {
    json.begin_object().key("tag").value("at").key("user_id").value(user).end_object();
  }
  json.end_array().end_array().end_object().end_object().end_object().end_object();
  return {settings.url.value, std::move(json).text()};
}

JsonPost wecom_post(const ChatBotSettings& settings, const Notification& notification, const Wording& wording) {
  JsonWriter json;
  json.begin_object().key("msgtype");
  if (settings.mention.empty()) {
    json.value("markdown").key("markdown").begin_object();
    json.key("content").value(
        shortened(markdown_message(notification, wording, append_markdown_text, "\n"), kMaxWeComTextBytes));
  } else {
    // Only plain text, which has half the limit, can mention everybody.
    const std::string text =
        title_of(notification, wording, append_wecom_text) + "\n" + text_of(notification, wording, append_wecom_text);
    json.value("text").key("text").begin_object();
    json.key("content").value(shortened(text, kMaxWeComTextBytes / 2));
    json.key("mentioned_list").begin_array();
    for (const std::string& user : settings.mention) json.value(user == "all" ? "@all" : user);
    json.end_array();
  }
  json.end_object().end_object();
  return {settings.url.value, std::move(json).text()};
}

}  // namespace

std::string notification_title(const Notification& notification) {
  const auto firing = std::ranges::count_if(notification.alerts, &Alert::is_firing);
  std::string title = firing > 0 ? fmt::format("[FIRING:{}]", firing) : "[RESOLVED]";
  const std::string name(notification.common(&Alert::labels).get(kAlertNameLabel));
  if (const Alert& first = *notification.alerts.front(); is_problem_alert(first.labels)) {
    title += fmt::format(" {}", first.annotations.get("summary"));
    if (const std::string_view origin = first.annotations.get("origin"); !origin.empty())
      title += fmt::format("; origin: {}", origin);
  } else {
    if (!name.empty()) title += " " + name;
    for (const Label& label : notification.group_labels) {
      if (label.name != kAlertNameLabel) title += " " + label.value;
    }
  }
  std::ranges::replace_if(title, [](unsigned char byte) { return byte < ' '; }, ' ');
  return shortened(title, kMaxTitleBytes);
}

std::string notification_text(const Notification& notification) {
  const std::size_t described = std::min(notification.alerts.size(), kMaxDescribedAlerts);
  std::vector<std::string> paragraphs;
  for (std::size_t i = 0; i < described; ++i) {
    const bool repeats = i > 0 && notification.context(i) == notification.context(i - 1);
    paragraphs.push_back(alert_paragraph(*notification.alerts[i], repeats ? nullptr : notification.context(i)));
  }
  if (described < notification.alerts.size()) {
    paragraphs.push_back(fmt::format("And {} more.", notification.alerts.size() - described));
  }
  return fmt::format("{}", fmt::join(paragraphs, "\n\n"));
}

std::string title_of(const Notification& notification, const Wording& wording, TemplateEscape escape) {
  std::string title = worded(notification, wording.title, notification_title(notification), escape);
  std::ranges::replace_if(title, [](unsigned char byte) { return byte < ' '; }, ' ');
  return shortened(title, kMaxWordedTitleBytes);
}

std::string text_of(const Notification& notification, const Wording& wording, TemplateEscape escape) {
  return worded(notification, wording.text, notification_text(notification), escape);
}

std::string html_of(const Notification& notification, const Wording& wording) {
  return wording.html ? worded(notification, wording.html, notification_text(notification), append_html_text) : "";
}

JsonPost webhook_post(const WebhookSettings& settings, const Notification& notification) {
  const std::size_t total = notification.alerts.size();
  const std::size_t count = settings.max_alerts == 0 ? total : std::min(total, settings.max_alerts);
  JsonWriter json;
  json.begin_object().key("version").value("4").key("groupKey").value(notification.group_key);
  json.key("truncatedAlerts").value(total - count).key("status").value(status_of(notification.is_firing()));
  json.key("receiver").value(notification.receiver).key("externalURL").value(notification.external_url);
  write_labels(json, "groupLabels", notification.group_labels);
  write_labels(json, "commonLabels", notification.common(&Alert::labels));
  write_labels(json, "commonAnnotations", notification.common(&Alert::annotations));
  json.key("alerts").begin_array();
  for (std::size_t i = 0; i < count; ++i) {
    const Alert& alert = *notification.alerts[i];
    const AlertContext* context = notification.context(i);
    json.begin_object().key("status").value(status_of(alert.is_firing()));
    write_labels(json, "labels", alert.labels);
    write_labels(json, "annotations", with_context_annotations(alert.annotations, context));
    json.key("startsAt").value(rfc3339(alert.starts_at)).key("endsAt").value(rfc3339(alert.resolved_at));
    json.key("generatorURL").value(alert.generator_url).key("fingerprint").value(fingerprint_of(alert.labels));
    if (context != nullptr) json.key("context").raw(context_json(*context));
    json.end_object();
  }
  json.end_array().end_object();
  return {settings.url.value, std::move(json).text()};
}

JsonPost slack_post(const SlackSettings& settings, const Notification& notification, const Wording& wording) {
  JsonWriter json;
  json.begin_object();
  if (!settings.channel.empty()) json.key("channel").value(settings.channel);
  json.key("text").value(title_of(notification, wording, append_slack_text));
  json.key("attachments").begin_array().begin_object().key("color").value(notification.is_firing() ? "danger" : "good");
  json.key("text").value(shortened(text_of(notification, wording, append_slack_text), kMaxChatTextBytes));
  json.key("mrkdwn_in").raw(R"(["text"])");
  json.end_object().end_array().end_object();
  return {settings.api_url.value, std::move(json).text()};
}

JsonPost pagerduty_post(const PagerDutySettings& settings, const Notification& notification, const Wording& wording) {
  JsonWriter json;
  json.begin_object().key("routing_key").value(settings.routing_key.value);
  json.key("dedup_key").value(hex_encode(auth::internal::sha256(notification.group_key)));
  json.key("event_action").value(notification.is_firing() ? "trigger" : "resolve");
  const Labels common = notification.common(&Alert::labels);
  const std::string_view service = service_named_by(common);
  json.key("client").value("Skerry").key("payload").begin_object();
  json.key("summary").value(title_of(notification, wording)).key("source").value(service.empty() ? "skerry" : service);
  json.key("severity").value(pagerduty_severity(notification)).key("custom_details").begin_object();
  json.key("alerts").value(shortened(text_of(notification, wording), kMaxPagerDutyDetailBytes));
  json.end_object().end_object().key("links").begin_array();
  if (const std::string_view page = notification.alerts.front()->annotations.get("url"); page.starts_with("http")) {
    json.begin_object().key("href").value(page).key("text").value("Evidence").end_object();
  }
  if (const AlertContext* context = notification.context(0)) {
    for (const ContextTrace& trace : context->traces) {
      json.begin_object().key("href").value(trace.url).key("text").value(trace.reason + " trace " + trace.trace_id);
      json.end_object();
    }
  }
  json.end_array().end_object();
  return {settings.url.value, std::move(json).text()};
}

JsonPost chat_bot_post(ChatBot bot, const ChatBotSettings& settings, const Notification& notification, Timestamp now,
                       const Wording& wording) {
  ChatBotSettings effective = settings;
  if (!notification.is_firing()) effective.mention.clear();
  if (bot == ChatBot::kDingTalk) return dingtalk_post(effective, notification, now, wording);
  return bot == ChatBot::kFeishu ? feishu_post(effective, notification, now, wording)
                                 : wecom_post(effective, notification, wording);
}

Result<> check_chat_bot_response(ChatBot bot, std::string_view body) {
  const Result<SettingsDocument> document = SettingsDocument::from_json(body, kMaxJsonBytes);
  std::string code;
  std::string message;
  if (document) {
    const SettingValue root = document->root();
    code = root[bot == ChatBot::kFeishu ? "code" : "errcode"].text();
    message = root[bot == ChatBot::kFeishu ? "msg" : "errmsg"].text();
    if (bot == ChatBot::kFeishu && code.empty()) code = root["StatusCode"].text();
  }
  if (code == "0") return {};
  if (code.empty()) return fail(Error::failed_precondition("the response is not that of a bot; check the url"));
  const std::string problem = fmt::format("the bot refused the message with the code {}: {}", code, message);
  if (code == "-1") return fail(Error(Code::kUnavailable, problem));
  // The bots keep adding codes for their rate limits, so any refusal may be one.
  return fail(retry_after(std::chrono::minutes(1), Error(Code::kAborted, problem)));
}

Result<> check_slack_response(std::string_view body) {
  // An incoming webhook answers with plain text, and reports failures by its status.
  const Result<SettingsDocument> document = SettingsDocument::from_json(body, kMaxJsonBytes);
  if (!document || !document->root().is_mapping() || document->root()["ok"].as_switch() != false) return {};
  return fail(Error::failed_precondition("Slack refused the message: {}", document->root()["error"].text()));
}

}  // namespace skerry::platform::collector::alerts
