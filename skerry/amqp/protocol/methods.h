// SPDX-License-Identifier: Apache-2.0
//
// The methods that the client sends, and the errors that the broker replies with. Does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/amqp/protocol/wire.h"
#include "skerry/amqp/topology.h"
#include "skerry/base/error.h"

namespace skerry::amqp::internal {

/// The class id in the upper half and the method id in the lower half.
enum class Method : std::uint32_t {
  kConnectionStart = 10 << 16 | 10,
  kConnectionStartOk = 10 << 16 | 11,
  kConnectionTune = 10 << 16 | 30,
  kConnectionTuneOk = 10 << 16 | 31,
  kConnectionOpen = 10 << 16 | 40,
  kConnectionOpenOk = 10 << 16 | 41,
  kConnectionClose = 10 << 16 | 50,
  kConnectionCloseOk = 10 << 16 | 51,
  kConnectionBlocked = 10 << 16 | 60,
  kConnectionUnblocked = 10 << 16 | 61,
  kChannelOpen = 20 << 16 | 10,
  kChannelClose = 20 << 16 | 40,
  kChannelCloseOk = 20 << 16 | 41,
  kExchangeDeclare = 40 << 16 | 10,
  kExchangeDelete = 40 << 16 | 20,
  kQueueDeclare = 50 << 16 | 10,
  kQueueBind = 50 << 16 | 20,
  kQueuePurge = 50 << 16 | 30,
  kQueueDelete = 50 << 16 | 40,
  kQueueUnbind = 50 << 16 | 50,
  kBasicQos = 60 << 16 | 10,
  kBasicConsume = 60 << 16 | 20,
  kBasicCancel = 60 << 16 | 30,
  kBasicCancelOk = 60 << 16 | 31,
  kBasicPublish = 60 << 16 | 40,
  kBasicReturn = 60 << 16 | 50,
  kBasicDeliver = 60 << 16 | 60,
  kBasicGet = 60 << 16 | 70,
  kBasicGetOk = 60 << 16 | 71,
  kBasicAck = 60 << 16 | 80,
  kBasicReject = 60 << 16 | 90,
  kBasicNack = 60 << 16 | 120,
  kConfirmSelect = 85 << 16 | 10,
};

/// The payload of a method frame.
struct Request {
  std::string payload;
  /// False if a name was too long.
  bool valid = true;
};

/// What a connection negotiates.
struct Tuning {
  std::uint16_t max_channel = 2047;
  std::uint32_t max_frame_bytes = 128 * 1024;
  std::uint16_t heartbeat_seconds = 0;
};

Request connection_start_ok(const std::string& client_name, std::string_view mechanism, std::string_view response);
Request connection_tune_ok(const Tuning& tuning);
Request connection_open(std::string_view virtual_host);
Request connection_close();
Request connection_close_ok();
Request channel_open();
Request channel_close();
Request channel_close_ok();
Request confirm_select();
Request exchange_declare(const ExchangeSpec& spec);
Request exchange_delete(std::string_view name);
Request queue_declare(const QueueSpec& spec);
/// A passive declaration.
Request queue_inspect(std::string_view name);
Request queue_bind(const Binding& binding);
Request queue_unbind(const Binding& binding);
Request queue_purge(std::string_view name);
Request queue_delete(std::string_view name);
Request basic_qos(std::uint16_t prefetch);
/// A channel has at most one consumer.
Request basic_consume(std::string_view queue, const Table& arguments);
Request basic_cancel();
Request basic_get(std::string_view queue);
/// basic.ack or basic.reject.
Request basic_settle(Method method, std::uint64_t tag, bool requeue);

/// Converts the arguments of connection.close or channel.close.
Error close_reason(Reader& in);
/// Whether waiting or reconnecting may help.
bool is_transient(const Error& error);
/// RabbitMQ refuses a deprecated feature by closing the connection. That is transient for all but the request.
bool is_deprecated_feature(const Error& error);

}  // namespace skerry::amqp::internal
