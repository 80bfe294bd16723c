// SPDX-License-Identifier: Apache-2.0
//
// Finds in one trace where a failed or slow piece of work got its trouble. A failure is followed through the failed
// calls to the innermost one. Slowness is followed into whatever took most of the time, and so is a timeout, because
// the call that a deadline happens to end need not be the one that used up the time. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/analysis/peers.h"
#include "platform/collector/traces/store/stored_span.h"
#include "platform/watch/symptom_report.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxBlameTextBytes = 400;

struct Blame {
  BlamedKind kind = BlamedKind::kService;
  /// The service that has the innermost span, and its namespace.
  std::string service = {};
  std::string space = {};
  /// Its instance. For a peer, the address that was called, if the span has it.
  std::string instance = {};
  /// The instance that sent the span, in any case.
  std::string sender = {};
  SpanPeer peer = {};
  std::string span_id = {};
  std::string operation = {};
  /// Empty if the work only waited.
  std::string error = {};
  /// The time that went there, and whether that time is the trouble.
  double seconds = 0;
  bool is_wait = false;
  /// The error says that something was unreachable or too busy, so it may stem from trouble elsewhere.
  bool is_overload = false;
  /// If not 0, the service took its time with this many quick calls.
  std::size_t calls = 0;
  /// The other services on the way from the trace's root or the last event, outermost first.
  std::vector<std::string> callers = {};
  /// The number of spans above the work's own.
  std::size_t depth = 0;

  /// The first request to another service on the way, if that took most of the time.
  struct Request {
    std::string service;
    std::string space;
    std::string operation;
    double seconds = 0;
  };
  std::optional<Request> inner = {};
};

/// Returns nullopt if the trace lacks the span. `span_id` is in bytes.
std::optional<Blame> blame_in(const StoredTrace& trace, std::string_view span_id, bool has_failed);

}  // namespace skerry::platform::collector
