// SPDX-License-Identifier: Apache-2.0
//
// SymptomFinder answers GET /api/analysis/symptoms: the operations that fail or are slow now, and where several of
// their traces place the cause. It reads the stores only for an operation in trouble, and each trace once.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/collector/analysis/symptoms/blame.h"
#include "platform/collector/analysis/symptoms/recent_work.h"
#include "platform/collector/analysis/symptoms/unhandled_messages.h"
#include "platform/collector/analysis/symptoms/usual_time.h"

namespace skerry::platform::collector {

/// An operation is listed from the first share of failures, and can last from the second. Events are delivered again
/// and calls are repeated, so they need the third.
inline constexpr double kMinFailingShare = 0.01;
inline constexpr double kMinLastingShare = 0.02;
inline constexpr double kMinRepeatedShare = 0.2;
/// The work of one answer. What is left over has its turn in the next.
inline constexpr std::size_t kMaxTracesPerAnswer = 1'000;
inline constexpr std::size_t kMaxPastsPerAnswer = 30;
/// Only those with the most failed or slow spans are listed.
inline constexpr std::size_t kMaxSymptoms = 1'000;
/// A slowness that lasts this long is compared with a past that includes it, and so becomes the usual time.
inline constexpr std::chrono::hours kMaxSlowTime{12};

/// Thread-safe.
class SymptomFinder {
 public:
  /// The stores must outlive the finder. A symptom lasts once it has gone on for `lasting_time`.
  SymptomFinder(const TraceStore& traces, const SeriesStorage& series, std::chrono::milliseconds lasting_time);

  void add(const OtlpTraceRequest& request, Timestamp now) {
    recent_.add(request, now);
    unhandled_.add(request, now);
  }
  /// Blocks.
  SymptomReport find(Timestamp now);

 private:
  struct Past {
    std::optional<UsualTime> usual;
    Timestamp read_at = 0;
    Timestamp used_at = 0;
    bool is_slow = false;
  };
  struct Examined {
    /// Unset while the trace is not settled, or if it is gone.
    std::optional<Blame> blame = {};
    bool is_final = false;
    Timestamp used_at = 0;
  };
  struct Candidate {
    Symptom symptom;
    std::vector<WorkExample> examples;
    /// Whether its share is large enough to last.
    bool is_frequent = true;
  };

  Past* past_of(const WorkKey& key, Timestamp until, Timestamp now);
  std::optional<Candidate> slowness_of(const WorkWindow& window, Timestamp now);
  void examine(const std::vector<Candidate>& candidates, Timestamp now);
  std::optional<Symptom> conclude(Candidate candidate, Timestamp now);
  bool is_usual(const Blame& blame, Timestamp until, Timestamp now);
  std::string telling_space(const std::string& service, const std::string& space) const;
  bool spreads_over_time(const std::vector<WorkExample>& examples) const;
  std::string server_of(const std::string& grpc_service, Timestamp now);

  const TraceStore& traces_;
  const SeriesStorage& series_;
  const Timestamp lasting_time_;
  RecentWork recent_;
  UnhandledMessages unhandled_;
  std::mutex mutex_;
  // The rest is guarded by mutex_.
  std::map<WorkKey, Past> pasts_;
  /// By the ID of the trace and of the span.
  std::map<std::string, Examined> examined_;
  /// The services that serve gRPC services, with the time of the look-up.
  std::map<std::string, std::pair<std::string, Timestamp>> servers_;
  std::size_t pasts_left_ = 0;
  std::set<std::string> ambiguous_names_;
  std::string gap_;
};

}  // namespace skerry::platform::collector
