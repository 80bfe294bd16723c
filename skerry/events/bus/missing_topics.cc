// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/bus/missing_topics.h"

#include <chrono>
#include <set>

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::milliseconds kTopicRetryDelay{500};
// Shutdown has to wait for the listing, which cannot be cancelled.
constexpr std::chrono::milliseconds kTopicRequestTimeout{1'000};
// Longer than Admin::ensure_topic waits for enough brokers, so that its reason is reported.
constexpr std::chrono::seconds kTopicCreationTimeout{15};

bool is_broker_away(const Error& error) {
  return error.code() == Code::kUnavailable || error.code() == Code::kDeadlineExceeded;
}

Task<> try_to_create(kafka::Admin& admin, std::vector<std::string> topics, kafka::TopicSpec spec) {
  std::set<std::string> known;
  for (auto& topic : co_await with_timeout(kTopicRequestTimeout, admin.topics())) known.insert(std::move(topic.name));
  for (const std::string& topic : topics) {
    if (!known.insert(topic).second) continue;
    spec.name = topic;
    const Result<> made = co_await with_timeout(kTopicCreationTimeout, admin.ensure_topic(spec)).result();
    if (made) continue;
    if (is_broker_away(made.error())) co_await made.error();
    log::warning("failed to create topic", {{"topic", topic}, {"error", made.error().to_string()}});
  }
}

}  // namespace

Task<> create_missing_topics(kafka::Admin& admin, std::vector<std::string> topics, kafka::TopicSpec spec) {
  spec = co_await kafka::configure_topic(spec, admin.options().connection.properties);
  Result<> created = co_await try_to_create(admin, topics, spec).result();
  while (!created && is_broker_away(created.error())) {
    co_await sleep(kTopicRetryDelay);
    created = co_await try_to_create(admin, topics, spec).result();
  }
  // Subscribing and publishing report their own errors if a topic is really missing or forbidden.
  if (!created) log::warning("cannot list the topics, so none is created", {{"error", created.error().to_string()}});
}

}  // namespace skerry::events::internal
