// SPDX-License-Identifier: Apache-2.0
//
// A server starts a request's span from its headers before the handler runs. A server that does not believe every peer
// passes a ScreenedHandler, itself and unwrapped, as its Handler, and can then change the headers first.
#pragma once

#include <functional>
#include <utility>

#include "skerry/http/message.h"

namespace skerry::http::internal {

struct ScreenedHandler {
  /// Called on all workers. Must not throw. May be null.
  std::function<void(Request&)> screen;
  Handler handler;
  /// Asked on all workers during a stop. If another server goes on serving the port, an idle HTTP/1.1 connection stays
  /// open for a moment, because closing it would fail a request that is on its way. May be null.
  std::function<bool()> has_successor = nullptr;
  /// Like `screen`, but earlier: when the request has been read, and its task has yet to wait for the worker.
  std::function<void(Request&)> on_arrival = nullptr;

  Task<Response> operator()(Request&& request) const { return handler(std::move(request)); }
};

}  // namespace skerry::http::internal
