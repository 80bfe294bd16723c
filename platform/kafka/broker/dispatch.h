// SPDX-License-Identifier: Apache-2.0
//
// Turns a request frame into a response frame. A connection responds in request order, and also processes each request
// in order until the request only has to wait: for durability, for records or for group members. `begin_request` does
// the ordered part and returns the rest as a task.
//
//   Begun begun = co_await begin_request(broker, caller, std::move(incoming));
//   std::string frame = begun.rest ? co_await std::move(*begun.rest) : std::move(begun.response);
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "platform/kafka/broker/broker.h"
#include "platform/kafka/protocol/header.h"
#include "skerry/async/task.h"

namespace skerry::platform::kafka {

/// A request frame and its parsed header, which points into the frame.
struct Incoming {
  std::string frame;
  protocol::RequestHead head;

  /// Returns INVALID_ARGUMENT if the header is malformed.
  static Result<std::unique_ptr<Incoming>> read(std::string frame);
  Incoming() = default;
  Incoming(const Incoming&) = delete;
  Incoming& operator=(const Incoming&) = delete;
};

struct Begun {
  /// The response frame, if already complete. Empty if the request has no response.
  std::string response;
  /// Otherwise, a task that produces the response later.
  std::optional<Task<std::string>> rest;
};

/// Fails if the connection should be closed: a malformed request (INVALID_ARGUMENT) or an unsupported key or version
/// (UNIMPLEMENTED). `rest` fails likewise for a rejected acks=0 Produce, which has no other way to report an error. The
/// broker must outlive both tasks.
Task<Begun> begin_request(Broker& broker, Caller caller, std::unique_ptr<Incoming> incoming);

}  // namespace skerry::platform::kafka
