// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/endpoints_file.h"

#include <gtest/gtest.h>

#include <fstream>

namespace skerry::platform {
namespace {

TEST(EndpointsFile, writes_one_key_per_component_and_is_removed) {
  const std::filesystem::path folder = std::filesystem::path(::testing::TempDir()) / "endpoints_file_test";
  std::filesystem::create_directories(folder);
  Endpoints endpoints;
  endpoints.gateway = "http://127.0.0.1:8080";
  endpoints.kafka = "127.0.0.1:9092";
  endpoints.otlp_grpc = "127.0.0.1:4317";
  ASSERT_TRUE(write_endpoints(folder, endpoints));
  const Result<Endpoints> read = read_endpoints(folder);
  ASSERT_TRUE(read) << read.error().to_string();
  EXPECT_EQ(read->gateway, endpoints.gateway);
  EXPECT_EQ(read->otlp_grpc, endpoints.otlp_grpc);
  EXPECT_EQ(read->kafka, endpoints.kafka);
  remove_endpoints(folder);
  EXPECT_FALSE(std::filesystem::exists(folder / kEndpointsFile));
  remove_endpoints(folder);
}

TEST(EndpointsFile, error_names_unreadable_file) {
  const std::filesystem::path folder = std::filesystem::path(::testing::TempDir()) / "endpoints_file_test_damaged";
  std::filesystem::create_directories(folder);
  std::filesystem::remove(folder / kEndpointsFile);
  EXPECT_EQ(read_endpoints(folder).error().code(), Code::kNotFound);
  std::ofstream(folder / kEndpointsFile) << R"({"kafka": 9092})";
  const Result<Endpoints> damaged = read_endpoints(folder);
  ASSERT_FALSE(damaged);
  EXPECT_EQ(damaged.error().code(), Code::kInvalidArgument);
  EXPECT_NE(damaged.error().message().find("endpoints.json: kafka"), std::string::npos) << damaged.error().message();
}

TEST(EndpointsFile, error_names_missing_directory) {
  const Result<> written = write_endpoints("/no/such/directory", {});
  ASSERT_FALSE(written);
  EXPECT_NE(written.error().message().find("/no/such/directory"), std::string::npos);
}

}  // namespace
}  // namespace skerry::platform
