// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/edition.h"

#include <gtest/gtest.h>

#include <fstream>

#include "platform/check/edition_advice.h"
#include "platform/gateway/settings.h"
#include "platform/supervisor/dev_settings.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform {
namespace {

using edition::Edition;

class ProjectEdition : public ::testing::Test {
 protected:
  static ProjectFile read(const std::string& text) { return parse_project_file(text).value(); }
  static gateway::GatewayOptions gateway_of(const std::string& text) {
    return gateway::read_settings(read(text).gateway, {}, {}).value();
  }
  static std::string passed_on(const std::string& text, const Environment& inherited = {}) {
    const DevSettings settings = combine_settings(read(text), {.project_file = "skerry.yaml"}, inherited).value();
    return service_environment(settings, settings.project.services.at(0), {}).environment["SKERRY_EDITION"];
  }

 private:
  edition::Scoped restored_{Edition::kNone};
};

TEST_F(ProjectEdition, turns_the_protections_on_and_its_absence_leaves_them_off) {
  for (const bool is_on : {true, false}) {
    const ProjectFile project =
        read(std::string(is_on ? "edition: 2027\n" : "") + "services: [{name: a, program: a}, {name: b, command: b}]");
    EXPECT_EQ(project.warnings, std::vector<std::string>());
    EXPECT_EQ(project.telemetry.min_free_space.value_or(ByteSize()).value, is_on ? 512U << 20U : 0U);
    EXPECT_EQ(project.telemetry.metrics.otlp.derive_instance, is_on);
    EXPECT_EQ(project.telemetry.metrics.otlp.zero_at_start, is_on);
    EXPECT_EQ(project.telemetry.metrics.otlp.keep_clashing_attributes, is_on);
    EXPECT_EQ(project.telemetry.alerts.generated_rules.platform, is_on);
    EXPECT_FALSE(project.telemetry.evict_when_full);
    EXPECT_EQ(project.services[0].restart_order, is_on ? "start_first" : "");
    EXPECT_EQ(project.services[1].restart_order, "");
    EXPECT_EQ(project.services[0].unresponsive_timeout, is_on ? "2m" : "");
    EXPECT_EQ(project.services[0].restart_on_secret_change, is_on);
  }
}

TEST_F(ProjectEdition, an_explicit_key_wins_and_leaves_its_neighbours_alone) {
  const ProjectFile project = read(R"(
edition: 2027
telemetry: {metrics: {otlp: {zero_at_start: false}}}
service_defaults: {unresponsive_timeout: 0}
services: [{name: a, program: a, restart_order: stop_first}, {name: b, command: b, port: 3000}])");
  EXPECT_FALSE(project.telemetry.metrics.otlp.zero_at_start);
  EXPECT_TRUE(project.telemetry.metrics.otlp.derive_instance);
  EXPECT_EQ(project.services[0].restart_order, "stop_first");
  EXPECT_EQ(project.services[0].unresponsive_timeout, "0");
  EXPECT_TRUE(project.services[0].restart_on_secret_change);
  EXPECT_EQ(project.services[1].restart_order, "");
}

TEST_F(ProjectEdition, the_gateway_keeps_the_host_except_for_an_https_url) {
  const std::string section = R"(
gateway:
  routes:
    - {path: /a, service: a}
    - {path: /b, url: "http://127.0.0.1:3000"}
    - {path: /c, url: "https://partner.example"}
    - {path: /d, service: a, preserve_host: false})";
  const gateway::GatewayOptions options = gateway_of("edition: 2027" + section);
  for (const std::size_t i : {0U, 1U, 2U, 3U}) EXPECT_EQ(options.routes.at(i).preserve_host, i < 2) << i;
  EXPECT_EQ(options.trusted_headers, (std::vector<std::string>{"x-forwarded-for", "x-forwarded-proto"}));
  EXPECT_FALSE(gateway_of(section).routes[0].preserve_host);
  EXPECT_FALSE(gateway_of(section).trusted_headers);
}

TEST_F(ProjectEdition, the_file_wins_over_the_program) {
  const edition::Scoped of_program;
  read("edition: none");
  EXPECT_EQ(edition::current(), Edition::kNone);
  read("services: []");
  EXPECT_EQ(edition::current(), Edition::k2027);
}

TEST_F(ProjectEdition, an_unknown_or_empty_one_is_refused) {
  for (const char* value : {"2028", "true", "", "''", "[2027]", "${NO_SUCH_EDITION:-}"}) {
    const Result<ProjectFile> project = parse_project_file(std::string("edition: ") + value);
    ASSERT_FALSE(project) << value;
    EXPECT_TRUE(project.error().message().contains("edition: ")) << project.error().message();
  }
}

TEST_F(ProjectEdition, refuses_a_key_without_effect_that_otherwise_gets_a_warning) {
  const std::string service = "services:\n- name: a\n  command: a\n  ";
  const std::string policy = "platform: {mtls: true}\npolicies:\n- from: '*'\n  to: '*'\n  ";
  const std::string cases[] = {
      "policies:",
      "backup:",
      "platform: {mtls: }",
      policy + "methods: []",
      policy + "path_prefix: ''",
      "platform: {kafka: 'a:1', broker: {max_topics: 5}}",
      "kubernetes: {network_policies: false, trusted_namespaces: [a]}",
      service + "slo: {availability: 99, latency_target: 90}",
      service + "slo: {availability: 99}\n  once: true",
      service + "slo: {availability: 99}\ntelemetry: {alerts: {generated_rules: {enabled: false}}}",
      service + "health_check: none\n  unresponsive_timeout: 5s",
      service + "health_check: {kind: tcp, path: /a}"};
  for (const std::string& text : cases) {
    EXPECT_EQ(read(text).warnings.size(), 1U) << text;
    EXPECT_FALSE(parse_project_file("edition: 2027\n" + text)) << text;
  }
  EXPECT_EQ(read(service + "slo: {availability: 99}\nplatform: {otlp: 'http://a'}").warnings.size(), 1U);
  EXPECT_TRUE(read("platform: {kafka: '${NO_KAFKA:-a:1}', broker: {max_topics: 5}}").warnings.empty());
}

TEST_F(ProjectEdition, a_service_cannot_have_an_empty_or_unknown_one) {
  for (const std::string value : {"2028", "'${NO_SUCH_EDITION:-}'"})
    EXPECT_FALSE(parse_project_file("services: [{name: a, command: a, env: {SKERRY_EDITION: " + value + "}}]"));
}

TEST_F(ProjectEdition, a_reload_cannot_change_it) {
  read("edition: 2027");
  const disk::TemporaryDirectory folder;
  std::ofstream(folder.path("skerry.yaml")) << "services: []";
  const Result<ProjectFile> next = read_project_file(folder.path("skerry.yaml"), ProjectUse::kReload);
  ASSERT_FALSE(next);
  EXPECT_TRUE(next.error().message().contains("from 2027 to none; restart skerry")) << next.error().message();
  EXPECT_EQ(edition::current(), Edition::k2027);
}

TEST_F(ProjectEdition, services_get_it_unless_they_name_their_own) {
  EXPECT_EQ(passed_on("edition: 2027\nservices: [{name: a, program: a}]"), "2027");
  EXPECT_EQ(passed_on("edition: 2027\nservices: [{name: a, program: a, env: {SKERRY_EDITION: none}}]"), "none");
  EXPECT_EQ(passed_on("edition: none\nservices: [{name: a, program: a}]", {{"SKERRY_EDITION", "2027"}}), "none");
  EXPECT_EQ(passed_on("services: [{name: a, program: a}]"), "");
}

TEST_F(ProjectEdition, the_advice_lists_only_what_would_change_for_the_project) {
  const std::string text = "gateway: {routes: [{path: /, service: a}]}\nservices: [{name: a, program: a}]";
  const std::string all = edition_advice(read(text));
  for (const edition::Change& change : edition::changes()) EXPECT_TRUE(all.contains(change.effect)) << change.name;
  EXPECT_EQ(edition_advice(read("edition: 2027\n" + text)), "");
  EXPECT_EQ(edition_advice(read("edition: none\n" + text)), "");

  const std::string some = edition_advice(read(R"(
telemetry: {min_free_space: 1GiB}
services: [{name: a, program: a, restart_order: stop_first, env: {SKERRY_SHED_LOAD: none}}])"));
  EXPECT_TRUE(some.contains("(service_defaults.unresponsive_timeout: 2m)")) << some;
  for (const char* absent : {"(telemetry.min_free_space", ".restart_order", "SKERRY_SHED_LOAD", "(gateway."})
    EXPECT_FALSE(some.contains(absent)) << absent;
  EXPECT_FALSE(edition_advice(read("services: [{name: a, command: a}]")).contains("DatabaseOptions"));
}

}  // namespace
}  // namespace skerry::platform
