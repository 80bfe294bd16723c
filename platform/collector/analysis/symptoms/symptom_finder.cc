// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/symptoms/symptom_finder.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <set>
#include <tuple>
#include <utility>

#include "platform/collector/analysis/call_pairs.h"
#include "platform/collector/analysis/parameters.h"
#include "platform/collector/metrics/promql/engine.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

constexpr Timestamp kCurrentTime = std::chrono::milliseconds(kWorkWindow).count();
constexpr Timestamp kPastLifetime = 5 * 60'000;
/// A trace may hold the spans of a long request, and of services whose clocks differ.
constexpr std::uint64_t kTraceMargin = std::chrono::nanoseconds(kMaxWorkWindow).count();
/// A further cause needs this many traces, and this share of them.
constexpr std::size_t kMinCauseTraces = 2;
constexpr double kMinCauseShare = 0.2;
constexpr std::size_t kAmpleTraces = 5;

using Evidence = std::vector<std::pair<const WorkExample*, const Blame*>>;

std::string example_key(const WorkExample& example) { return std::string(example.trace_id.bytes()) + example.span_id; }

template <class T>
T median_of(std::vector<T> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

// Silence is no recovery: if the last thing that a rare route did was to fail, it still fails.
bool is_current(const WorkWindow& window, const std::vector<WorkExample>& examples, Timestamp now) {
  if (examples.empty()) return false;
  const bool is_last_word = examples.size() >= 3 && window.last_end - examples.back().end < kCurrentTime / 10;
  return now - examples.back().end <= kCurrentTime || is_last_word;
}

// The past ends where the latest run of long spans begins. An older one, such as the first after a start, belongs to
// it.
Timestamp end_of_past(const std::vector<WorkExample>& examples) {
  auto first = examples.end() - 1;
  while (first != examples.begin() && first->start - first[-1].end < kCurrentTime / 3) --first;
  return first->end - 1;
}

// If a service puts IDs into the names of its spans, each name fails only once. It is then judged as a whole.
void choose_whole_or_parts(std::vector<WorkWindow>& windows) {
  constexpr std::size_t kMinSingleNames = 5;
  const auto is_single = [](const WorkWindow& one) {
    return one.key.kind == WorkKind::kRequest && one.counts.all == 1;
  };
  std::map<std::string, std::size_t> singles;
  for (const WorkWindow& window : windows) singles[window.key.service] += is_single(window) ? window.counts.failed : 0;
  std::erase_if(windows, [&](const WorkWindow& one) {
    return singles[one.key.service] < kMinSingleNames ? one.key.operation.empty() : is_single(one);
  });
}

SymptomCause cause_of(const Evidence& evidence) {
  // Errors differ in their numbers and IDs, so only their beginning counts.
  const auto signature = [](const Blame& one) {
    return std::tuple(one.is_wait, one.operation.substr(0, one.operation.find_first_of("0123456789")),
                      one.error.substr(0, one.error.find_first_of("0123456789")));
  };
  std::map<decltype(signature(Blame())), std::size_t> counts;
  for (const auto& one : evidence) ++counts[signature(*one.second)];
  const auto commonest = std::ranges::max_element(counts, {}, [](const auto& one) { return one.second; })->first;
  const auto& [example, blame] = *std::find_if(evidence.rbegin(), evidence.rend(),
                                               [&](const auto& one) { return signature(*one.second) == commonest; });
  SymptomCause cause{.kind = blame->kind,
                     .service = blame->service,
                     .instance = blame->instance,
                     .peer = blame->peer.distinct_name(),
                     .address = blame->peer.address,
                     .database_system = blame->peer.database_system,
                     .sender = blame->sender,
                     .operation = blame->operation,
                     .error = blame->error,
                     .is_wait = blame->is_wait,
                     .is_overload = blame->is_overload,
                     .calls = blame->calls,
                     .depth = blame->depth,
                     .traces = evidence.size(),
                     .trace_id = example->trace_id.to_hex(),
                     .span_id = blame->span_id,
                     .since = evidence.front().first->start};
  std::vector<double> seconds;
  for (const auto& [other_example, other] : evidence) {
    if (signature(*other) == commonest) seconds.push_back(other->seconds);
    if (other->instance != cause.instance) cause.instance.clear();
    cause.since = std::min(cause.since, other_example->start);
    for (const std::string& caller : other->callers) {
      if (std::ranges::count(cause.callers, caller) == 0) cause.callers.push_back(caller);
    }
  }
  cause.seconds = median_of(std::move(seconds));
  return cause;
}

}  // namespace

SymptomFinder::SymptomFinder(const TraceStore& traces, const SeriesStorage& series,
                             std::chrono::milliseconds lasting_time)
    : traces_(traces), series_(series), lasting_time_(lasting_time.count()), recent_(lasting_time / 15) {}

// The past of a slow operation is kept, or its slowness would soon be its past.
SymptomFinder::Past* SymptomFinder::past_of(const WorkKey& key, Timestamp until, Timestamp now) {
  Past& past = pasts_[key];
  past.used_at = now;
  const Timestamp lifetime = past.is_slow ? std::chrono::milliseconds(kMaxSlowTime).count()
                             : past.usual ? kPastLifetime
                                          : lasting_time_;
  if (std::abs(now - past.read_at) < lifetime || pasts_left_ == 0) return &past;
  --pasts_left_;
  const Result<std::optional<UsualTime>> usual = read_usual_time(series_, key, until);
  if (!usual)
    gap_ =
        fmt::format("cannot read the usual time of {} of {}: {}", key.operation, key.service, usual.error().message());
  if (usual) past = {*usual, now, now};
  return &past;
}

std::optional<SymptomFinder::Candidate> SymptomFinder::slowness_of(const WorkWindow& window, Timestamp now) {
  const WorkCounts& counts = window.counts;
  if (window.slow.empty() || counts.longer.front() < kMinSlowShare * (counts.all - counts.failed)) return std::nullopt;
  Past& past = *past_of(window.key, end_of_past(window.slow), now);
  past.is_slow = past.usual && is_slower_than(*past.usual, counts);
  if (!past.is_slow) return std::nullopt;
  Candidate candidate{{window.key.service, window.key.operation, window.key.kind, counts.all,
                       counts.longer[past.usual->bound], window.key.space},
                      window.slow};
  std::erase_if(candidate.examples,
                [&](const WorkExample& one) { return one.seconds() < kSlowBounds[past.usual->bound]; });
  if (!is_current(window, candidate.examples, now)) return std::nullopt;
  std::vector<double> seconds;
  seconds.reserve(candidate.examples.size());
  for (const WorkExample& example : candidate.examples) seconds.push_back(example.seconds());
  candidate.symptom.seconds = median_of(std::move(seconds));
  candidate.symptom.usual_seconds = past.usual->median_seconds;
  return candidate;
}

std::string SymptomFinder::server_of(const std::string& grpc_service, Timestamp now) {
  auto& [server, found_at] = servers_[grpc_service];
  if (std::abs(now - found_at) < kCurrentTime) return server;
  found_at = now;
  std::string pattern;
  for (const char character : grpc_service) pattern += character == '.' ? std::string("[.]") : std::string{character};
  const Result<promql::Expression> expression = promql::Expression::parse(
      fmt::format(R"(group by (service) (last_over_time(traces_spanmetrics_calls_total{{span_kind="SPAN_KIND_SERVER", )"
                  R"(span_name=~{}}}[{}h])))",
                  promql_string("/?" + pattern + "/.+"), kUsualPeriod.count()));
  if (!expression) return server;
  const Result<promql::QueryResult> found = promql::instant_query(series_, *expression, now);
  if (found && found->series.size() == 1) server = found->series.front().labels.get("service");
  return server;
}

void SymptomFinder::examine(const std::vector<Candidate>& candidates, Timestamp now) {
  // Each symptom gets a trace before any gets a second, and each stretch of its time one before any gets more.
  std::vector<std::tuple<std::size_t, const WorkExample*, bool>> wanted;
  for (const Candidate& candidate : candidates) {
    std::map<Timestamp, std::size_t> stretches;
    const auto count_in_stretch = [&](const WorkExample& one) {
      return ++stretches[one.end / (lasting_time_ / 3 + 1)];
    };
    for (const WorkExample& example : candidate.examples) {
      Examined& examined = examined_[example_key(example)];
      examined.used_at = now;
      if (examined.is_final) count_in_stretch(example);
    }
    for (const WorkExample& example : candidate.examples) {
      if (examined_[example_key(example)].is_final) continue;
      const bool is_first = stretches.empty();
      const std::size_t rank = count_in_stretch(example) + (candidate.symptom.kind == WorkKind::kCall ? 2 : 0);
      wanted.emplace_back(is_first ? 0 : rank, &example, !candidate.symptom.seconds);
    }
  }
  std::ranges::sort(wanted, {}, [](const auto& one) { return std::pair(std::get<0>(one), -std::get<1>(one)->end); });
  // One reading serves all operations of a trace.
  std::map<std::string, std::vector<std::pair<const WorkExample*, bool>>> by_trace;
  for (const auto& [rank, example, has_failed] : wanted) {
    const std::string id(example->trace_id.bytes());
    if (by_trace.size() < kMaxTracesPerAnswer || by_trace.contains(id)) by_trace[id].emplace_back(example, has_failed);
  }
  for (const auto& [id, examples] : by_trace) {
    const WorkExample& first = *examples.front().first;
    const std::vector<StoredTrace> found =
        traces_.find_all({&first.trace_id, 1}, first.span_start - std::min(first.span_start, kTraceMargin),
                         first.span_start + kTraceMargin);
    for (const auto& [example, has_failed] : examples) {
      std::optional<Blame> blame = found.empty() ? std::nullopt : blame_in(found.front(), example->span_id, has_failed);
      // The spans of a callee come from another process, and may still be on their way.
      if (blame && blame->kind == BlamedKind::kPeer && now - example->end < kMaxPairDelay.count()) continue;
      // Some SDKs begin the name of a gRPC method with a slash.
      if (blame && blame->kind == BlamedKind::kPeer &&
          trim(blame->operation, "/").starts_with(blame->peer.name + "/")) {
        if (std::string server = server_of(blame->peer.name, now); !server.empty())
          blame->peer.name = std::move(server);
      }
      examined_[example_key(*example)] = {std::move(blame), true, now};
    }
  }
}

// A proxy's route seems slower when more of its requests go to an operation that was always slow.
bool SymptomFinder::is_usual(const Blame& blame, Timestamp until, Timestamp now) {
  if (!blame.inner) return false;
  const Past& past =
      *past_of({blame.inner->service, WorkKind::kRequest, blame.inner->operation, blame.inner->space}, until, now);
  return past.usual && blame.inner->seconds < kSlowFactor * past.usual->median_seconds;
}

std::string SymptomFinder::telling_space(const std::string& service, const std::string& space) const {
  return ambiguous_names_.contains(service) ? space : "";
}

// Two mishaps of a second each, such as two restarts, do not last, however far they are apart.
bool SymptomFinder::spreads_over_time(const std::vector<WorkExample>& examples) const {
  std::set<Timestamp> starts;
  for (const WorkExample& example : examples) starts.insert(example.start);
  std::size_t moments = 0;
  for (auto next = starts.begin(); next != starts.end(); next = starts.upper_bound(*next + lasting_time_ / 4))
    ++moments;
  return moments >= 3 && examples.back().end - *starts.begin() >= lasting_time_;
}

std::optional<Symptom> SymptomFinder::conclude(Candidate candidate, Timestamp now) {
  Symptom& symptom = candidate.symptom;
  const Timestamp since = std::ranges::min(candidate.examples, {}, &WorkExample::start).start;
  std::map<std::tuple<BlamedKind, std::string, std::string, std::string>, Evidence> groups;
  std::size_t usual = 0;
  bool is_pending = false;
  Timestamp examined_until = 0;
  for (const WorkExample& example : candidate.examples) {
    const Examined& examined = examined_[example_key(example)];
    is_pending = is_pending || !examined.is_final;
    if (!examined.blame) continue;
    const Blame& blame = *examined.blame;
    if (symptom.seconds && is_usual(blame, end_of_past(candidate.examples), now)) {
      ++usual;
      continue;
    }
    ++symptom.traces;
    examined_until = example.end;
    // A replica has the name of its primary.
    const std::string peer =
        blame.peer.distinct_name() + (blame.kind == BlamedKind::kDatabase ? blame.peer.address : "");
    groups[{blame.kind, blame.service, telling_space(blame.service, blame.space), peer}].emplace_back(&example, &blame);
  }
  if (usual > symptom.traces || (groups.empty() && is_pending)) return std::nullopt;
  symptom.since = since;
  symptom.space = telling_space(symptom.service, symptom.space);
  symptom.is_stale = now - candidate.examples.back().end > kCurrentTime;
  symptom.lasts = candidate.is_frequent && spreads_over_time(candidate.examples);
  for (const auto& [key, evidence] : groups) {
    std::vector<WorkExample> own;
    own.reserve(evidence.size());
    for (const auto& one : evidence) own.push_back(*one.first);
    // A fault that has ended must not keep its name on one that goes on.
    if (candidate.examples.back().end - own.back().end > kCurrentTime && groups.size() > 1) continue;
    symptom.causes.push_back(cause_of(evidence));
    symptom.causes.back().space = std::get<2>(key);
    // A message is worth waiting for the traces that would show an instance.
    symptom.causes.back().lasts =
        symptom.lasts && spreads_over_time(own) && (own.size() >= kAmpleTraces || !is_pending);
  }
  std::ranges::sort(symptom.causes, std::greater(),
                    [](const SymptomCause& one) { return std::tie(one.traces, one.service, one.peer); });
  while (symptom.causes.size() > 1 &&
         (symptom.causes.back().traces < kMinCauseTraces ||
          static_cast<double>(symptom.causes.back().traces) < kMinCauseShare * static_cast<double>(symptom.traces))) {
    symptom.causes.pop_back();
  }
  // If the traces are scattered over many causes, none of them would ever last by itself.
  const bool is_overdue =
      symptom.lasts && examined_until - since >= 2 * lasting_time_ && symptom.traces >= kAmpleTraces;
  if (is_overdue && !symptom.causes.empty() && std::ranges::none_of(symptom.causes, &SymptomCause::lasts))
    symptom.causes.front().lasts = true;
  return std::move(symptom);
}

SymptomReport SymptomFinder::find(Timestamp now) {
  const std::lock_guard lock(mutex_);
  pasts_left_ = kMaxPastsPerAnswer;
  gap_.clear();
  ambiguous_names_ = recent_.ambiguous_names();
  std::vector<Candidate> candidates;
  std::vector<WorkWindow> windows = recent_.troubled(now);
  choose_whole_or_parts(windows);
  for (WorkWindow& window : windows) {
    if (std::optional<Candidate> slow = slowness_of(window, now)) candidates.push_back(*std::move(slow));
    const double share = window.counts.failed_weight / window.counts.weight;
    // The margin is for the rounding of the weights.
    if (share < 0.999 * kMinFailingShare || !is_current(window, window.failed, now)) continue;
    const bool is_repeated = window.key.kind == WorkKind::kEvent || window.key.kind == WorkKind::kCall;
    candidates.push_back(
        {{window.key.service, window.key.operation, window.key.kind,
          static_cast<std::size_t>(std::lround(window.counts.failed / share)), window.counts.failed, window.key.space},
         std::move(window.failed),
         share >= (is_repeated ? kMinRepeatedShare : kMinLastingShare)});
  }
  std::ranges::sort(candidates, std::greater(), [](const Candidate& one) { return one.symptom.bad; });
  if (candidates.size() > kMaxSymptoms) {
    gap_ = fmt::format("{} operations fail or are slow, and only the {} worst are examined", candidates.size(),
                       kMaxSymptoms);
    candidates.erase(candidates.begin() + kMaxSymptoms, candidates.end());
  }
  examine(candidates, now);
  SymptomReport report{.silent = unhandled_.find(now, 3 * lasting_time_ / 2), .working = recent_.working(now)};
  for (Candidate& candidate : candidates) {
    if (std::optional<Symptom> symptom = conclude(std::move(candidate), now))
      report.symptoms.push_back(*std::move(symptom));
  }
  const auto is_unused = [now](const auto& one) { return std::abs(now - one.second.used_at) > kCurrentTime; };
  std::erase_if(pasts_, is_unused);
  std::erase_if(examined_, is_unused);
  std::erase_if(servers_, [now](const auto& one) { return std::abs(now - one.second.second) > kPastLifetime; });
  report.gap = gap_;
  return report;
}

}  // namespace skerry::platform::collector
