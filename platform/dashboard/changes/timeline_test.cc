// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/changes/timeline.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

namespace skerry::platform::dashboard {
namespace {

using Texts = std::vector<std::string>;

std::string at_second(int second) { return format_time(std::chrono::sys_seconds(std::chrono::seconds(second))); }

StoredLine change_line(int second, const std::string& instance, const char* kind,
                       const std::map<std::string, std::string>& fields = {}) {
  StoredLine line{.time = at_second(second), .service = instance.substr(0, instance.find('-')), .instance = instance};
  line.message = "said " + instance;
  line.fields["change"] = kind;
  for (const auto& [name, value] : fields) line.fields[name] = value.c_str();
  return line;
}

config::Change published(int second, const char* name) {
  config::Change change;
  change.namespace_ = "public";
  change.group = "shop";
  change.data_id = name;
  change.version = 2;
  change.time_ms = std::int64_t{second} * 1000;
  change.author = "ops";
  return change;
}

Texts timeline_texts(const TimelineFacts& facts) {
  Texts texts;
  for (const TimelineEntry& entry : timeline_of(facts)) {
    texts.push_back(fmt::format("{} [{}] {}", entry.kind, fmt::join(entry.services, " "), entry.what));
  }
  return texts;
}

TEST(Timeline, has_a_document_change_once_with_the_services_that_took_it) {
  const std::map<std::string, std::string> key{{"key", "public/shop/prices"}};
  const TimelineFacts facts{
      .requests = {{.time = at_second(100),
                    .what = "changed it",
                    .request = "POST /api/config/documents/a/b/c/publish"}},
      .documents = {published(100, "prices")},
      .lines = {change_line(101, "order-1", "config", key), change_line(101, "order-2", "config", key),
                change_line(102, "payment-1", "config", key)}};
  EXPECT_EQ(timeline_texts(facts), Texts{"config [order payment] public/shop/prices: publish of version 2"});
  EXPECT_EQ(timeline_of(facts)[0].actor, "ops");
  EXPECT_EQ(timeline_of(facts)[0].link, "#/config/public/shop/prices");
}

TEST(Timeline, has_a_direct_write_even_right_after_a_recorded_one) {
  const std::map<std::string, std::string> key{{"key", "public/shop/order"}};
  EXPECT_EQ(timeline_texts(
                {.documents = {published(100, "order")},
                 .lines = {change_line(100, "order-1", "config", key), change_line(100, "order-2", "config", key),
                           change_line(105, "order-1", "config", key), change_line(105, "order-2", "config", key)}}),
            (Texts{"config [order] public/shop/order has changed",
                   "config [order] public/shop/order: publish of version 2"}));
}

TEST(Timeline, tells_the_gateways_document_from_its_file) {
  EXPECT_EQ(timeline_texts({.documents = {published(100, "gateway")},
                            .lines = {change_line(101, "gateway-1", "routes", {{"source", "registry"}}),
                                      change_line(110, "gateway-1", "routes", {{"source", "file"}}),
                                      change_line(110, "gateway-2", "routes", {{"source", "file"}})}}),
            (Texts{"routes [] the gateway applied a new version of its configuration from the file",
                   "routes [] public/shop/gateway: publish of version 2"}));
}

TEST(Timeline, infers_releases_restarts_and_scaling_from_instances_that_come_and_go) {
  const auto with = [](const char* version) {
    return std::map<std::string, std::string>{{"service.version", version}};
  };
  EXPECT_EQ(
      timeline_texts(
          {.lines = {change_line(100, "web-a", "start", with("1")), change_line(101, "web-b", "start", with("1")),
                     change_line(200, "web-c", "start", with("2")), change_line(210, "web-a", "stop", with("1")),
                     change_line(300, "web-c", "stop", with("2")), change_line(305, "web-d", "start", with("2"))}}),
      (Texts{"restart [web] web: 1 instance started with version 2, 1 instance stopped with version 2",
             "release [web] web: 1 instance started with version 2, 1 instance stopped with version 1",
             "scaling [web] web: 2 instances started with version 1"}));
}

TEST(Timeline, leaves_out_the_starts_that_another_entry_explains) {
  EXPECT_EQ(timeline_texts(
                {.requests = {{.time = at_second(100),
                               .what = "restarted web",
                               .request = "POST /api/project/services/web/restart"}},
                 .lines = {change_line(101, "web-2", "start"), change_line(102, "web-1", "stop"),
                           change_line(103, "db-1", "start"), change_line(200, "skerry", "crash", {{"about", "web"}}),
                           change_line(201, "web-3", "start")}}),
            (Texts{"crash [web] said skerry", "scaling [db] db: 1 instance started", "restart [web] restarted web"}));
}

TEST(Timeline, has_the_commands_that_wrote_to_the_registry_beside_the_starts_of_that_time) {
  const TimelineFacts facts{.lines = {change_line(101, "web-2", "start")},
                            .commands = {{"scaling", "web old-1: registered", "web", "ada", 100'000},
                                         {"config", "revoked the API key k1", "", "ada", 102'000}}};
  EXPECT_EQ(timeline_texts(facts), (Texts{"config [] revoked the API key k1", "scaling [web] web: 1 instance started",
                                          "scaling [web] web old-1: registered"}));
  EXPECT_EQ(timeline_of(facts)[2].link, "#/services/web");
}

}  // namespace

}  // namespace skerry::platform::dashboard
