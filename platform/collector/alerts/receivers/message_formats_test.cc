// SPDX-License-Identifier: Apache-2.0
//
// tests/e2e/notifications_test.py checks the signatures and bodies that arrive at mock servers.
#include "platform/collector/alerts/receivers/message_formats.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/collector/alerts/receivers/mail_message.h"
#include "platform/collector/alerts/receivers/smtp.h"
#include "platform/settings/settings_document.h"
#include "skerry/base/utf8.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::platform::collector::alerts {
namespace {

using ::testing::HasSubstr;

Notification notification_about(std::string summary) {
  const Alert alert{.labels = {{"alertname", "A"}}, .annotations = {{"summary", std::move(summary)}}, .starts_at = 1};
  return {.alerts = {std::make_shared<const Alert>(alert)}};
}

TEST(MessageFormats, cuts_a_long_text_between_characters) {
  std::string summary;
  for (int i = 0; i < 2000; ++i) summary += "故障";
  const JsonPost post = chat_bot_post(ChatBot::kWeCom, {}, notification_about(summary), 0);
  const std::string text = SettingsDocument::from_json(post.body, 1 << 20).value().root()["markdown"]["content"].text();
  EXPECT_LE(text.size(), kMaxWeComTextBytes);
  EXPECT_TRUE(text.ends_with("故...") || text.ends_with("障...")) << text;
}

TEST(MessageFormats, text_from_outside_mentions_nobody) {
  EXPECT_THAT(slack_post({}, notification_about("<!channel> & co")).body, HasSubstr("&lt;!channel&gt; &amp; co"));
}

TEST(MessageFormats, text_from_outside_is_not_markdown) {
  const Notification notification = notification_about("![a](b) *c* _d_ order_id `e` \\ <@f>\n # g (h)");
  for (const auto& [bot, key] : {std::pair(ChatBot::kDingTalk, "text"), std::pair(ChatBot::kWeCom, "content")}) {
    const JsonPost post = chat_bot_post(bot, {}, notification, 0);
    const std::string text = SettingsDocument::from_json(post.body, 1 << 20).value().root()["markdown"][key].text();
    EXPECT_TRUE(text.starts_with("### [FIRING:1] A")) << text;
    EXPECT_THAT(text, HasSubstr(R"(!\[a\]\(b) \*c\* \_d\_ order_id \`e\` \\ &lt;@f&gt;)"));
    EXPECT_THAT(text, HasSubstr("\n \\# g (h)"));
  }
}

TEST(MessageFormats, plain_text_is_not_escaped_but_has_no_mention_or_link) {
  const JsonPost post =
      chat_bot_post(ChatBot::kWeCom, {.mention = {"all"}}, notification_about("p99 > 1s <@boss> <a href=x>"), 0);
  EXPECT_THAT(post.body, HasSubstr("p99 > 1s < @boss> < a href=x>"));
}

TEST(MessageFormats, reads_errors_inside_responses) {
  const auto code = [](ChatBot bot, std::string_view body) {
    return check_chat_bot_response(bot, body).error().code();
  };
  EXPECT_TRUE(check_chat_bot_response(ChatBot::kFeishu, R"({"StatusCode":0})"));
  EXPECT_EQ(code(ChatBot::kFeishu, R"({"code":19021,"msg":"sign"})"), Code::kAborted);
  EXPECT_EQ(retry_after(check_chat_bot_response(ChatBot::kDingTalk, R"({"errcode":660026})").error()),
            std::chrono::minutes(1));
  EXPECT_EQ(code(ChatBot::kDingTalk, R"({"errcode":130101})"), Code::kAborted);
  EXPECT_EQ(code(ChatBot::kWeCom, "<html>"), Code::kFailedPrecondition);
}

TEST(MessageFormats, a_refusal_of_slack_is_a_failure) {
  EXPECT_TRUE(check_slack_response("ok"));
  EXPECT_TRUE(check_slack_response(R"({"ok":true,"ts":"1.2"})"));
  const Result<> refused = check_slack_response(R"({"ok":false,"error":"not_in_channel"})");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message(), "Slack refused the message: not_in_channel");
}

TEST(MessageFormats, slack_is_asked_to_render_the_markup_of_the_text) {
  EXPECT_THAT(slack_post({}, notification_about("x")).body, HasSubstr(R"("mrkdwn_in":["text"])"));
}

TEST(MailMessage, no_text_can_add_a_header_or_a_command) {
  EXPECT_EQ(mail_addresses({"\"Ops, EU\" <a@x.test>, b@x.test", "Zoë <c@x.test>"}),
            (std::vector<std::string>{"a@x.test", "b@x.test", "c@x.test"}));
  for (const char* list : {"", "a", "a@x.test\r\nDATA", "<a@x.test", "A\n <a@x.test>"})
    EXPECT_FALSE(mail_addresses({list}));
  const std::string message = mail_message({.to = {"a@x.test"}, .from = "b@x.test"}, "a\r\nBcc: c", "x\n.\ny", 0);
  EXPECT_FALSE(message.contains("Bcc") || message.contains("\n."));
  EXPECT_THAT(message, HasSubstr("Date: Thu, 01 Jan 1970 00:00:00 +0000\r\n"));
}

TEST(Smtp, reads_replies_of_several_lines_within_a_limit) {
  EXPECT_FALSE(parse_smtp_reply("250-a\r\n250 b").value());
  const SmtpReply reply = parse_smtp_reply("250-a\r\n250 b\r\n221").value().value();
  EXPECT_EQ(std::tuple(reply.code, reply.text, reply.size), std::tuple(250, "a\nb\n", 14U));
  EXPECT_FALSE(parse_smtp_reply("HTTP/1.1 400\r\n"));
  EXPECT_FALSE(parse_smtp_reply(std::string(kMaxSmtpReplyBytes, '2')));
}

}  // namespace
}  // namespace skerry::platform::collector::alerts
