// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/service_options.h"

#include <gtest/gtest.h>

#include <chrono>
#include <fstream>
#include <map>
#include <vector>

#include "skerry/disk/temporary_directory.h"

namespace skerry {
namespace {

using Variables = std::map<std::string, std::string>;

struct ReadOptions {
  Result<ServiceOptions> options;
  std::optional<CommandLineAnswer> answer;
};

ReadOptions read_options(std::vector<const char*> arguments, Variables variables = {}) {
  arguments.insert(arguments.begin(), "order");
  const ReadEnvironment environment = [variables = std::move(variables)](const std::string& name) {
    const auto found = variables.find(name);
    return found == variables.end() ? std::nullopt : std::optional(found->second);
  };
  std::optional<CommandLineAnswer> answer;
  Result<ServiceOptions> options =
      read_service_options("order", static_cast<int>(arguments.size()), arguments.data(), environment, answer);
  return {std::move(options), std::move(answer)};
}

std::string refusal_of(std::vector<const char*> arguments, Variables variables = {}) {
  ReadOptions read = read_options(std::move(arguments), std::move(variables));
  return read.options ? "accepted" : read.options.error().message();
}

TEST(ServiceOptions, keep_their_caches_in_the_data_directory_unless_a_variable_names_another) {
  EXPECT_EQ(read_options({"--data", "/data"}).options->cache_directory, "/data");
  EXPECT_EQ(read_options({"--data", "/data"}, {{"SKERRY_CACHE_DIRECTORY", "/tmp"}}).options->cache_directory, "/tmp");
}

TEST(ServiceOptions, require_the_configuration_of_a_registry_unless_told_otherwise) {
  const Variables on{{"SKERRY_REQUIRE_CONFIG", "true"}};
  EXPECT_TRUE(read_options({}).options->require_config);
  EXPECT_FALSE(read_options({"--etcd", "none"}).options.value().require_config);
  EXPECT_FALSE(read_options({}, {{"SKERRY_REQUIRE_CONFIG", "false"}}).options->require_config);
  EXPECT_TRUE(read_options({"--require-config"}).options->require_config);
  EXPECT_TRUE(read_options({}, on).options->require_config);
  EXPECT_FALSE(read_options({"--require-config=false"}, on).options->require_config);
  EXPECT_EQ(refusal_of({}, {{"SKERRY_REQUIRE_CONFIG", "sure"}}), "--require-config: expected true or false");
  EXPECT_EQ(refusal_of({"--etcd", "none"}, on), "--require-config: needs a registry; set --etcd");
}

TEST(ServiceOptions, shed_load_unless_told_otherwise) {
  const Variables on{{"SKERRY_SHED_LOAD", "250ms"}};
  EXPECT_EQ(read_options({}).options->shed_load, std::chrono::milliseconds(100));
  EXPECT_EQ(read_options({}, on).options->shed_load, std::chrono::milliseconds(250));
  EXPECT_FALSE(read_options({"--shed-load", "none"}, on).options->shed_load);
  for (const char* wrong : {"true", "0ms", "2m"}) {
    EXPECT_EQ(refusal_of({"--shed-load", wrong}), "--shed-load: expected a duration from 1ms to 1m, or none");
  }
}

TEST(ServiceOptions, are_loopback_and_free_ports_by_default) {
  const ReadOptions read = read_options({});
  ASSERT_TRUE(read.options);
  EXPECT_EQ(read.options->listen.to_string(), "127.0.0.1:0");
  EXPECT_EQ(read.options->admin.to_string(), "127.0.0.1:0");
  EXPECT_EQ(read.options->etcd, "http://127.0.0.1:2379");
  EXPECT_EQ(read.options->kafka, "127.0.0.1:9092");
  EXPECT_EQ(read.options->otlp, "http://127.0.0.1:4317");
  EXPECT_EQ(read.options->data, std::filesystem::path(".skerry/order"));
  EXPECT_EQ(read.options->workers, 0U);
  EXPECT_FALSE(read.options->file_config);
}

TEST(ServiceOptions, command_line_overrides_environment) {
  const Variables variables{{"SKERRY_LISTEN", "127.0.0.1:1"}, {"SKERRY_ETCD", "http://registry:2379"}};
  const ReadOptions read = read_options({"--listen", "127.0.0.1:2"}, variables);
  ASSERT_TRUE(read.options);
  EXPECT_EQ(read.options->listen.port, 2);
  EXPECT_EQ(read.options->etcd, "http://registry:2379");
}

TEST(ServiceOptions, none_disables_registry_broker_and_export) {
  const ReadOptions read = read_options({"--etcd", "none", "--kafka", "none", "--otlp", "none"});
  ASSERT_TRUE(read.options);
  EXPECT_TRUE(read.options->etcd.empty());
  EXPECT_TRUE(read.options->kafka.empty());
  EXPECT_TRUE(read.options->otlp.empty());
}

TEST(ServiceOptions, generates_instance_id_by_default) {
  const std::string one = read_options({}).options->instance;
  const std::string other = read_options({}).options->instance;
  EXPECT_TRUE(one.starts_with("order-"));
  EXPECT_NE(one, other);
  EXPECT_EQ(read_options({"--instance", "order-1"}).options->instance, "order-1");
}

TEST(ServiceOptions, include_config_file_layer) {
  EXPECT_EQ(read_options({}, {{"SKERRY_SERVICE_CONFIG", R"({"max_items": 5})"}}).options->file_config,
            R"({"max_items": 5})");
}

TEST(ServiceOptions, include_tls_files) {
  const ReadOptions read = read_options({"--tls-cert", "a.crt", "--tls-key", "a.key"}, {{"SKERRY_TLS_CA", "ca.crt"}});
  ASSERT_TRUE(read.options);
  EXPECT_EQ(read.options->tls.cert, "a.crt");
  EXPECT_EQ(read.options->tls.key, "a.key");
  EXPECT_EQ(read.options->tls.ca, "ca.crt");
}

TEST(ServiceOptions, error_names_invalid_option) {
  EXPECT_NE(refusal_of({"--listen", "nowhere"}).find("--listen"), std::string::npos);
  EXPECT_NE(refusal_of({"--admin", "127.0.0.1:99999"}).find("--admin"), std::string::npos);
  EXPECT_NE(refusal_of({"--workers", "many"}).find("--workers"), std::string::npos);
  EXPECT_NE(refusal_of({"--workers", "5000"}).find("1024"), std::string::npos);
  EXPECT_EQ(refusal_of({"--log-level", "loud"}), "--log-level: expected debug, info, warning or error");
  EXPECT_NE(refusal_of({"--lisen", "127.0.0.1:0"}).find("--lisen"), std::string::npos);
  EXPECT_NE(refusal_of({}, {{"SKERRY_WORKERS", "-1"}}).find("--workers"), std::string::npos);
}

TEST(ServiceOptions, wildcard_address_requires_advertised_address) {
  EXPECT_NE(refusal_of({"--listen", "0.0.0.0:8080"}).find("--advertise"), std::string::npos);
  const ReadOptions read = read_options({"--listen", "0.0.0.0:8080", "--advertise", "host.example:8080"});
  ASSERT_TRUE(read.options);
  EXPECT_EQ(read.options->advertise->to_string(), "host.example:8080");
}

TEST(ServiceOptions, help_names_every_option_with_its_variable) {
  const ReadOptions read = read_options({"--help"});
  ASSERT_TRUE(read.answer);
  EXPECT_EQ(read.answer->exit_code, 0);
  for (const char* word : {"--listen", "SKERRY_LISTEN", "--etcd", "OTEL_EXPORTER_OTLP_ENDPOINT", "--data"}) {
    EXPECT_NE(read.answer->text.find(word), std::string::npos) << word;
  }
  EXPECT_TRUE(read_options({"--version"}).answer);
}

TEST(ServiceOptions, the_drain_delay_needs_a_unit) {
  EXPECT_EQ(read_options({"--drain-delay", "2.5s"}).options.value().drain_delay, std::chrono::milliseconds(2500));
  EXPECT_EQ(read_options({"--drain-delay", "1m"}).options.value().drain_delay, std::chrono::minutes(1));
  EXPECT_EQ(read_options({"--drain-delay", "0"}).options.value().drain_delay, std::chrono::seconds(0));
  for (const char* text : {"5", "s", "-1s", "61m", "nans", "infs", "5 s"}) {
    EXPECT_TRUE(refusal_of({}, {{"SKERRY_DRAIN_DELAY", text}}).starts_with("--drain-delay")) << text;
  }
}

TEST(ServiceOptions, kafka_properties_come_from_the_file_the_environment_and_flags) {
  const disk::TemporaryDirectory directory;
  const std::string file = directory.path("client.properties");
  std::ofstream(file) << "a=file\nb=file\nc=file\n";
  const ReadOptions read =
      read_options({"--kafka-config", file.c_str(), "--kafka-property", "c=flag", "--kafka-property", "d=x,y=z"},
                   {{"SKERRY_KAFKA_PROPERTIES", "b=variable\nc=variable"}});
  EXPECT_EQ(read.options.value().kafka_properties,
            (Variables{{"a", "file"}, {"b", "variable"}, {"c", "flag"}, {"d", "x,y=z"}}));
  EXPECT_TRUE(refusal_of({"--kafka-property", "no-value"}).contains("--kafka-property"));
}

}  // namespace
}  // namespace skerry
