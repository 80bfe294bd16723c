// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/gateway_events.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "platform/gateway/request_gate.h"
#include "platform/gateway/sampling_threshold.h"
#include "skerry/async/sync.h"
#include "skerry/discovery/policy_balancer.h"
#include "skerry/discovery/resolver.h"
#include "skerry/events/http_binding.h"
#include "skerry/events/internal/event_publisher.h"

namespace skerry::platform {
namespace {

/// An event carries a trace state of its own, which no proxy has checked.
void drop_sampling_threshold(events::Envelope& event) {
  const auto state = event.attributes.find("tracestate");
  if (state == event.attributes.end()) return;
  state->second = gateway::without_sampling_threshold(state->second);
  if (state->second.empty()) event.attributes.erase(state);
}

class GatewayPublisher {
 public:
  explicit GatewayPublisher(Live<skerry::kafka::ConnectionOptions> connection) : connection_(std::move(connection)) {}

  Task<http::Response> publish(http::Request request, gateway::PublishTarget target) {
    events::internal::IngressOptions options{.topic = std::move(target.topic),
                                             .type = std::move(target.type),
                                             .source = std::move(target.source),
                                             .max_body_bytes = target.max_body_bytes,
                                             .from_headers = std::move(target.from_headers)};
    const std::shared_ptr<events::internal::EventPublisher> publisher = co_await open();
    if (!events::is_http_event(request.headers))
      co_return co_await publisher->accept(std::move(request), std::move(options));
    std::string body = co_await request.body.read_all(options.max_body_bytes);
    std::vector<events::Envelope> batch = co_await events::decode_http(request.headers, std::move(body));
    for (events::Envelope& event : batch) drop_sampling_threshold(event);
    co_await publisher->publish(std::move(options.topic), std::move(batch));
    co_return http::Response(202);
  }

 private:
  Task<std::shared_ptr<events::internal::EventPublisher>> open() {
    const Mutex::Guard guard = co_await opening_.lock();
    if (publisher_ != nullptr) co_return publisher_;
    const auto connection = connection_.get();
    if (connection->brokers.empty()) co_return Error::unavailable("the event broker is still starting");
    publisher_ = co_await events::internal::EventPublisher::create(*connection);
    co_return publisher_;
  }

  const Live<skerry::kafka::ConnectionOptions> connection_;
  Mutex opening_;
  std::shared_ptr<events::internal::EventPublisher> publisher_;
};

Task<std::shared_ptr<const void>> enter_gate(std::shared_ptr<gateway::RequestGate> gate) {
  if (gate == nullptr) co_return std::shared_ptr<const void>();
  co_return co_await gate->enter();
}

}  // namespace

gateway::EventSink make_event_sink(Live<skerry::kafka::ConnectionOptions> connection) {
  const auto publisher = std::make_shared<GatewayPublisher>(std::move(connection));
  return {.publish = [publisher](http::Request request, gateway::PublishTarget target) {
    return publisher->publish(std::move(request), std::move(target));
  }};
}

events::internal::TriggerOptions gateway_triggers(const gateway::Sections& settings,
                                                  std::shared_ptr<discovery::Directory> directory) {
  events::internal::TriggerOptions options;
  options.client.resolver = std::make_shared<discovery::RegistryResolver>(std::move(directory));
  options.client.balancer = std::make_shared<discovery::PolicyBalancer>("");
  options.wake = [gates = settings.get<gateway::SupervisedServices>().gates](const std::string& service) {
    return enter_gate(gates.contains(service) ? gates.at(service) : nullptr);
  };
  return options;
}

}  // namespace skerry::platform
