// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/dev_settings.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "platform/project/supervision.h"

namespace skerry::platform {
namespace {

TEST(DevSettings, only_production_lets_a_new_instance_prove_itself_by_default) {
  const auto timeout = [](bool is_production, const std::string& defaults) {
    DevOptions options;
    options.project_file = "skerry.yaml";
    options.is_production = is_production;
    const ProjectFile project =
        combine_settings(parse_project_file("services: [{name: a, command: x}]\n" + defaults), options, {})
            .value()
            .project;
    return supervision_of(project, project.services.at(0)).min_healthy_time.count();
  };
  EXPECT_EQ(timeout(false, ""), 0);
  EXPECT_EQ(timeout(true, ""), 5'000);
  EXPECT_EQ(timeout(true, "service_defaults: {min_healthy_time: 0}"), 0);
}

TEST(DevSettings, knows_whether_a_file_can_change_the_environment_of_a_service) {
  DevSettings plain;
  plain.project.text = "env_file: {path: .env, required: false}\n";
  plain.project.services.emplace_back();
  EXPECT_FALSE(has_secret_files(plain));

  std::vector<DevSettings> with_file(6, plain);
  with_file[0].project.text += "platform: {redis: '${file:redis.url}'}";
  with_file[1].project.text += "platform: {redis: 'file:redis.url'}";
  with_file[2].options.kafka_config = "client.properties";
  with_file[3].inherited["SKERRY_KAFKA_CONFIG"] = "client.properties";
  with_file[4].project.services[0].env["SKERRY_KAFKA_CONFIG"] = "client.properties";
  with_file[5].project.services[0].env_files.emplace_back();
  for (std::size_t i = 0; i < with_file.size(); ++i) EXPECT_TRUE(has_secret_files(with_file[i])) << i;
}

ProcessOptions environment_of_service(const std::string& keys, const Environment& inherited = {}) {
  const Result<ProjectFile> project = parse_project_file("services: [{name: a, " + keys + "}]");
  const DevSettings settings = combine_settings(project, {.project_file = "skerry.yaml"}, inherited).value();
  return service_environment(settings, settings.project.services.at(0), {});
}

TEST(DevSettings, every_service_is_told_the_edition_2027) {
  for (const char* keys : {"program: a", "command: a", "program: a, env: {SKERRY_EDITION: ''}"})
    EXPECT_EQ(environment_of_service(keys).environment["SKERRY_EDITION"], "2027") << keys;
}

bool service_inherits(const std::string& keys, const std::string& name) {
  return std::ranges::count(environment_of_service(keys, {{name, "x"}}).withheld, name) == 0;
}

TEST(DevSettings, a_service_inherits_what_describes_the_machine_and_no_secret) {
  for (const char* keys : {"program: a", "command: a", "command: a, sidecar: true"}) {
    for (const char* name : {"PATH", "HOME", "LC_ALL", "TZ", "https_proxy", "SSL_CERT_FILE", "LD_LIBRARY_PATH",
                             "ASAN_OPTIONS", "SKERRY_LOG_LEVEL", "OTEL_TRACES_SAMPLER"})
      EXPECT_TRUE(service_inherits(keys, name)) << keys << ": " << name;
    for (const char* name :
         {"TOKEN_SECRET", "PATH_KEY", "AWS_SECRET_ACCESS_KEY", "RESTIC_PASSWORD", "PGPASSWORD", "NACOS_PASSWORD",
          "NOTIFY_SOCKET", "SKERRY_DASHBOARD_TOKEN", "SKERRY_KAFKA_USERS", "OTEL_EXPORTER_OTLP_HEADERS"})
      EXPECT_FALSE(service_inherits(keys, name)) << keys << ": " << name;
  }
}

TEST(DevSettings, a_service_inherits_what_it_names_and_the_login_of_its_engines) {
  const std::pair<const char*, const char*> cases[] = {
      {"command: 'a --key $BANK_KEY'", "BANK_KEY"},
      {"command: 'a --key ${BANK_KEY:-none}'", "BANK_KEY"},
      {"program: a, env: {SKERRY_PLACEHOLDER_VARIABLES: 'DB, BANK_*'}", "BANK_KEY"},
      {"program: a, env: {SKERRY_DATABASE: 'postgres://db/shop'}", "PGPASSWORD"},
      {"program: a, env: {SKERRY_CONFIG: 'nacos://centre'}", "NACOS_PASSWORD"},
      {"program: a, env: {OTEL_EXPORTER_OTLP_ENDPOINT: 'http://other'}", "OTEL_EXPORTER_OTLP_HEADERS"}};
  for (const auto& [keys, name] : cases) {
    EXPECT_TRUE(service_inherits(keys, name)) << keys;
    for (const char* other : {"BANK", "PGP_KEY", "PGPW", "CONSUL_HTTP_TOKEN"})
      EXPECT_FALSE(service_inherits(keys, other)) << keys << ": " << other;
  }
}

TEST(DevSettings, an_empty_url_keeps_the_database_and_its_login_from_a_service) {
  const Result<ProjectFile> project = parse_project_file(
      "platform: {database: 'postgres://db'}\nservices: [{name: a, command: a, env: {SKERRY_DATABASE: ''}}]");
  const DevSettings settings =
      combine_settings(project, {.project_file = "skerry.yaml"}, {{"PGPASSWORD", "x"}}).value();
  const ProcessOptions process = service_environment(settings, settings.project.services.at(0), {});
  EXPECT_EQ(process.environment.at("SKERRY_DATABASE"), "");
  EXPECT_EQ(std::ranges::count(process.withheld, "PGPASSWORD"), 1);
}

}  // namespace

}  // namespace skerry::platform
