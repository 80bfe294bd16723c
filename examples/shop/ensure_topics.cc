// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/ensure_topics.h"

#include <chrono>
#include <memory>
#include <set>

#include "skerry/async/sleep.h"
#include "skerry/kafka/admin.h"
#include "skerry/telemetry/telemetry.h"

namespace shop {

using skerry::Code;
using skerry::Result;
using skerry::Task;

namespace {

constexpr std::chrono::milliseconds kNextTry{500};
// Per-request timeout; shutdown has to wait for the request in flight.
constexpr std::chrono::milliseconds kRequestLimit{1'000};

bool is_away(const skerry::Error& error) {
  return error.code() == Code::kUnavailable || error.code() == Code::kDeadlineExceeded;
}

Task<> ensure_missing(std::shared_ptr<skerry::kafka::Admin> admin, std::vector<std::string> topics,
                      skerry::kafka::TopicSpec spec) {
  std::set<std::string> known;
  for (auto& topic : co_await admin->topics()) known.insert(std::move(topic.name));
  for (const std::string& topic : topics) {
    if (known.contains(topic)) continue;
    spec.name = topic;
    const Result<> made = co_await admin->ensure_topic(spec).result();
    if (made) continue;
    if (is_away(made.error())) co_await made.error();
    skerry::log::warning("failed to create topic", {{"topic", topic}, {"error", made.error().to_string()}});
  }
}

}  // namespace

Task<> ensure_topics(std::string brokers, std::vector<std::string> topics, skerry::kafka::Properties properties) {
  const auto spec = co_await skerry::kafka::configure_topic({.partitions = kTopicPartitions}, properties);
  auto admin = co_await skerry::kafka::Admin::create(
      {.connection = {.brokers = brokers, .client_id = "shop", .properties = std::move(properties)},
       .timeout = kRequestLimit});
  Result<> ensured = co_await ensure_missing(admin, topics, spec).result();
  while (!ensured && is_away(ensured.error())) {
    co_await skerry::sleep(kNextTry);
    ensured = co_await ensure_missing(admin, topics, spec).result();
  }
  co_await std::move(ensured);
}

}  // namespace shop
