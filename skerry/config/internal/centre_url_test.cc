// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/internal/centre_url.h"

#include <gtest/gtest.h>

#include "skerry/config/internal/spring_bus.h"

namespace skerry::config::internal {
namespace {

Result<CentreChoice> chosen(std::string_view url, std::map<std::string, std::string> variables = {}) {
  return choose_centre(url, "order", [variables = std::move(variables)](const std::string& name) {
    return variables.contains(name) ? std::optional(variables.at(name)) : std::nullopt;
  });
}

std::string layer_names(const Result<CentreChoice>& choice, bool has_fields = true) {
  std::string names;
  for (const ConfigKey& key :
       choice->centre->layers_of({.group = "shop", .data_id = "order"}, has_fields, choice->reader))
    names += key.data_id + ' ';
  return names;
}

TEST(CentreUrl, orders_shared_documents_and_profiles) {
  EXPECT_EQ(layer_names(chosen("file:a?shared=all.yml&profiles=p,%20q")),
            "all.yml order all-p.yml order-p all-q.yml order-q ");
  EXPECT_EQ(layer_names(chosen("file:a?shared=all&profiles=p"), false), "order order-p ");
  EXPECT_EQ(layer_names(chosen("consul://127.0.0.1?layout=yaml&shared=all&profiles=p")), "all all,p order order,p ");
}

TEST(CentreUrl, takes_springs_variable_only_for_springs_documents) {
  EXPECT_EQ(layer_names(chosen("file:a?profiles=p", {{"SKERRY_PROFILES", "q"}})), "order order-q ");
  EXPECT_EQ(layer_names(chosen("file:a", {{"SPRING_PROFILES_ACTIVE", "q"}})), "order ");
  EXPECT_EQ(layer_names(chosen("file:a?syntax=spring", {{"SPRING_PROFILES_ACTIVE", "q"}})), "order order-q ");
}

TEST(CentreUrl, ties_a_copy_to_the_documents_and_not_to_the_timing) {
  const std::string identity = chosen("spring://127.0.0.1")->identity;
  EXPECT_EQ(chosen("spring://127.0.0.1?poll_interval=5s")->identity, identity);
  EXPECT_NE(chosen("spring://127.0.0.1?label=next")->identity, identity);
  EXPECT_NE(chosen("spring://127.0.0.1?profiles=prod")->identity, identity);
}

TEST(CentreUrl, explains_a_mistake) {
  const std::map<std::string, std::string> mistakes{{"http://127.0.0.1:8888", "spring://HOST"},
                                                    {"settings.yaml", "file:FOLDER"},
                                                    {"file:a?profile=p", "poll_interval, shared, profiles"},
                                                    {"file:", "file:FOLDER"},
                                                    {"spring://me:hunter2@127.0.0.1", "cannot hold credentials"},
                                                    {"spring://127.0.0.1?bus=rabbit", "kafka or amqp"},
                                                    {"spring://", "HOST:PORT"},
                                                    {"file:a?bus=kafka", "unknown parameter bus"},
                                                    {"file:a?poll_interval=5", "such as 5s"},
                                                    {"file:a?profiles=a/b", "profiles: expected"},
                                                    {"consul://127.0.0.1?layout=xml", "layout: expected"},
                                                    {"etcd://127.0.0.1", "--etcd"},
                                                    {"etcd://?syntax=spring", "# skerry: spring"}};
  for (const auto& [url, advice] : mistakes) {
    const Result<CentreChoice> choice = chosen(url);
    ASSERT_FALSE(choice) << url;
    EXPECT_TRUE(choice.error().message().contains(advice)) << choice.error().message();
  }
}

TEST(SpringBus, answers_only_a_refresh_that_is_meant_for_the_instance) {
  const CentreChoice choice = *chosen("spring://127.0.0.1?bus=kafka&profiles=prod,eu");
  SpringBus bus(choice, {"order-1", "", "127.0.0.1:1", {}});
  const auto refreshes = [&](std::string_view destination) {
    return bus
        .handle(fmt::format(R"({{"type":"RefreshRemoteApplicationEvent","destinationService":"{}"}})", destination))
        .has_value();
  };
  for (const char* own : {"**", "*:**", "order:**", "ord*:**", "*:eu:**", "order:prod:order-1"})
    EXPECT_TRUE(refreshes(own)) << own;
  for (const char* other : {"orders:**", "ord:**", "order:dev:**", "order:prod:order-12"})
    EXPECT_FALSE(refreshes(other)) << other;
  EXPECT_FALSE(bus.handle(R"({"type":"AckRemoteApplicationEvent","destinationService":"**"})"));
  EXPECT_FALSE(bus.handle("not JSON"));
}

TEST(SpringBus, says_what_to_link_for_kafka) {
  const CentreChoice choice = *chosen("spring://127.0.0.1?bus=kafka");
  EXPECT_TRUE(SpringBus(choice, {"a", "", "127.0.0.1:1", {}}).check().error().message().contains("config_kafka_bus"));
  EXPECT_TRUE(SpringBus(choice, {}).check().error().message().ends_with("set --kafka"));
}

}  // namespace

}  // namespace skerry::config::internal
