// SPDX-License-Identifier: Apache-2.0
//
// Gives the current task a route and a trace id, as a server does, for tests of crash reports and the debugger.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "skerry/async/internal/request_label.h"

namespace skerry::async_test {

/// GET /orders/:id, in the trace 0af7 followed by zeros.
class TracedRequest final : internal::ContextValue {
 public:
  TracedRequest() : ContextValue(internal::ValueKind::kTrace, &trace_) { enter(); }

 private:
  struct Trace {
    void* telemetry = nullptr;
    std::array<std::uint8_t, 16> id{0x0a, 0xf7};
  };
  std::shared_ptr<const void> share() const override { return std::make_shared<Trace>(trace_); }

  Trace trace_;
  std::string route_ = "/orders/:id";
  internal::RequestLabel label_{"GET", &route_};
};

}  // namespace skerry::async_test
