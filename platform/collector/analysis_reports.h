// SPDX-License-Identifier: Apache-2.0
//
// The results of the collector's analyses, as /api/analysis returns them in JSON and `skerry ctl analyze` reads them.
// Times are in milliseconds since the Unix epoch.
#pragma once

#include <boost/describe/class.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace skerry::platform::collector {

/// The traffic of an operation, or of an edge in the service graph.
struct Traffic {
  std::string service = {};
  /// For an operation.
  std::string operation = {};
  std::string kind = {};
  /// For an edge. `service` is the server.
  std::string client = {};
  std::string connection_type = {};
  double requests_per_second = 0;
  double error_ratio = 0;
  std::optional<double> p50_ms = {};
  std::optional<double> p95_ms = {};
  std::optional<double> p99_ms = {};
};
BOOST_DESCRIBE_STRUCT(Traffic, (),
                      (service, operation, kind, client, connection_type, requests_per_second, error_ratio, p50_ms,
                       p95_ms, p99_ms))

struct TrafficReport {
  std::vector<Traffic> rows = {};
};
BOOST_DESCRIBE_STRUCT(TrafficReport, (), (rows))

/// A period in which the trace waited for this span's own work.
struct PathSegment {
  std::string span_id;
  std::string service;
  std::string operation;
  /// Since the start of the root span.
  double offset_ms = 0;
  double duration_ms = 0;
};
BOOST_DESCRIBE_STRUCT(PathSegment, (), (span_id, service, operation, offset_ms, duration_ms))

/// All segments of one operation.
struct PathShare {
  std::string service;
  std::string operation;
  double duration_ms = 0;
  double share = 0;
};
BOOST_DESCRIBE_STRUCT(PathShare, (), (service, operation, duration_ms, share))

struct CriticalPath {
  std::string trace_id = {};
  double duration_ms = 0;
  /// False if some spans have no parent in the trace, or the trace was truncated.
  bool complete = true;
  /// In order of time. They cover the root span without gaps.
  std::vector<PathSegment> segments = {};
  /// Largest first.
  std::vector<PathShare> operations = {};
};
BOOST_DESCRIBE_STRUCT(CriticalPath, (), (trace_id, duration_ms, complete, segments, operations))

struct ReleaseSeen {
  std::string version;
  std::int64_t first_seen = 0;
  std::int64_t last_seen = 0;
};
BOOST_DESCRIBE_STRUCT(ReleaseSeen, (), (version, first_seen, last_seen))

struct ReleaseList {
  std::vector<ReleaseSeen> releases = {};
};
BOOST_DESCRIBE_STRUCT(ReleaseList, (), (releases))

/// One release's spans of an operation. The durations are those of the successful spans.
struct OperationSample {
  std::uint64_t spans = 0;
  std::uint64_t errors = 0;
  std::optional<double> p50_ms = {};
  std::optional<double> p95_ms = {};
  std::optional<double> self_p50_ms = {};
};
BOOST_DESCRIBE_STRUCT(OperationSample, (), (spans, errors, p50_ms, p95_ms, self_p50_ms))

struct Difference {
  /// Two-sided, before the correction for the number of tests.
  double p_value = 1;
  /// From -1 to 1; positive if the candidate is worse. Cliff's delta for durations, and the difference of the ratios
  /// for errors.
  double effect = 0;
};
BOOST_DESCRIBE_STRUCT(Difference, (), (p_value, effect))

struct OperationComparison {
  std::string operation = {};
  std::string kind = {};
  /// more_errors, slower, more_self_time, new, vanished, fewer_errors, faster, less_self_time.
  std::vector<std::string> findings = {};
  OperationSample baseline = {};
  OperationSample candidate = {};
  /// Absent if there are too few spans.
  std::optional<Difference> errors = {};
  std::optional<Difference> latency = {};
  std::optional<Difference> self_time = {};
};
BOOST_DESCRIBE_STRUCT(OperationComparison, (),
                      (operation, kind, findings, baseline, candidate, errors, latency, self_time))

struct ReleaseComparison {
  /// SERVICE or SERVICE@VERSION.
  std::string baseline = {};
  std::string candidate = {};
  /// worse, better, same or not_enough_data.
  std::string verdict = {};
  /// Regressions first.
  std::vector<OperationComparison> operations = {};
};
BOOST_DESCRIBE_STRUCT(ReleaseComparison, (), (baseline, candidate, verdict, operations))

struct Anomaly {
  /// "metric" or "log".
  std::string kind = {};
  std::string service = {};
  /// A series without its job and instance, or a log pattern with its level.
  std::string subject = {};
  /// What `usual` and `value` measure: "rate" (per second), "mean" (of a histogram's observations) or "value".
  std::string measure = {};
  double usual = 0;
  double value = 0;
  /// The distance between the two, in units of the usual variation.
  double score = 0;
  /// A log message from the window.
  std::string example = {};
};
BOOST_DESCRIBE_STRUCT(Anomaly, (), (kind, service, subject, measure, usual, value, score, example))

struct AnomalyReport {
  /// The window that was examined.
  std::int64_t from = 0;
  std::int64_t to = 0;
  /// The number of series and log patterns that had enough history.
  std::uint64_t examined = 0;
  /// Whether a limit left some series or patterns out.
  bool truncated = false;
  /// Highest score first.
  std::vector<Anomaly> anomalies = {};
};
BOOST_DESCRIBE_STRUCT(AnomalyReport, (), (from, to, examined, truncated, anomalies))

}  // namespace skerry::platform::collector
