// SPDX-License-Identifier: Apache-2.0
#include "platform/project/triggers.h"

#include <gtest/gtest.h>

#include "platform/project/project_file.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

TEST(ProjectTriggers, reads_every_key) {
  const Result<ProjectFile> project = parse_project_file(R"(
triggers:
  - name: greet
    topic: users
    filter: {type: [user.*, admin], tenant: 7}
    service: greeter
    path: /hook?v=1
    headers: {x-token: abc}
    mode: structured
    data: original
    reply: greetings
    timeout: 5s
    concurrency: 2
    retry: {attempts: 3, delay: 1m, unavailable_timeout: 0}
)");
  ASSERT_TRUE(project) << project.error().message();
  const events::internal::Trigger trigger = project->triggers.at(0);
  EXPECT_EQ(trigger.group, "trigger-greet");
  EXPECT_EQ(trigger.filter.at("type"), (std::vector<std::string>{"user.*", "admin"}));
  EXPECT_EQ(trigger.filter.at("tenant"), std::vector<std::string>{"7"});
  EXPECT_EQ(trigger.url.target(), "/hook?v=1");
  EXPECT_EQ(trigger.headers.get("x-token"), "abc");
  EXPECT_EQ(trigger.mode, events::ContentMode::kStructured);
  EXPECT_FALSE(trigger.protobuf_as_json);
  EXPECT_EQ(trigger.timeout, 5s);
  EXPECT_EQ(trigger.concurrency, 2U);
  EXPECT_EQ(trigger.max_attempts, 3U);
  EXPECT_EQ(trigger.max_delay, 1min);
  EXPECT_EQ(trigger.unavailable_timeout, 0s);
}

TEST(ProjectTriggers, cuts_a_url_outside_its_references) {
  EXPECT_EQ(written_url_before("http://a/in?key=${KEY}", '?'), "http://a/in");
  EXPECT_EQ(written_url_before("${URL:?missing}/in?a", '?'), "${URL:?missing}/in");
  EXPECT_EQ(written_url_before("https://${file:a/b}:8/in", '/'), "https://${file:a/b}:8");
  EXPECT_EQ(written_url_before("http://${OPEN/in", '/'), "http://${OPEN/in");
}

TEST(ProjectTriggers, names_the_key_that_is_wrong) {
  const std::string trigger = "triggers: [{name: a, topic: t, ";
  const std::string service = "services: [{name: a, command: [node], ";
  const std::pair<std::string, std::string> cases[] = {
      {"triggers: {a: b}", "triggers: expected a list"},
      {"triggers: [{topic: t, service: s}]", "triggers[0].name"},
      {"triggers: [{name: a, topic: 'a b', service: s}]", "topic: invalid topic name"},
      {trigger + "}]", "exactly one of service and url"},
      {trigger + "url: 'http://user:hunter2@host'}]", "url: expected"},
      {trigger + "service: s, path: hook}]", "path: expected a path"},
      {trigger + "service: s, mode: json}]", "mode: expected binary or structured"},
      {trigger + "service: s, filter: {ce-type: a}}]", "filter.ce-type"},
      {trigger + "service: s, filter: {type: []}}]", "filter.type"},
      {trigger + "service: s, retry: {attempts: 0}}]", "retry.attempts: expected 1 to"},
      {trigger + "service: s, timeout: 5}]", "timeout: expected a duration"},
      {trigger + "service: s, descriptors: missing.protoset}]", "descriptors: missing.protoset"},
      {trigger + "service: s, retries: 3}]", "retries: unknown field"},
      {trigger + "service: s}, {name: a, topic: u, service: s}]", "triggers[1]: duplicate name"},
      {"services: [{name: a, program: a, sidecar: true}]", "sidecar: applies only to a command"},
      {service + "sidecar: yes please}]", "sidecar: expected true"},
      {service + "sidecar: true, health_check: none}]", "needs a program that listens"},
      {service + "sidecar: {timeout: 1s}}]", "sidecar.timeout: unknown field"},
      {service + "sidecar: {subscribe: [{topic: t}, {topic: t}]}}]", "subscribe[1]: duplicate topic"}};
  for (const auto& [text, problem] : cases) {
    const Result<ProjectFile> project = parse_project_file(text);
    ASSERT_FALSE(project) << text;
    EXPECT_TRUE(project.error().message().contains(problem)) << project.error().message();
    EXPECT_FALSE(project.error().message().contains("hunter2"));
  }
}

}  // namespace
}  // namespace skerry::platform
