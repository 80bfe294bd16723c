// SPDX-License-Identifier: Apache-2.0
//
// The answer of the collector's /api/analysis/symptoms, which the dashboard turns into problems: the operations that
// fail or are slow now, and where their traces place the cause. Times are Unix milliseconds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::platform {

enum class WorkKind : std::uint8_t {
  kRequest,
  kEvent,
  kBackground,  ///< A root span of the service's own, such as a job's.
  kCall,        ///< All calls of the service to one peer, whose name takes the place of the operation's.
};
BOOST_DESCRIBE_ENUM(WorkKind, kRequest, kEvent, kBackground, kCall)

enum class BlamedKind : std::uint8_t {
  kService,   ///< The service's own code.
  kDatabase,  ///< A database that the service called.
  kPeer,      ///< Whatever the service called, and that sent no span.
  kBroker,    ///< The broker to which the service published.
};
BOOST_DESCRIBE_ENUM(BlamedKind, kService, kDatabase, kPeer, kBroker)

/// What the traces of one symptom agree on. The collector's Blame explains the fields up to `depth`.
struct SymptomCause {
  BlamedKind kind = BlamedKind::kService;
  std::string service = {};
  /// Set if all traces have the same.
  std::string instance = {};
  std::string peer = {};
  std::string address = {};
  std::string database_system = {};
  std::string sender = {};
  /// The service's namespace, if another has a service of the same name.
  std::string space = {};
  std::string operation = {};
  std::string error = {};
  double seconds = 0;
  bool is_wait = false;
  bool is_overload = false;
  std::size_t calls = 0;
  std::vector<std::string> callers = {};
  std::size_t depth = 0;
  /// The number of traces, and the latest that has this operation and error.
  std::size_t traces = 0;
  std::string trace_id = {};
  std::string span_id = {};
  std::int64_t since = 0;
  /// Whether it is too frequent and has gone on for too long to be a passing mishap.
  bool lasts = false;
};
BOOST_DESCRIBE_STRUCT(SymptomCause, (),
                      (kind, service, instance, peer, address, database_system, sender, space, operation, error,
                       seconds, is_wait, is_overload, calls, callers, depth, traces, trace_id, span_id, since, lasts))

struct Symptom {
  std::string service;
  std::string operation = {};
  WorkKind kind = WorkKind::kRequest;
  /// The spans of the window, and those of them that failed or were slow.
  std::size_t all = 0;
  std::size_t bad = 0;
  /// As in SymptomCause.
  std::string space = {};
  std::int64_t since = 0;
  bool lasts = false;
  /// Its last span was a bad one, but none has come for a minute.
  bool is_stale = false;
  /// Set if it is slow instead of failing: the median of its slow spans, and that of its past.
  std::optional<double> seconds = {};
  std::optional<double> usual_seconds = {};
  /// The number of traces that were read.
  std::size_t traces = 0;
  /// The most frequent first. Empty if no trace could be read.
  std::vector<SymptomCause> causes = {};
};
BOOST_DESCRIBE_STRUCT(Symptom, (),
                      (service, operation, kind, all, bad, space, since, lasts, is_stale, seconds, usual_seconds,
                       traces, causes))

/// A service that has handled none of the messages that were sent to a destination since a time.
struct SilentConsumer {
  std::string service;
  std::string destination = {};
  std::size_t waiting = 0;
  std::int64_t since = 0;
};
BOOST_DESCRIBE_STRUCT(SilentConsumer, (), (service, destination, waiting, since))

struct SymptomReport {
  std::vector<Symptom> symptoms = {};
  std::vector<SilentConsumer> silent = {};
  /// The services that have handled a request or an event within the last minute, each with one of its instances.
  std::map<std::string, std::string> working = {};
  /// Why symptoms may be missing.
  std::string gap = {};
  /// How far apart the samples of a service's metrics lie.
  std::int64_t scrape_interval_ms = 0;
};
BOOST_DESCRIBE_STRUCT(SymptomReport, (), (symptoms, silent, working, gap, scrape_interval_ms))

}  // namespace skerry::platform
