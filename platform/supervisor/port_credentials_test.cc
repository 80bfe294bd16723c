// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/port_credentials.h"

#include <gtest/gtest.h>

namespace skerry::platform {
namespace {

DevSettings production_settings(const std::string& project, const Environment& inherited = {},
                                const std::optional<std::string>& running = "T") {
  DevOptions options;
  options.project_file = "/nonexistent/skerry.yaml";
  options.is_production = true;
  return with_service_token(combine_settings(parse_project_file(project), options, inherited), running).value();
}

Environment environment_with(const std::string& env, const std::string& platform = "") {
  const DevSettings settings =
      production_settings("services: [{name: a, command: x, env: {" + env + "}}]\n" + platform);
  Endpoints endpoints;
  endpoints.kafka = "127.0.0.1:9092";
  endpoints.otlp_grpc = "127.0.0.1:4317";
  endpoints.otlp_http = "http://127.0.0.1:4318";
  return service_environment(settings, settings.project.services.at(0), endpoints).environment;
}

TEST(PortCredentials, production_generates_a_token_unless_the_variable_decides) {
  const auto with = [](const std::string& token) {
    return production_settings("services: []", {{"SKERRY_SERVICE_TOKEN", token}}, std::nullopt);
  };
  EXPECT_EQ(with("0123456789abcdef").options.service_token, "0123456789abcdef");
  EXPECT_NE(with("").options.service_token, with("").options.service_token);
  EXPECT_EQ(with("none").options.service_token, "");
}

TEST(PortCredentials, an_upgrade_does_not_lock_out_services_that_have_none) {
  const DevSettings settings = production_settings("services: []", {}, "");
  EXPECT_EQ(settings.options.service_token, "");
  ASSERT_FALSE(settings.project.warnings.empty());
  EXPECT_TRUE(settings.project.warnings.back().ends_with("credentials, restart skerry"));
}

TEST(PortCredentials, other_servers_do_not_get_the_token) {
  const Environment external = environment_with("", "platform: {etcd: 'http://e:1', kafka: 'k:1', otlp: 'http://o:1'}");
  const Environment own = environment_with("SKERRY_KAFKA: 'k:9092', OTEL_EXPORTER_OTLP_ENDPOINT: 'http://o:4317'",
                                           "platform: {etcd: 'http://e:1'}");
  for (const char* name : {"SKERRY_ETCD_USER", "SKERRY_KAFKA_PROPERTIES", "OTEL_EXPORTER_OTLP_HEADERS",
                           "OTEL_EXPORTER_OTLP_TRACES_HEADERS"}) {
    EXPECT_FALSE(external.contains(name) || own.contains(name)) << name;
  }
  Environment mixed = environment_with("OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'http://o:1'");
  EXPECT_EQ(mixed["OTEL_EXPORTER_OTLP_HEADERS"] + mixed["OTEL_EXPORTER_OTLP_LOGS_HEADERS"], "");
  EXPECT_EQ(mixed["OTEL_EXPORTER_OTLP_TRACES_HEADERS"], "authorization=Bearer%20T");
}

TEST(PortCredentials, explicit_settings_stay) {
  Environment own = environment_with(
      "SKERRY_ETCD_USER: 'a:b', SKERRY_KAFKA_PROPERTIES: 'sasl.username=a', OTEL_EXPORTER_OTLP_LOGS_HEADERS: 'a=b'");
  EXPECT_EQ(own["SKERRY_ETCD_USER"], "a:b");
  EXPECT_TRUE(own["SKERRY_KAFKA_PROPERTIES"].contains("sasl.username=a"));
  EXPECT_FALSE(own["SKERRY_KAFKA_PROPERTIES"].contains("sasl.password"));
  EXPECT_EQ(own["OTEL_EXPORTER_OTLP_LOGS_HEADERS"], "a=b,authorization=Bearer%20T");
  EXPECT_EQ(embedded_registry_login(production_settings("services: []", {{"SKERRY_ETCD_USER", "a:b"}})), "a:b");
}

TEST(PortCredentials, an_embedded_server_is_open_only_if_the_token_is_turned_off) {
  const auto start = [](const char* project, const Environment& inherited) {
    DevOptions options;
    options.project_file = "/nonexistent/skerry.yaml";
    options.is_production = true;
    return with_service_token(combine_settings(parse_project_file(project), options, inherited), std::nullopt);
  };
  const char* const beside_etcd = "platform: {registry: 'http://e:1'}";
  EXPECT_TRUE(start(beside_etcd, {}).error().message().contains("embedded registry would ask for no login"));
  EXPECT_TRUE(start(beside_etcd, {{"SKERRY_ETCD_USER", "a:b"}}));
  EXPECT_TRUE(start(beside_etcd, {{"SKERRY_SERVICE_TOKEN", "none"}}));
  const Result<DevSettings> plain = start("services: []", {{"SKERRY_KAFKA_PROPERTIES", "security.protocol=PLAINTEXT"}});
  EXPECT_TRUE(plain.error().message().contains("embedded broker would ask for no login"));
}

}  // namespace
}  // namespace skerry::platform
