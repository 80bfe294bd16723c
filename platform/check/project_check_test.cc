// SPDX-License-Identifier: Apache-2.0
#include "platform/check/project_check.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <fstream>

#include "skerry/disk/temporary_directory.h"

namespace skerry::platform {
namespace {

/// Expects no mistakes.
std::string warnings_about(const std::string& text, const CheckOptions& options = {}) {
  const disk::TemporaryDirectory folder;
  std::ofstream(folder.path("skerry.yaml")) << text;
  const ExaminedProject examined = check_project(folder.path("skerry.yaml"), options).value();
  EXPECT_EQ(examined.mistakes, std::vector<std::string>()) << text;
  return fmt::format("{}", fmt::join(examined.project.warnings, "\n"));
}

TEST(ProjectCheck, warns_of_a_port_that_the_platform_takes) {
  const std::string text = "services: [{name: a, command: a, port: 8000}]";
  EXPECT_TRUE(warnings_about(text).contains("services[0].port: the dashboard has the same port"));
  const DevOptions flags{.free_ports = true};
  EXPECT_EQ(warnings_about(text, {.flags = &flags}), "");
  EXPECT_EQ(warnings_about(text, {.use = ProjectUse::kManifests}), "");
}

TEST(ProjectCheck, warns_of_a_wrong_broker_address) {
  EXPECT_TRUE(warnings_about("platform: {kafka: 'a:1,b:99999'}").contains("platform.kafka: expected"));
  EXPECT_EQ(warnings_about("platform: {kafka: 'a, SASL_SSL://b:9096,[::1]:9092'}"), "");
}

TEST(ProjectCheck, warns_of_a_misspelt_variable_of_skerry) {
  EXPECT_TRUE(warnings_about("services: [{name: a, program: a, env: {SKERRY_DATABSE: x}}]")
                  .contains("env.SKERRY_DATABSE: Skerry reads no such variable (did you mean SKERRY_DATABASE?)"));
  EXPECT_EQ(
      warnings_about("services: [{name: a, program: a, env: [SKERRY_DATABASE=x, SKERRY_CONFIG_A=1, SKERRY_MINE=1]}]"),
      "");
}

TEST(ProjectCheck, refuses_a_misspelt_scheme) {
  for (const char* key : {"database: 'postgress://a'", "redis: 'redisss://a'", "amqp: 'amqpp://a'"})
    EXPECT_FALSE(parse_project_file(fmt::format("platform: {{{}}}", key)).has_value()) << key;
  warnings_about("platform: {database: 'postgresql://a', redis: 'rediss+cluster://a', amqp: 'amqps://a'}");
}

TEST(ProjectCheck, a_mistake_shows_the_reference_and_not_its_value) {
  const disk::TemporaryDirectory folder;
  std::ofstream(folder.path("secret")) << "Hunter22\n";
  std::ofstream(folder.path("own.env")) << "SHORT_SECRET=abc\nLONG_SECRET=Hunter33\n";
  std::ofstream(folder.path("skerry.yaml")) << R"(
env_file: own.env
platform: {etcd: "file:secret"}
gateway: {trusted_proxies: ["${SHORT_SECRET}"]}
services: [{name: a, command: a, working_directory: "${LONG_SECRET}", depends_on: ["${file:secret}"]}])";
  const std::string message = read_checked_project(folder.path("skerry.yaml"), {}).error().message();
  for (const char* shown : {R"("${file:secret}" is not HOST:PORT)", R"(got "${SHORT_SECRET}")",
                            "/${LONG_SECRET} is not a directory", R"(no service "${file:secret}")"})
    EXPECT_TRUE(message.contains(shown)) << shown << " in " << message;
  EXPECT_FALSE(message.contains("Hunter")) << message;
}

TEST(ProjectCheck, reads_the_defaults_of_a_gateway_without_routes) {
  EXPECT_TRUE(warnings_about("gateway: {defaults: {deadlin: 3s}}").contains("did you mean deadline?"));
  EXPECT_EQ(warnings_about("gateway: {defaults: {deadline: 3s}}"), "");
}

TEST(ProjectCheck, skips_an_address_that_a_flag_overrides) {
  const DevOptions flags{.etcd = "http://etcd.example:2379"};
  EXPECT_EQ(warnings_about("platform: {etcd: a b}", {.flags = &flags}), "");
}

TEST(ProjectCheck, the_build_of_another_service_excuses_a_missing_directory_only_under_watch) {
  const std::string text =
      "services: [{name: a, command: a, working_directory: a}, {name: b, command: b, build: make}]";
  const DevOptions flags{.watch = true};
  EXPECT_TRUE(warnings_about(text, {.flags = &flags}).contains("working_directory"));
  const disk::TemporaryDirectory folder;
  std::ofstream(folder.path("skerry.yaml")) << text;
  EXPECT_EQ(check_project(folder.path("skerry.yaml")).value().mistakes.size(), 1U);
}

TEST(ProjectCheck, accepts_the_short_forms_of_the_reader) {
  for (const char* text : {"gateway: {routes: {path: /, service: a}}", "gateway: true", "gateway: {routes: false}",
                           "gateway: {routes: }", "gateway:", ""}) {
    for (const ProjectUse use : {ProjectUse::kEverything, ProjectUse::kManifests}) warnings_about(text, {.use = use});
  }
}

}  // namespace
}  // namespace skerry::platform
