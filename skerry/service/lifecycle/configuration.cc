// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/configuration.h"

#include "skerry/telemetry/log.h"

namespace skerry::internal {
namespace {

// The service configs of gRPC clients included.
constexpr std::size_t kMaxFollowedDocuments = 4096;

std::vector<std::string> gray_release_tags(const discovery::Instance& instance) {
  std::vector<std::string> tags = instance.tags;
  if (!instance.zone.empty()) tags.push_back("zone=" + instance.zone);
  if (!instance.version.empty()) tags.push_back("version=" + instance.version);
  return tags;
}

}  // namespace

ServiceConfiguration::ServiceConfiguration(const ServiceOptions& options, config::internal::CentreChoice choice,
                                           std::shared_ptr<etcd::Client> registry, const discovery::Instance& instance,
                                           std::function<config::RequestCounts()> count_requests, TaskQueue& watches)
    : options_(options),
      choice_(std::move(choice)),
      bus_(choice_, {options.instance, options.amqp, options.kafka, options.kafka_properties}),
      subscriber_(std::move(registry), {.instance = instance.id,
                                        .service = instance.service,
                                        .tags = gray_release_tags(instance),
                                        .count_requests = std::move(count_requests)}),
      watches_(watches) {
  watches_.push(
      {"configuration status", [this] { return choice_.centre ? choice_.centre->run() : subscriber_.run(); }});
}

Result<> ServiceConfiguration::listen_to_bus() {
  if (choice_.bus.empty()) return {};
  watches_.push({"Spring Cloud Bus", [this] { return bus_.run(); }});
  return bus_.check();
}

Result<> ServiceConfiguration::follow(config::SubscriptionOptions options, std::chrono::milliseconds wait) {
  const std::lock_guard lock(mutex_);
  if (followed_.size() == kMaxFollowedDocuments) {
    return fail(Error::resource_exhausted("more than {} configurations; call config() once and keep the result",
                                          kMaxFollowedDocuments));
  }
  std::string key = options.key.path();
  const bool is_optional = options.is_optional;
  options.copy_file = options_.cache_directory / "config-cache";
  options.copy_source = options_.etcd;
  options.copies_absence = options_.require_config;
  options.registry_timeout = wait;
  auto document = choice_.centre ? config::internal::follow_in_centre(choice_, std::move(options))
                                 : config::internal::follow_in_etcd(subscriber_, choice_.reader, options);
  followed_.push_back({std::move(document), std::move(key), wait, is_optional});
  watches_.push({"configuration", [added = followed_.back().subscription.get()] { return added->run(); }});
  return {};
}

ServiceConfiguration::Followed* ServiceConfiguration::next_unloaded() {
  const std::lock_guard lock(mutex_);
  return awaited_ < followed_.size() ? &followed_[awaited_++] : nullptr;
}

Task<> ServiceConfiguration::load() {
  using Start = config::Subscription::Start;
  const std::string_view source = choice_.centre ? choice_.centre->title() : std::string_view(options_.etcd);
  while (const Followed* next = next_unloaded()) {
    const Start start = co_await next->subscription->started();
    if (start == Start::kAccepted) continue;
    if (options_.require_config || (start == Start::kUnusable && !next->is_optional)) {
      log::warning("waiting for a usable configuration; the service starts once the registry supplies one",
                   {{"key", next->key}, {"registry", source}});
      co_await next->subscription->accepted();
    } else if (next->wait >= kConfigWait) {
      log::warning("no usable configuration from the registry; starting without it, which --require-config prevents",
                   {{"key", next->key}, {"registry", source}});
    }
  }
}

}  // namespace skerry::internal
