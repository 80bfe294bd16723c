// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/notify/notifier.h"

#include <gtest/gtest.h>

#include "platform/collector/alerts/receivers/message_formats.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::collector::alerts {
namespace {

TEST(Notifier, a_rule_with_a_thousand_groups_does_not_hold_up_another) {
  const disk::TemporaryDirectory directory;
  const StateFile file(std::make_shared<disk::PosixDisk>(), directory.path(), "notified");
  const SilenceStore silences(file, {});
  ContextCache contexts(nullptr);
  AlertSettings settings;
  settings.evaluation_interval = std::chrono::milliseconds(1);
  settings.receivers = {{.name = "team"}};
  settings.route = {.receiver = "team", .group_wait = std::chrono::milliseconds(0)};
  std::vector<std::string> sent;
  Event two_sent;
  const auto send = [&](const Notification* notification) {
    sent.push_back(notification->rule());
    if (sent.size() == 2) two_sent.set();
    return []() -> Task<> { co_await yield(); }();
  };
  Notifier notifier({.settings = settings,
                     .destinations = {{.receiver = "team", .name = "chat", .send = send}},
                     .file = file,
                     .silences = &silences,
                     .contexts = &contexts});
  for (int i = 0; i <= 1000; ++i) {
    const Labels labels{{"alertname", i < 1000 ? "Flood" : "Outage"}, {"service", std::to_string(i)}};
    notifier.put({{.labels = labels, .starts_at = current_timestamp()}});
  }
  const Result<> ended = Runtime({.workers = 1}).run([&] {
    return with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return notifier.run(""); });
      co_await two_sent.wait();
      scope.cancel();
    });
  });
  EXPECT_EQ(ended.error().code(), Code::kCancelled);
  sent.resize(2);
  EXPECT_EQ(sent, (std::vector<std::string>{"Flood", "Outage"}));
}

// `send` gets each notification, until it sets `done`.
struct TeamNotifier {
  explicit TeamNotifier(std::function<Task<>(const Notification*)> send)
      : notifier({.settings = {.evaluation_interval = std::chrono::milliseconds(1),
                               .route = {.receiver = "team",
                                         .group_wait = std::chrono::milliseconds(0),
                                         .group_interval = std::chrono::milliseconds(1)}},
                  .destinations = {{.receiver = "team", .name = "chat", .send = std::move(send)}},
                  .file = file,
                  .silences = &silences,
                  .contexts = &contexts}) {}

  void run_until(const std::function<bool()>& is_done) {
    (void)Runtime({.workers = 1}).run([&] {
      return with_scope([&](Scope& scope) -> Task<> {
        scope.go([&] { return notifier.run(""); });
        while (!is_done()) co_await sleep(std::chrono::milliseconds(1));
        scope.cancel();
      });
    });
  }

  const disk::TemporaryDirectory directory;
  const StateFile file{std::make_shared<disk::PosixDisk>(), directory.path(), "notified"};
  const SilenceStore silences{file, {}};
  ContextCache contexts{nullptr};
  Notifier notifier;
};

Task<> end_as(Result<> outcome) { co_await std::move(outcome); }

TEST(Notifier, a_destination_fails_until_it_takes_a_message) {
  Result<> answer = fail(Error::not_found("no such hook"));
  TeamNotifier team([&](const Notification*) { return end_as(answer); });
  team.notifier.put({{.labels = {{"alertname", "Outage"}}, .starts_at = current_timestamp()}});
  team.run_until([&] { return !team.notifier.failure().empty(); });
  EXPECT_EQ(team.notifier.failure(), "chat of the receiver team: no such hook");
  answer = {};
  team.run_until([&] { return team.notifier.failure().empty(); });
}

TEST(Notifier, a_successor_sends_the_ends_of_what_its_predecessor_has_sent) {
  std::vector<std::string> sent;
  const auto send = [&](const Notification* one) {
    sent.push_back((one->is_firing() ? "+" : "-") + one->rule());
    return end_as({});
  };
  TeamNotifier first(send);
  TeamNotifier second(send);
  const Alert outage{.labels = {{"alertname", "Outage"}}, .starts_at = current_timestamp()};
  first.notifier.put({outage});
  first.run_until([&] { return first.notifier.record_revision() > 0; });
  ASSERT_TRUE(second.notifier.adopt(first.notifier.record()));
  second.run_until([&] { return sent.size() == 2; });
  // A record never stands in for a message.
  second.notifier.put({outage});
  ASSERT_TRUE(second.notifier.adopt(first.notifier.record()));
  second.run_until([&] { return sent.size() == 3; });
  EXPECT_EQ(sent, (std::vector<std::string>{"+Outage", "-Outage", "+Outage"}));
}

TEST(Notifier, a_message_that_a_bot_refuses_holds_up_no_other) {
  std::vector<std::string> sent;
  TeamNotifier team([&](const Notification* one) {
    sent.push_back(one->rule());
    return end_as(check_chat_bot_response(ChatBot::kDingTalk, R"({"errcode":310000})"));
  });
  for (const char* rule : {"Disk", "Outage"})
    team.notifier.put({{.labels = {{"alertname", rule}}, .starts_at = current_timestamp()}});
  team.run_until([&] { return sent.size() >= 2; });
  EXPECT_NE(sent.at(0), sent.at(1));
}

}  // namespace
}  // namespace skerry::platform::collector::alerts
