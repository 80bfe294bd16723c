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
