// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/service_config.h"

#include <gtest/gtest.h>

namespace skerry::grpc {
namespace {

using namespace std::chrono_literals;

constexpr Method kGet{.path = "/shop.Users/Get"};
constexpr Method kList{.path = "/shop.Users/List"};
constexpr Method kPay{.path = "/shop.Payments/Pay"};

TEST(GrpcServiceConfig, only_the_most_specific_entry_applies) {
  const Result<ServiceConfig> config = ServiceConfig::parse(R"({"methodConfig": [
      {"name": [{}], "timeout": "3s", "waitForReady": true},
      {"name": [{"service": "shop.Users"}], "timeout": "2.5s"},
      {"name": [{"service": "shop.Users", "method": "Get"}],
       "maxRequestMessageBytes": 10, "maxResponseMessageBytes": 20}
    ], "loadBalancingConfig": [{"round_robin": {}}]})");
  ASSERT_TRUE(config) << config.error().to_string();
  EXPECT_EQ(config->find(kPay)->timeout, 3s);
  EXPECT_EQ(config->find(kPay)->wait_for_ready, true);
  EXPECT_EQ(config->find(kList)->timeout, 2500ms);
  EXPECT_EQ(config->find(kList)->wait_for_ready, std::nullopt);
  EXPECT_EQ(config->find(kGet)->timeout, std::nullopt);
  EXPECT_EQ(config->find(kGet)->request_message_bytes_max, 10U);
  EXPECT_EQ(config->find(kGet)->response_message_bytes_max, 20U);
  EXPECT_EQ(ServiceConfig().find(kGet), nullptr);
  EXPECT_EQ(config->throttle(), nullptr);
}

TEST(GrpcServiceConfig, policy_has_the_codes_by_name_or_number_and_five_attempts_at_most) {
  const Result<ServiceConfig> config = ServiceConfig::parse(R"({"methodConfig": [{"name": [{}], "retryPolicy": {
      "maxAttempts": 9, "initialBackoff": "0.1s", "maxBackoff": "1s", "backoffMultiplier": 3,
      "retryableStatusCodes": ["UNAVAILABLE", 10]}}], "retryThrottling": {"maxTokens": 10, "tokenRatio": 0.5}})");
  ASSERT_TRUE(config) << config.error().to_string();
  const CallRetryPolicy& retry = *config->find(kGet)->retry;
  EXPECT_EQ(retry.attempts, kCallAttemptsMax);
  EXPECT_EQ(retry.backoff.first, 100ms);
  EXPECT_EQ(retry.backoff.factor, 3);
  EXPECT_TRUE(retry.has(Code::kUnavailable));
  EXPECT_TRUE(retry.has(Code::kAborted));
  EXPECT_FALSE(retry.has(Code::kInternal));
  EXPECT_NE(config->throttle(), nullptr);
}

TEST(GrpcServiceConfig, rejects_an_invalid_document_and_names_the_problem) {
  const std::vector<std::pair<std::string, std::string>> wrong = {
      {"{", "service config"},
      {R"({"methodConfig": [{"name": [{"method": "Get"}]}]})", "no service"},
      {R"({"methodConfig": [{"name": [{}]}, {"name": [{}]}]})", "duplicate methodConfig name"},
      {R"({"methodConfig": [{"name": [{}], "timeout": "-1s"}]})", "timeout"},
      {R"({"methodConfig": [{"name": [{}], "retryPolicy": {"maxAttempts": 1}}]})", "maxAttempts"},
      {R"({"methodConfig": [{"name": [{}], "retryPolicy": {"maxAttempts": 2, "initialBackoff": "1s"}}]})",
       "maxBackoff"},
      {R"({"methodConfig": [{"name": [{}], "retryPolicy": {"maxAttempts": 2, "initialBackoff": "1s", "maxBackoff": "1s",
          "backoffMultiplier": 1}}]})",
       "retryableStatusCodes"},
      {R"({"retryThrottling": {"maxTokens": 0, "tokenRatio": 1}})", "maxTokens"},
  };
  for (const auto& [document, expected] : wrong) {
    const Result<ServiceConfig> config = ServiceConfig::parse(document);
    ASSERT_FALSE(config) << document;
    EXPECT_EQ(config.error().code(), Code::kInvalidArgument);
    EXPECT_NE(config.error().message().find(expected), std::string::npos) << config.error().message();
  }
}

constexpr CallRetryPolicy kFourTimes{.attempts = 4,
                                     .backoff = {.first = 100ms, .max = 1s, .factor = 2, .jitter = 0},
                                     .codes = 1U << static_cast<unsigned>(Code::kUnavailable)};

TEST(GrpcCallRetry, policy_converts_to_the_common_retry_policy) {
  const RetryPolicy policy = kFourTimes.to_policy();
  EXPECT_EQ(policy.attempts, 4);
  EXPECT_EQ(policy.delay_after(2), 200ms);
  EXPECT_TRUE(policy.retryable(Error::unavailable("down")));
  EXPECT_FALSE(policy.retryable(Error::internal("bug")));
}

TEST(GrpcCallRetry, backs_off_until_attempts_are_exhausted) {
  CallRetry retry(kFourTimes, nullptr);
  EXPECT_EQ(retry.next_delay(Code::kUnavailable, std::nullopt), 100ms);
  EXPECT_EQ(retry.next_delay(Code::kUnavailable, std::nullopt), 200ms);
  EXPECT_EQ(retry.next_delay(Code::kUnavailable, std::nullopt), 400ms);
  EXPECT_EQ(retry.next_delay(Code::kUnavailable, std::nullopt), std::nullopt);
  EXPECT_EQ(CallRetry(kFourTimes, nullptr).next_delay(Code::kInternal, std::nullopt), std::nullopt);
}

TEST(GrpcCallRetry, honours_server_pushback) {
  CallRetry retry(kFourTimes, nullptr);
  EXPECT_EQ(retry.next_delay(Code::kUnavailable, std::nullopt), 100ms);
  EXPECT_EQ(retry.next_delay(Code::kUnavailable, "5000"), 5s);
  EXPECT_EQ(retry.next_delay(Code::kUnavailable, std::nullopt), 100ms) << "the backoff begins anew";
  for (const auto* never : {"-1", "soon", "", "1s", "99999999999"}) {
    EXPECT_EQ(CallRetry(kFourTimes, nullptr).next_delay(Code::kUnavailable, never), std::nullopt) << never;
  }
  EXPECT_EQ(CallRetry(kFourTimes, nullptr).next_delay(Code::kInternal, "10"), std::nullopt);
}

TEST(GrpcCallRetry, throttle_ends_retries_while_many_calls_fail) {
  RetryBudget throttle(4, 1);
  CallRetry first(kFourTimes, &throttle);
  EXPECT_TRUE(first.next_delay(Code::kUnavailable, std::nullopt));
  EXPECT_FALSE(first.next_delay(Code::kUnavailable, std::nullopt)) << "half of the tokens are gone";
  for (int i = 0; i < 2; ++i) first.succeeded();
  EXPECT_TRUE(CallRetry(kFourTimes, &throttle).next_delay(Code::kUnavailable, std::nullopt));
  EXPECT_FALSE(CallRetry(kFourTimes, &throttle).next_delay(Code::kUnavailable, "-1")) << "a refusal costs a token too";
  throttle.succeeded();
  EXPECT_FALSE(CallRetry(kFourTimes, &throttle).next_delay(Code::kUnavailable, std::nullopt));
}

TEST(GrpcServiceConfig, may_begin_with_a_byte_order_mark) { EXPECT_TRUE(ServiceConfig::parse("\uFEFF{}")); }

}  // namespace
}  // namespace skerry::grpc
