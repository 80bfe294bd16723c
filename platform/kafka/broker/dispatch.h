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

/// A request's frame, and its head, which refers to it.
struct Incoming {
  std::string frame;
  protocol::RequestHead head;

  /// INVALID_ARGUMENT when the head is malformed.
  static Result<std::unique_ptr<Incoming>> read(std::string frame);
  Incoming() = default;
  Incoming(const Incoming&) = delete;
  Incoming& operator=(const Incoming&) = delete;
};

struct Begun {
  /// The frame of the response, when it is complete; empty: there is none to this request.
  std::string response;
  /// What gives the response otherwise, at any time later.
  std::optional<Task<std::string>> rest;
};

/// Fails when the connection should be closed: a malformed request (INVALID_ARGUMENT), a key or version that is not
/// answered (UNIMPLEMENTED). So does the rest: for a Produce without acknowledgement that was refused, which has no
/// other way to say so. The broker outlives both.
Task<Begun> begin_request(Broker& broker, Caller caller, std::unique_ptr<Incoming> incoming);

}  // namespace skerry::platform::kafka
