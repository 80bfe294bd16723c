// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the parsers of alerting. The first byte selects one.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/alerts/notify/alert_matchers.h"
#include "platform/collector/alerts/notify/silences.h"
#include "platform/collector/alerts/receivers/mail_message.h"
#include "platform/collector/alerts/receivers/message_formats.h"
#include "platform/collector/alerts/receivers/smtp.h"
#include "platform/collector/alerts/rules/rule_file.h"
#include "platform/collector/alerts/rules/rule_unit_tests.h"
#include "platform/settings/fields.h"
#include "skerry/base/check.h"

namespace skerry::platform::collector::alerts::fuzzer {

void check_template(const std::string& text) {
  const Result<RuleTemplate> parsed = RuleTemplate::parse(text);
  if (!parsed) return;
  const auto query = [](const std::string&) -> Result<TemplateValue> {
    return list_value({sample_value({{"job", "b"}}, 1), sample_value({{"job", "a"}}, 2.5)});
  };
  const Result<std::string> output = parsed->expand({{{"job", "api"}}, 1234.5}, {.query = query});
  SKERRY_CHECK(!output || output->size() <= std::max(text.size(), kMaxTemplateOutputBytes), "the output is bounded");
}

void check_message(const std::string& text) {
  const Result<Wordings> wordings = read_wordings(
      {.receivers = {
           {.name = "a", .slack_configs = {{.api_url = {}, .message = {.title = text, .text = text, .html = text}}}}}});
  if (!wordings) return;
  const Alert alert{.labels = {{"alertname", "A"}, {"text", text}}, .starts_at = 1};
  const Notification notification{.alerts = {std::make_shared<const Alert>(alert)}};
  (void)chat_bot_post(ChatBot::kDingTalk, {}, notification, 0, wordings->begin()->second);
  (void)html_of(notification, wordings->begin()->second);
}

void check_time_interval(std::string_view text) {
  const Result<SettingsDocument> document = SettingsDocument::from_yaml(text);
  if (!document) return;
  NamedTimeIntervals intervals;
  read_setting(document->root(), intervals);
  (void)intervals.contains({});
}

void check_silence(std::string_view text) {
  const Result<SettingsDocument> document = SettingsDocument::from_json(text, kMaxSilenceBytes);
  if (!document) return;
  const Silence silence = read_silence(document->root());
  if (!document->check()) return;
  JsonWriter json;
  write_silence(json, silence, 0);
  const Result<SettingsDocument> stored = SettingsDocument::from_json(std::move(json).text(), kMaxStateFileBytes);
  SKERRY_CHECK(stored.has_value(), "a stored silence is JSON");
  const Silence again = read_silence(stored->root());
  SKERRY_CHECK(stored->check() && again.ends_at == silence.ends_at, "and is read again");
}

void check_addresses(const std::string& text) {
  for (const std::string& address : mail_addresses({text}).value_or(std::vector<std::string>())) {
    SKERRY_CHECK(address.find_first_of("\r\n<> ") == std::string::npos, "an address cannot end a command");
  }
}

}  // namespace skerry::platform::collector::alerts::fuzzer

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::collector::alerts;
  if (size == 0) return 0;
  const std::string text(reinterpret_cast<const char*>(data) + 1, size - 1);
  if (data[0] == 'T') fuzzer::check_template(text);
  if (data[0] == 'R') (void)parse_rule_file(text);
  if (data[0] == 'L') (void)parse_rule_file(text, RuleLanguage::kLogql);
  if (data[0] == 'N') fuzzer::check_message(text);
  if (data[0] == 'I') fuzzer::check_time_interval(text);
  if (data[0] == 'V') (void)expand_series_values(text);
  if (data[0] == 'M') (void)parse_alert_matchers(std::vector{text});
  if (data[0] == 'S') fuzzer::check_silence(text);
  if (data[0] == 'A') fuzzer::check_addresses(text);
  if (data[0] == 'E') (void)parse_smtp_reply(text);
  if (data[0] == 'B') (void)check_chat_bot_response(ChatBot::kFeishu, text);
  return 0;
}
