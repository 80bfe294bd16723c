// SPDX-License-Identifier: Apache-2.0
#include "platform/project/project_file.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "platform/gateway/settings.h"
#include "platform/project/sidecar_entry.h"
#include "platform/project/supervision.h"
#include "platform/settings/project_sections.h"

namespace skerry::platform {
namespace {

std::string problem_with(const std::string& text) {
  Result<ProjectFile> project = parse_project_file(text);
  return project ? "no problem" : project.error().message();
}

TEST(ProjectFile, a_reload_knows_the_same_sections) {
  const boost::json::value schema = *parse_json_value(project_file_schema());
  std::vector<std::string_view> declared;
  for (const auto& member : schema.at("properties").as_object()) declared.emplace_back(member.key());
  declared.emplace_back("edition");
  EXPECT_EQ(declared, std::vector(kProjectSections.begin(), kProjectSections.end()));
}

TEST(ProjectFile, a_stray_dash_is_no_route_for_all_alerts) {
  const Result<ProjectFile> project = parse_project_file(
      "telemetry: {alerts: {receivers: [{name: a, webhook_configs: [{url: 'http://a'}]}], "
      "route: {routes: [null, {receiver: a}]}}}");
  ASSERT_TRUE(project) << project.error().message();
  ASSERT_EQ(project->telemetry.alerts.route.routes.size(), 1U);
  EXPECT_EQ(project->telemetry.alerts.route.routes[0].receiver, "a");
  EXPECT_EQ(project->warnings.size(), 1U);
}

TEST(ProjectFile, reads_services_routes_and_platform) {
  Result<ProjectFile> project = parse_project_file(R"(
platform: {etcd: "http://127.0.0.1:2379", kafka: "127.0.0.1:9092"}
gateway:
  routes:
    - {path_prefix: /api/orders, methods: [GET, POST], service: order, deadline_ms: 2000}
  tls: {cert: a.crt, key: a.key}
  max_body_bytes: 1000
services:
  - {name: order, program: shop-order, instances: 2, env: {A: b}, config: {max_items: 50}}
  - {name: user, program: shop-user}
)");
  ASSERT_TRUE(project) << project.error().to_string();
  EXPECT_EQ(project->platform.etcd, "http://127.0.0.1:2379");
  EXPECT_EQ(project->platform.kafka, "127.0.0.1:9092");
  const auto gateway = gateway::read_settings(project->gateway, {}).value();
  ASSERT_EQ(gateway.routes.size(), 1U);
  EXPECT_EQ(gateway.routes[0].methods, (std::vector<std::string>{"GET", "POST"}));
  EXPECT_EQ(gateway.routes[0].deadline, std::chrono::seconds(2));
  EXPECT_EQ(project->gateway.at("tls").at("cert").as_string(), "a.crt");
  EXPECT_EQ(gateway.server.max_body_bytes, 1000U);
  ASSERT_EQ(project->services.size(), 2U);
  EXPECT_EQ(project->services[0].instances, 2U);
  EXPECT_EQ(project->services[0].env.at("A"), "b");
  EXPECT_EQ(project->services[0].config.at("max_items").as_int64(), 50);
  EXPECT_EQ(project->services[1].instances, 1U);
}

TEST(ProjectFile, service_defaults_apply_where_a_service_says_nothing_and_has_no_fixed_port) {
  using namespace std::chrono_literals;
  const ProjectFile project = parse_project_file(R"(
service_defaults: {restart_order: start_first, unresponsive_timeout: 1m}
services:
  - {name: a, command: a}
  - {name: b, command: b, port: 3000, unresponsive_timeout: 0, drain_timeout: 5s}
  - {name: c, command: c, sidecar: {call_timeout: 40s, request_timeout: 50s, stop_timeout: 20s}}
triggers: [{name: t, topic: t, service: b, timeout: 2m}]
)")
                                  .value();
  const auto of = [&](std::size_t index) { return supervision_of(project, project.services[index]); };
  EXPECT_EQ(std::tuple(of(0).starts_first, of(0).unresponsive_timeout, of(0).longest_call),
            std::tuple(true, 1min, 40s));
  EXPECT_EQ(std::tuple(of(1).starts_first, of(1).unresponsive_timeout, of(1).longest_call),
            std::tuple(false, 0s, 2min));
  EXPECT_FALSE(of(0).drain_timeout);
  EXPECT_EQ(of(1).drain_timeout, 5s);
  EXPECT_EQ(std::tuple(of(2).longest_call, of(2).sidecar_stop_timeout), std::tuple(50s, 20s));
}

TEST(ProjectFile, refuses_supervision_that_cannot_take_effect) {
  for (const auto& [keys, problem] : {std::pair("restart_order: first", "restart_order: expected start_first"),
                                      std::pair("restart_order: start_first, port: 80", "cannot share a fixed port"),
                                      std::pair("drain_timeout: 5", "drain_timeout: expected 0 or a duration"),
                                      std::pair("unresponsive_timeout: 2h", "unresponsive_timeout: expected 0")}) {
    const std::string message = problem_with(fmt::format("services: [{{name: a, command: a, {}}}]", keys));
    EXPECT_TRUE(message.contains(problem)) << message;
  }
  EXPECT_TRUE(problem_with("service_defaults: {instances: 2}").contains("service_defaults.instances: unknown field"));
}

TEST(ProjectFile, the_subscriptions_of_a_sidecar_wake_a_service_that_can_sleep) {
  ProjectFile project = parse_project_file(R"(
services:
  - {name: a, command: a, scale: {min: 0}, sidecar: {subscribe: [{topic: x, path: /}, {topic: y, path: /}]}}
  - {name: b, command: b, scale: {lag: {topic: y}}, sidecar: {subscribe: "x=/,y=/"}}
  - {name: c, command: c, scale: {min: 1}, sidecar: {subscribe: x=/}}
  - {name: d, command: d, scale: {min: 0}, sidecar: true}
)")
                            .value();
  for (ServiceEntry& service : project.services) wake_for_subscriptions(service);
  EXPECT_EQ(project.services[0].scale->lag.value().group, "a");
  EXPECT_EQ(project.services[0].scale->lag.value().topics, (std::vector<std::string>{"x", "y"}));
  EXPECT_EQ(project.services[1].scale->lag.value().topics, (std::vector<std::string>{"y", "x"}));
  EXPECT_FALSE(project.services[2].scale->lag);
  EXPECT_FALSE(project.services[3].scale->lag);
}

TEST(ProjectFile, reads_commands_dependencies_and_scaling) {
  Result<ProjectFile> project = parse_project_file(R"(
services:
  - name: web
    command: node app.js --port ${PORT}
    working_directory: web
    health_check: {kind: http, path: /up, interval_ms: 500}
    depends_on: risk
    scale: {min: 0, max: 5, concurrency: 50, idle_timeout: 1.5s}
  - {name: files, command: [python3, -m, http.server, $PORT]}
  - {name: risk, program: shop-risk, scale: {lag: {topic: shop.payments, threshold: 7}}}
)");
  ASSERT_TRUE(project) << project.error().to_string();
  using Words = std::vector<std::string>;
  const ServiceEntry& web = project->services[0];
  EXPECT_EQ(web.command, (Words{"/bin/sh", "-uc", "node app.js --port ${PORT}"}));
  EXPECT_EQ(web.depends_on, Words{"risk"});
  EXPECT_EQ(web.scale->policy().concurrency, 50U);
  EXPECT_EQ(web.scale->policy().idle_timeout, std::chrono::milliseconds(1500));
  EXPECT_EQ(project->services[1].command.back(), kPortReference);
  const ScaleEntry& risk = *project->services[2].scale;
  EXPECT_EQ(risk.lag->topics, Words{"shop.payments"});
  EXPECT_EQ(risk.lag->group, "risk");
  EXPECT_EQ(risk.policy().lag_threshold, 7U);
  EXPECT_TRUE(project->warnings.empty());
}

TEST(ProjectFile, explains_services_that_could_not_be_supervised) {
  const std::pair<std::string, std::string> causes[] = {
      {"{name: a}", "either a program"},
      {"{name: a, program: x, command: y}", "either a program"},
      {"{name: a, program: x, port: 80}", "only to a command"},
      {"{name: a, command: x, port: 80, instances: 2}", "only one instance"},
      {"{name: a, command: x, health_check: ttl}", "health_check: expected tcp"},
      {"{name: a, command: x, health_check: none, scale: {}}", "scale it by lag"},
      {"{name: a, command: x, scale: 3}", "use instances"},
      {"{name: a, command: x, instances: 2, scale: {}}", "conflicts with `scale`"},
      {"{name: a, command: x, scale: {min: 3, max: 2}}", "scale.min: expected at most max"},
      {"{name: a, command: x, scale: {idle_timeout: 30}}", "idle_timeout: expected a duration"},
      {"{name: a, command: x, scale: {concurency: 5}}", "the keys here are min, max, concurrency"},
      {"{name: a, command: x, scale: {lag: {}}}", "lag.topics"},
      {"{name: a, command: x, depends_on: [b]}", "no service \"b\""},
      {"{name: a, command: x, depends_on: {b: {condition: service_healthy}}}", "without conditions"},
      {"{name: a, command: x, once: true, instances: 2}", "instances: conflicts with `once`"},
      {"{name: a, program: x, once: true}", "program: conflicts with `once`"},
      {"{name: a, command: x, once: true, restart: always}", "restart: with `once`"},
      {"{name: a, command: x, restart: 'on-failure:-1'}", "restart: expected always"},
      {"{name: a, command: x, restart: no, scale: {max: 2}}", "always restarts"},
      {"{name: a, command: x, limits: {memory: 512}}", "limits.memory: expected at least"},
      {"{name: a, command: x, limits: {cpus: -1}}", "limits.cpus: expected"},
      {"{name: a, command: x, env_file: missing.env}", "env_file: missing.env"},
      {"{name: a, command: x, depends_on: a}", "cycle: a -> a;"},
      {"{name: a, command: x, depends_on: b}, {name: b, command: x, depends_on: c}, "
       "{name: c, command: x, depends_on: b}",
       "services[2].depends_on: the dependencies form a cycle: b -> c -> b;"}};
  for (const auto& [services, cause] : causes) {
    const std::string problem = problem_with("services: [" + services + "]");
    EXPECT_TRUE(problem.contains(cause)) << services << ": " << problem;
  }
}

TEST(ProjectFile, an_empty_file_is_a_platform_without_services) {
  EXPECT_TRUE(parse_project_file(""));
  EXPECT_TRUE(parse_project_file("# nothing yet\n"));
}

TEST(ProjectFile, error_names_invalid_field) {
  EXPECT_NE(problem_with("services: [{program: x}]").find("services[0].name"), std::string::npos);
  EXPECT_NE(problem_with("services: [{name: A, program: x}]").find("services[0].name"), std::string::npos);
  EXPECT_NE(problem_with("services: [{name: a, program: x, instances: 0}]").find("instances"), std::string::npos);
  EXPECT_NE(problem_with("services: [{name: a, program: x, config: 3}]").find("config"), std::string::npos);
  EXPECT_NE(problem_with("servces: []").find("servces"), std::string::npos);
  EXPECT_NE(problem_with("gateway: {routes: [{path_prefix: x, service: a}]}").find("path_prefix"), std::string::npos);
  EXPECT_NE(problem_with("gateway: {routes: [{methods: [GET], service: a}]}").find("methods"), std::string::npos);
  EXPECT_NE(problem_with("gateway: {tls: {cert: a.crt}}").find("key"), std::string::npos);
  EXPECT_NE(problem_with("services: [{name: a, program: x}, {name: a, program: y}]").find("duplicate service"),
            std::string::npos);
}

TEST(ProjectFile, error_names_missing_file) {
  Result<ProjectFile> project = read_project_file("/no/such/skerry.yaml");
  EXPECT_EQ(project.error().code(), Code::kNotFound);
  EXPECT_NE(project.error().message().find("/no/such/skerry.yaml"), std::string::npos);
}

TEST(ProjectFile, a_missing_program_is_looked_for_in_both_places) {
  Result<std::string> program = find_program("no-such-program", "/some/where/skerry.yaml");
  EXPECT_EQ(program.error().code(), Code::kNotFound);
  EXPECT_NE(program.error().message().find("/some/where/no-such-program"), std::string::npos);
}

TEST(ProjectFile, explains_routes_that_could_not_take_effect) {
  const auto expect = [](const std::string& route, std::string_view cause) {
    const std::string problem = problem_with("gateway: {routes: [{" + route + "}]}");
    EXPECT_TRUE(problem.contains(cause) && !problem.contains("hunter2")) << route << ": " << problem;
  };
  for (const std::string tail : {"*", "**", ":id", "{id}", "<int:id>", "[id]", "(.*)", ".*", ".+", "\\d+", "$", "?a=1",
                                 "#a", " {", ";", ",/b"}) {
    expect("service: a, path_prefix: '/api/" + tail + "'", "write \"/api");
  }
  expect("service: a, path_prefix: 'PathPrefix(`/api`)'", "literal path");
  expect("service: a, path_prefix: /, methods: ['*']", "leave methods out");
  expect("service: a, path_prefix: /, methods: [GET|POST]", "[GET, POST]");
  expect("service: a, path_prefix: /, methods: GET", "[GET, POST]");
  expect("service: a, path_prefix: /a}, {service: b, path_prefix: /a/", "same prefix");
  expect("service: Hello", "lower case");
  expect("service: 'http://localhost:1'", "write url");
  expect("service: a, protocol: ftp", "http1");
  expect("service: a, strip_prefix: true", "unchanged");
  expect("path_prefix: /, proxy_pass: x", "a service or a url");
  expect("url: 'http://localhost'", "path_prefix");
  expect("path_prefix: /, service: a, url: 'http://localhost'", "not both");
  expect("path_prefix: /, url: 'http://localhost/v1'", "remove the path");
  expect("path_prefix: /, url: 'http://me:hunter2@localhost'", "without credentials");
}

TEST(ProjectFile, explains_other_settings_without_printing_secrets) {
  const std::pair<std::string, std::string> causes[] = {
      {"services: {web: {image: x}}", "expected a list"},
      {"services: [{name: a, program: a, release_of: b}]", "an earlier service"},
      {"- a", "top level"},
      {"services: [{name: a, replicas: 2}]", "use instances"},
      {"services: [{name:hunter2}]", "space after the colon"},
      {"services: [{env: A=hunter2}]", "NAME=value"},
      {"services: [{env: {A=hunter2}}]", "NAME=value"},
      {"services: [{env: [A=hunter2, A=b]}]", "duplicate name A"},
      {"services: [{env: [{name: A, value: hunter2}]}]", "NAME=value"},
      {"services: [{env: [NO_SUCH_NAME]}]", "no value"},
      {"services: [{env: {A: '${NO_SUCH_NAME:?ask ops}'}}]", "ask ops"},
      {"platform: {etcd: $ETCD}", "write ${NAME}"},
      {"services: [{name: a, program: a, env: {A: $PASSWORD_2}}]", "write ${NAME}"},
      {"services: [{name: a, program: a, env: {DB_PASSWORD: 'file:x'}}]", "write ${file:PATH}"},
      {"gateway: {trusted_proxies: [localhost]}", "CIDR"},
      {"gateway: {idle_timeout_ms: 0}", "at least 1"},
      {"platform: {kafka: {broker: x}}", "brokers, properties"},
      {"platform: {kafka: {properties: {p: '${NO_SUCH_NAME}'}}}", "NO_SUCH_NAME is not set"},
      {"platform: {kafka: {properties: {p: '${hunter2'}}}", "$${"},
      {"platform: {kafka: {properties: {p: 'file:/no/such'}}}", "/no/such"}};
  for (const auto& [text, cause] : causes) {
    const std::string problem = problem_with(text);
    EXPECT_TRUE(problem.contains(cause) && !problem.contains("hunter2")) << text << ": " << problem;
  }
}

TEST(ProjectFile, warns_about_valid_settings_that_are_probably_mistakes) {
  const std::pair<std::string, std::string> causes[] = {
      {"", "empty"},
      {"gateway: {routes: [{path_prefix: /, service: a, methods: [get, PSOT]}]}", "PSOT"},
      {"telemetry: {alerts: {receivers: [{name: team}]}}", "nobody gets an alert"},
      {"gateway: {max_body_bytes: 0}", "unlimited"},
      {"gateway: {routes: [{service: a}, {service: a}]}", "shadowed"},
      {"gateway: {routes: [{path_prefix: /a, url: 'http://localhost/'}]}", "does not strip"},
      {"services: [{name: a, program: a, env: {SIGNING_KEY: 'file:x'}}]", "${file:PATH}"}};
  for (const auto& [text, cause] : causes) {
    const std::vector<std::string> warnings = parse_project_file(text).value().warnings;
    EXPECT_TRUE(warnings.size() == 1 && warnings[0].contains(cause)) << text;
  }
}

TEST(ProjectFile, reads_kafka_properties_with_files_beside_the_project_file) {
  const std::filesystem::path folder = ::testing::TempDir() + fmt::format("project_file_{}", ::getpid());
  std::filesystem::create_directories(folder);
  std::ofstream(folder / "password") << "\uFEFF a: ${b} #\r\n";
  std::ofstream(folder / "skerry.yaml") << R"(
platform:
  kafka:
    brokers: [b-1:9096, b-2:9096]
    properties: {sasl.password: "file:password", sasl.username: 007, ssl.ca.location: ca.pem}
)";
  const PlatformEntry entry = read_project_file(folder / "skerry.yaml").value().platform;
  EXPECT_EQ(entry.kafka, "b-1:9096,b-2:9096");
  EXPECT_EQ(entry.kafka_properties.at("sasl.password"), " a: ${b} #");
  EXPECT_EQ(entry.kafka_properties.at("sasl.username"), "007");
  EXPECT_EQ(entry.kafka_properties.at("ssl.ca.location"), (folder / "ca.pem").string());
  EXPECT_TRUE(find_program("password", folder / "skerry.yaml").error().message().contains("chmod"));
  EXPECT_FALSE(find_program(".", folder / "skerry.yaml"));
  std::filesystem::remove(folder / "password");
  EXPECT_TRUE(read_project_file(folder / "skerry.yaml", ProjectUse::kGateway));
  std::filesystem::remove_all(folder);
}

TEST(ProjectFile, reads_the_limits_of_the_broker) {
  const Result<ProjectFile> project =
      parse_project_file("platform: {broker: {max_topics: 20000, max_message_bytes: 2MiB}}");
  ASSERT_TRUE(project) << project.error().message();
  EXPECT_EQ(project->broker.flags(), (std::vector<std::string>{"--max-topics=20000", "--max-message-bytes=2097152"}));
  for (const std::string value : {"0", "50001"}) {
    const std::string problem = problem_with("platform: {broker: {max_topics: " + value + "}}");
    EXPECT_TRUE(problem.contains("platform.broker.max_topics: expected 1 to 50000")) << problem;
  }
}

TEST(ProjectFile, accepts_the_edition_2027_and_refuses_any_other) {
  EXPECT_EQ(parse_project_file("edition: 2027").value().warnings, std::vector<std::string>());
  EXPECT_TRUE(parse_project_file("services: [{name: a, command: a, env: {SKERRY_EDITION: 2027}}]"));
  for (const char* text :
       {"edition: none", "edition: 2028", "services: [{name: a, command: a, env: {SKERRY_EDITION: none}}]"})
    EXPECT_FALSE(parse_project_file(text)) << text;
}

TEST(ProjectFile, a_program_starts_first_and_every_service_is_watched_by_default) {
  const ProjectFile project = parse_project_file(R"(
services:
  - {name: a, program: a}
  - {name: b, command: b}
  - {name: c, program: c, restart_order: stop_first, unresponsive_timeout: 0, restart_on_secret_change: false}
  - {name: d, program: d, restart_order: "${NO_SUCH_NAME:-}", unresponsive_timeout: "${NO_SUCH_NAME:-}"}
)")
                                  .value();
  const auto of = [&](std::size_t index) {
    const Supervision supervision = supervision_of(project, project.services[index]);
    return std::tuple(supervision.starts_first, supervision.unresponsive_timeout.count() / 1000,
                      project.services[index].restart_on_secret_change);
  };
  EXPECT_EQ(of(0), std::tuple(true, 120, true));
  EXPECT_EQ(of(1), std::tuple(false, 120, true));
  EXPECT_EQ(of(2), std::tuple(false, 0, false));
  EXPECT_EQ(of(3), of(0));
}

TEST(ProjectFile, refuses_a_key_without_effect) {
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
  for (const std::string& text : cases) EXPECT_FALSE(parse_project_file(text)) << text;
  const auto warnings = [](const std::string& text) { return parse_project_file(text).value().warnings.size(); };
  EXPECT_EQ(warnings(service + "slo: {availability: 99}\nplatform: {otlp: 'http://a'}"), 1U);
  EXPECT_EQ(warnings("platform: {kafka: '${NO_KAFKA:-a:1}', broker: {max_topics: 5}}"), 0U);
}

TEST(ProjectFile, an_unset_variable_is_a_mistake_wherever_it_stands) {
  for (const char* place :
       {"services: [{name: a, command: a, env: {A: '@'}}]", "services: [{name: a, command: a, env: ['A=@']}]",
        "services: [{name: a, command: a, config: {a: ['@']}}]", "services: [{name: a, command: [a, '@']}]",
        "services: [{name: a, command: [a, '${PORT},@']}]",
        "platform: {mtls: true}\npolicies: [{from: '*', to: '*', path_prefix: '/@'}]"}) {
    const auto with = [place](std::string_view reference) {
      std::string text = place;
      return problem_with(text.replace(text.find('@'), 1, reference));
    };
    EXPECT_TRUE(with("${NO_SUCH_NAME}").contains("NO_SUCH_NAME is not set")) << place;
    EXPECT_EQ(with("${NO_SUCH_NAME:-a}"), "no problem") << place;
  }
}

TEST(ProjectFile, a_word_of_a_command_keeps_only_its_port_and_what_is_escaped) {
  const ProjectFile project =
      parse_project_file("services: [{name: a, command: [a, '${PORT}:${NO_SUCH_NAME:-b}:${PORT}', '$${c}']}]").value();
  EXPECT_EQ(project.services[0].command, (std::vector<std::string>{"a", "${PORT}:b:${PORT}", "${c}"}));
}

TEST(ProjectFile, refuses_a_key_without_a_value_in_every_section) {
  for (const char* text :
       {"platform: {database: }", "platform: {kafka: }", "platform: {broker: {max_topics: }}",
        "telemetry: {metrics: {retention: }}", "backup: {directory: b, keep: }", "kubernetes: {gateway_instances: }"}) {
    const Result<ProjectFile> project = parse_project_file(text);
    ASSERT_FALSE(project) << text;
    EXPECT_TRUE(project.error().message().contains("has no value")) << project.error().message();
  }
}

}  // namespace
}  // namespace skerry::platform
