// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/http_events.h"

#include <memory>
#include <optional>
#include <utility>

#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/events/bus/pruning.h"
#include "skerry/events/bus/transport.h"
#include "skerry/events/http/delivery_status.h"
#include "skerry/events/http/event_receiver.h"
#include "skerry/events/internal/event_publisher.h"
#include "skerry/events/telemetry/span.h"
#include "skerry/http/client.h"
#include "skerry/http/uri.h"
#include "skerry/kafka/producer.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

class HttpTransport final : public Transport {
 public:
  HttpTransport(std::string sink, kafka::ConnectionOptions kafka) : sink_(std::move(sink)), kafka_(std::move(kafka)) {}

  Task<> run(Subscriptions subscriptions, BusOptions options, Outbox* outbox) override {
    if (options.database != nullptr) {
      GroupStore store(*options.database, "");
      co_await store.create_tables();
    }
    receiver_.emplace(std::move(subscriptions), options.database);
    running_.set();
    if (outbox == nullptr) co_return;
    co_await with_scope([&](Scope& scope) -> Task<> {
      if (!sink_.empty() || !kafka_.brokers.empty()) {
        scope.go([&] { return outbox->relay([this](kafka::Record record) { return post(std::move(record)); }); });
      }
      co_await keep_pruned(&options);
    });
  }

  Task<> send(OutgoingEvent event) override {
    telemetry::Span span = telemetry::Span::start(publish_span_name(event), publish_span_options());
    event.event.trace = span.context();
    describe_publish(span, event);
    Result<> sent = co_await post(to_record(std::move(event))).result();
    if (!sent) span.fail(sent.error());
    co_await std::move(sent);
  }

  Task<http::Response> receive(http::Request request) {
    // The service listens before its background tasks start.
    co_await running_.wait();
    std::string topic = request.param("topic");
    co_return co_await receiver_->receive(std::move(request), std::move(topic));
  }

 private:
  Task<std::shared_ptr<kafka::Producer>> producer() {
    const Mutex::Guard guard = co_await opening_.lock();
    kafka::ProducerOptions options{.connection = kafka_, .delivery_timeout = kPublishTimeout};
    if (producer_ == nullptr) producer_ = co_await kafka::Producer::create(std::move(options));
    co_return producer_;
  }

  Task<> post(kafka::Record record) {
    if (sink_.empty() && !kafka_.brokers.empty()) {
      const std::shared_ptr<kafka::Producer> opened = co_await producer();
      (void)co_await opened->send(std::move(record));
      co_return;
    }
    if (sink_.empty())
      co_await Error::failed_precondition("cannot publish to {} without K_SINK or --kafka", record.topic);
    Envelope event = co_await record_envelope(record);
    event.attributes.emplace(kTopicAttribute, record.topic);
    // The outbox relay runs outside the publisher's trace.
    std::optional<telemetry::Span> span;
    if (const auto parent = telemetry::parse_traceparent(event.get("traceparent"))) {
      span.emplace(telemetry::current(), "send " + record.topic, telemetry::SpanOptions{.parent = *parent});
    }
    http::Request request = co_await http::request_to("POST", sink_);
    request.body = encode_http(std::move(event), ContentMode::kBinary, request.headers);
    Result<http::Response> response = co_await with_timeout(kPublishTimeout, client_.send(std::move(request))).result();
    if (response) response = co_await expect_accepted(*std::move(response)).result();
    if (response) co_return;
    const bool is_refused = response.error().code() == Code::kFailedPrecondition;
    co_await Error::make(is_refused ? Code::kFailedPrecondition : Code::kUnavailable, "cannot publish to K_SINK: {}",
                         response.error().message())
        .as_server_fault();
  }

  const std::string sink_;
  const kafka::ConnectionOptions kafka_;
  Mutex opening_;
  std::shared_ptr<kafka::Producer> producer_;
  http::Client client_{{.redirects = {.max = 0}}};
  std::optional<EventReceiver> receiver_;  // constant once running_ is set
  Event running_;
};

}  // namespace

Result<> use_http_events(ServiceBus& bus, http::Routes& routes, const std::string& sink,
                         kafka::ConnectionOptions kafka) {
  if (!sink.empty() && !http::Uri::parse(sink)) return fail(Error::invalid_argument("K_SINK: expected an HTTP URL"));
  const auto transport = std::make_shared<HttpTransport>(sink, std::move(kafka));
  bus.use_transport(transport);
  return routes.add("POST", std::string(kEventPathPrefix) + "{topic}",
                    [transport](http::Request request) { return transport->receive(std::move(request)); });
}

}  // namespace skerry::events::internal
