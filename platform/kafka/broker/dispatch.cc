// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/broker/dispatch.h"

#include <algorithm>
#include <array>
#include <utility>

#include "platform/kafka/broker/handlers.h"
#include "platform/kafka/protocol/errors.h"
#include "platform/kafka/protocol/messages.h"

namespace skerry::platform::kafka {
namespace {

using protocol::Api;
using protocol::ApiKey;
using protocol::ErrorCode;
using protocol::ProduceRequest;
using protocol::ProduceResponse;

template <class Request>
Result<Request> decode(const Incoming& incoming) {
  Result<Request> request = protocol::decode<Request>(incoming.head.body, incoming.head.version);
  if (request) return request;
  return fail(std::move(request).error().annotate(protocol::api_of(Request::kKey).name));
}

// ---- the three request handling modes

template <class Request>
Task<std::string> answer(Broker& broker, Caller caller, Request request, std::int32_t correlation_id) {
  const std::int16_t version = caller.version;
  auto response = co_await handle(broker, std::move(caller), std::move(request));
  co_return protocol::response_frame(response, version, correlation_id);
}

// Handles the request to completion before the next one starts.
template <class Request>
Task<Begun> in_turn(Broker& broker, Caller caller, std::unique_ptr<Incoming> incoming) {
  Request request = co_await decode<Request>(*incoming);
  Begun begun;
  begun.response = co_await answer(broker, std::move(caller), std::move(request), incoming->head.correlation_id);
  co_return begun;
}

// Handles the request concurrently with later ones, because it may depend on them.
template <class Request>
Task<Begun> aside(Broker& broker, Caller caller, std::unique_ptr<Incoming> incoming) {
  Request request = co_await decode<Request>(*incoming);
  Begun begun;
  begun.rest = answer(broker, std::move(caller), std::move(request), incoming->head.correlation_id);
  co_return begun;
}

Error refused_silently(const ProduceResponse& response) {
  for (const ProduceResponse::Topic& topic : response.topics)
    for (const ProduceResponse::Partition& partition : topic.partitions)
      if (partition.error_code != ErrorCode::kNone)
        return protocol::kafka_error(partition.error_code, "records produced to topic {} with acks=0 were rejected: {}",
                                     topic.name, partition.error_message.value_or(""));
  return Error::internal("the Produce response contains no partition error");
}

bool has_error(const ProduceResponse& response) {
  return std::ranges::any_of(response.topics, [](const ProduceResponse::Topic& topic) {
    return std::ranges::any_of(topic.partitions, [](const ProduceResponse::Partition& partition) {
      return partition.error_code != ErrorCode::kNone;
    });
  });
}

Task<std::string> answer_produce(Broker& broker, ProduceUnderWay under_way, std::int16_t acks, std::int16_t version,
                                 std::int32_t correlation_id) {
  ProduceResponse response = co_await finish(broker, std::move(under_way));
  if (acks != 0) co_return protocol::response_frame(response, version, correlation_id);
  // An acks=0 client notices the closed connection and refreshes its metadata.
  if (has_error(response)) co_await refused_silently(response);
  co_return std::string();
}

Task<Begun> produce(Broker& broker, Caller caller, std::unique_ptr<Incoming> incoming) {
  ProduceRequest request = co_await decode<ProduceRequest>(*incoming);
  const std::int32_t correlation_id = incoming->head.correlation_id;
  incoming.reset();
  const std::int16_t version = caller.version;
  const std::int16_t acks = request.acks;
  ProduceUnderWay under_way = co_await begin(broker, std::move(caller), std::move(request));
  Begun begun;
  begun.rest = answer_produce(broker, std::move(under_way), acks, version, correlation_id);
  co_return begun;
}

// ---- by key

using Route = Task<Begun> (*)(Broker&, Caller, std::unique_ptr<Incoming>);

template <class Request>
constexpr Route route_of() {
  switch (Request::kKey) {
    case ApiKey::kProduce:
      return &produce;
    case ApiKey::kFetch:
    case ApiKey::kJoinGroup:
    case ApiKey::kSyncGroup:
      if constexpr (Request::kKey != ApiKey::kProduce) return &aside<Request>;
      return nullptr;
    default:
      if constexpr (Request::kKey != ApiKey::kProduce) return &in_turn<Request>;
      return nullptr;
  }
}

// In the order of apis().
constexpr auto kRoutes = []<class... Exchange>(std::tuple<Exchange...>*) {
  return std::array{route_of<typename Exchange::Request>()...};
}(static_cast<protocol::Exchanges*>(nullptr));

// KIP-511: a request with an unknown version gets a version 0 response listing the supported versions.
std::string unknown_api_versions(std::int32_t correlation_id) {
  return protocol::response_frame(
      protocol::ApiVersionsResponse{.error_code = ErrorCode::kUnsupportedVersion, .ranges = version_ranges()}, 0,
      correlation_id);
}

// A client that heeds ApiVersions sends none of these.
const char* refusal_of_api_key(std::int16_t key) {
  constexpr std::int16_t kDescribeLogDirs = 35, kOffsetDelete = 47, kConsumerGroupHeartbeat = 68,
                         kConsumerGroupDescribe = 69;
  switch (key) {
    case kDescribeLogDirs:
      return "refused DescribeLogDirs, which the embedded broker lacks; read the metric kafka_log_size_bytes instead";
    case kOffsetDelete:
      return "refused OffsetDelete, which the embedded broker lacks; reset the offsets or delete the group instead";
    case kConsumerGroupHeartbeat:
    case kConsumerGroupDescribe:
      return "refused the consumer group protocol, which the embedded broker lacks; set group.protocol=classic";
    default:
      return "refused a request that the embedded broker lacks; use Apache Kafka if the client needs it";
  }
}

}  // namespace

Result<std::unique_ptr<Incoming>> Incoming::read(std::string frame) {
  auto incoming = std::make_unique<Incoming>();
  incoming->frame = std::move(frame);
  Result<protocol::RequestHead> head = protocol::read_request_head(incoming->frame);
  if (!head) return fail(std::move(head));
  incoming->head = *std::move(head);
  return incoming;
}

Task<Begun> begin_request(Broker& broker, Caller caller, std::unique_ptr<Incoming> incoming) {
  const protocol::RequestHead& head = incoming->head;
  const Api* api = protocol::find_api(head.key);
  if (api == nullptr) {
    Error error = Error::unimplemented("unsupported API key {}", head.key);
    broker.metrics.report_refusal(refusal_of_api_key(head.key), caller, error.message());
    co_return error;
  }
  if (!api->serves(head.version)) {
    if (api->key == ApiKey::kApiVersions) co_return Begun{.response = unknown_api_versions(head.correlation_id)};
    Error error = Error::unimplemented("{} supports versions {} to {}, but the request has version {}", api->name,
                                       api->first_version, api->last_version, head.version);
    broker.metrics.report_refusal(
        "refused a request's version; let the client negotiate versions, or change its Kafka version", caller,
        error.message());
    co_return error;
  }
  const auto index = static_cast<std::size_t>(api - protocol::apis().data());
  co_return co_await kRoutes[index](broker, std::move(caller), std::move(incoming));
}

}  // namespace skerry::platform::kafka
