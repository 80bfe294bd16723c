// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/receivers/message_templates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/collector/alerts/receivers/chat_markup.h"
#include "platform/collector/alerts/receivers/message_formats.h"

namespace skerry::platform::collector::alerts {
namespace {

/// The text of a message about a firing and a resolved alert, or why the template is refused.
std::string message_from(const std::string& text, TemplateEscape escape = nullptr, const std::string& note = "n") {
  const Result<Wordings> wordings =
      read_wordings({.receivers = {{.name = "team", .slack_configs = {{.api_url = {}, .message = {.text = text}}}}}});
  if (!wordings) return wordings.error().message();
  // On Friday, 3 July 2026, at 13:04:05.120 UTC.
  Alert alert{.labels = {{"alertname", "A"}, {"a", "1"}, {"pod", "x"}},
              .annotations = {{"note", note}},
              .starts_at = 1'783'083'845'120};
  Notification notification{
      .receiver = "team", .group_labels = {{"alertname", "A"}}, .alerts = {std::make_shared<const Alert>(alert)}};
  alert.labels.set("pod", "y");
  alert.resolved_at = alert.starts_at + 90'000;
  notification.alerts.push_back(std::make_shared<const Alert>(alert));
  return text_of(notification, wordings->at({"team", "slack[0]"}), escape);
}

TEST(MessageTemplates, have_the_data_of_alertmanager) {
  EXPECT_EQ(message_from("{{ .Receiver }} {{ .Status | toUpper }}:{{ .Alerts.Firing | len }} {{ range .Alerts.Resolved "
                         "}}{{ .Labels.pod }}{{ end }}"),
            "team FIRING:1 y");
  EXPECT_EQ(
      message_from(
          R"({{ .CommonLabels.SortedPairs.Values | join " " }}|{{ (.CommonLabels.Remove .GroupLabels.Names).Names }})"),
      "A 1|[a]");
  EXPECT_EQ(message_from(
                R"({{ range (stringSlice "a" | .CommonLabels.Remove).SortedPairs }}{{ .Name }}={{ .Value }}{{ end }})"),
            "alertname=A");
  EXPECT_EQ(message_from("{{ .DefaultTitle }}!"), "[FIRING:1] A!");
}

TEST(MessageTemplates, format_times_as_go_does) {
  const auto about_resolved = [](const std::string& text) {
    return message_from("{{ with index .Alerts 1 }}" + text + "{{ end }}");
  };
  EXPECT_EQ(about_resolved("{{ .StartsAt }}"), "2026-07-03 13:04:05.12 +0000 UTC");
  EXPECT_EQ(about_resolved(R"({{ (.StartsAt.Add 28800e9).Format "2006.01.02 15:04:05" }})"), "2026.07.03 21:04:05");
  EXPECT_EQ(about_resolved(R"({{ .StartsAt | tz "Europe/Oslo" | date "Mon Jan _2 3:04:05.000PM Z07:00 '06" }})"),
            "Fri Jul  3 3:04:05.120PM +02:00 '26");
  EXPECT_EQ(
      about_resolved("{{ .EndsAt.Sub .StartsAt }} {{ .EndsAt.Sub .StartsAt | humanizeDuration }} {{ .StartsAt.Unix }}"),
      "1m30s 1m 30s 1783083845");
  EXPECT_EQ(message_from("{{ (index .Alerts 0).EndsAt }}"), "0001-01-01 00:00:00 +0000 UTC");
}

TEST(MessageTemplates, keep_their_own_markup_and_escape_what_comes_from_outside) {
  const std::string note = "{{ .CommonAnnotations.note }}";
  EXPECT_EQ(message_from("<!here> <" + note + "|x>", append_slack_text, "!channel> &"),
            "<!here> < !channel&gt; &amp;|x>");
  EXPECT_EQ(message_from("**a** " + note + "\n" + note, append_markdown_text, "# [b](c)"),
            "**a** # \\[b\\]\\(c)\n\\# \\[b\\]\\(c)");
  EXPECT_EQ(message_from(note + note, append_wecom_text, "@all><"), "@all>< @all><");
  const std::string link = "<a href=\"" + note + "\">" + note + "</a>";
  EXPECT_EQ(message_from(link, append_html_text, "javascript:a('<')"),
            R"(<a href="#">javascript:a(&#39;&lt;&#39;)</a>)");
  EXPECT_EQ(message_from(link, append_html_text, "https://a/\""), R"(<a href="https://a/&#34;">https://a/&#34;</a>)");
  EXPECT_EQ(message_from("{{ .CommonAnnotations.note | safeHtml }}", append_html_text, "<b>"), "<b>");
}

TEST(MessageTemplates, never_cost_the_notification) {
  EXPECT_THAT(message_from("{{ .Nope }}"),
              ::testing::AllOf(::testing::HasSubstr("Labels: "), ::testing::HasSubstr("has no field Nope")));
  EXPECT_THAT(message_from("{{ if false }}x{{ end }} "), ::testing::HasSubstr("Labels: "));
  EXPECT_EQ(message_from("{{ range 99999 }}0123456789{{ end }}").size(), kMaxMessageBytes + 3);
  EXPECT_THAT(message_from(R"({{ template "x" . }})"),
              ::testing::StartsWith("receiver team, slack_configs[0].text: template \"x\" is not defined"));
}

}  // namespace
}  // namespace skerry::platform::collector::alerts
