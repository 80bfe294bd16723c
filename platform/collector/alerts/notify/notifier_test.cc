// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/notify/notifier.h"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace skerry::platform::collector::alerts
