// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/requests/request_summary.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <unordered_map>

#include "skerry/base/encoding.h"
#include "skerry/base/error.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::collector {
namespace {

constexpr std::array<std::string_view, 8> kProbePaths{"/health", "/healthz", "/ready",   "/readyz",
                                                      "/live",   "/livez",   "/metrics", "/openapi.json"};
constexpr std::array<std::string_view, 7> kRefusingOutcomes{"cancelled", "canceled", "cancelling", "refused",
                                                            "rejected",  "declined", "rolled back"};
constexpr std::array<std::string_view, 4> kAttemptKeys{"saga.attempt", "skerry.event.attempt", "skerry.queue.attempt",
                                                       "messaging.message.delivery_count"};
constexpr int kLastGrpcCode = 16;

std::string bounded(std::string_view text) { return telemetry::bounded_text(text, kMaxSummaryTextBytes); }

/// `older` is the attribute's name in earlier versions of the semantic conventions.
std::string span_text(const OtlpSpan& span, std::string_view key, std::string_view older = {}) {
  const OtlpValue* value = find_attribute(span.attributes(), key);
  if (value == nullptr && !older.empty()) value = find_attribute(span.attributes(), older);
  return value == nullptr ? std::string() : bounded(value_text(*value));
}

std::optional<int> number_in(std::string_view text) {
  int number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

std::string grpc_status_of(const OtlpSpan& span) {
  std::string text = span_text(span, "rpc.response.status_code", "rpc.grpc.status_code");
  const std::optional<int> number = number_in(text);
  if (!number) return text;
  return std::string(*number == 0 ? std::string_view("OK") : code_name(code_from_number(*number)));
}

std::string path_of(const OtlpSpan& span) {
  const std::string target = span_text(span, "url.path", "http.target");
  return target.substr(0, target.find('?'));
}

std::string error_of(const OtlpSpan& span) {
  return span.status().message().empty() ? span_text(span, "error.type") : bounded(span.status().message());
}

NotableSpan notable(const StoredSpan& stored, std::string error = {}) {
  return {hex_encode(stored.span.span_id()), stored.origin->service, bounded(stored.span.name()), std::move(error)};
}

bool is_saga_attempt(const OtlpSpan& span) { return find_attribute(span.attributes(), "saga.attempt") != nullptr; }

/// Equal for the attempts at one piece of work. Empty if the span is no attempt.
std::string work_of(const OtlpSpan& span) {
  if (is_saga_attempt(span)) return span.name() + '\n' + span_text(span, kSagaIdKey);
  if (span.kind() == OtlpSpan::SPAN_KIND_CONSUMER) {
    return span.name() + '\n' + span_text(span, "messaging.consumer.group.name") + '\n' +
           span_text(span, "messaging.message.id");
  }
  if (span.kind() != OtlpSpan::SPAN_KIND_CLIENT) return {};
  return span.name() + '\n' + span.parent_span_id() + path_of(span);
}

bool is_later_attempt(const OtlpSpan& span) {
  return std::ranges::any_of(kAttemptKeys, [&](std::string_view key) {
    const OtlpValue* value = find_attribute(span.attributes(), key);
    return value != nullptr && value->int_value() > 1;
  });
}

class Summarizer {
 public:
  explicit Summarizer(const StoredTrace& trace) : trace_(trace), summary_{.trace_id = trace.id} {
    for (const StoredSpan& stored : trace.spans) by_id_.try_emplace(stored.span.span_id(), &stored);
  }

  RequestSummary run() && {
    count_spans();
    describe_entry();
    find_outcome();
    follow_attempts();
    judge();
    return std::move(summary_);
  }

 private:
  void count_spans() {
    std::map<std::string_view, std::size_t> services;
    std::size_t roots = 0;
    std::uint64_t end = 0;
    for (const StoredSpan& stored : trace_.spans) {
      ++services[stored.origin->service];
      if (is_failed_span(stored.span)) ++summary_.failed_spans;
      end = std::max(end, stored.span.start_time_unix_nano() + duration_of_span(stored.span));
      if (by_id_.contains(stored.span.parent_span_id())) continue;
      // With skewed clocks, the root may not be the earliest.
      const bool is_better = stored.span.parent_span_id().empty() && !entry_->span.parent_span_id().empty();
      if (++roots == 1 || is_better) entry_ = &stored;
    }
    summary_.start = trace_.spans.front().span.start_time_unix_nano();
    summary_.duration = end - summary_.start;
    summary_.spans = trace_.spans.size();
    summary_.incomplete = roots > 1 || trace_.truncated;
    for (const auto& [name, count] : services) summary_.services.emplace_back(name, count);
    std::ranges::sort(summary_.services, [](const auto& a, const auto& b) {
      return a.second != b.second ? a.second > b.second : a.first < b.first;
    });
  }

  void describe_entry() {
    const OtlpSpan& entry = entry_->span;
    summary_.service = entry_->origin->service;
    summary_.operation = bounded(entry.name());
    summary_.response_time = duration_of_span(entry);
    summary_.method = span_text(entry, "http.request.method", "http.method");
    summary_.route = span_text(entry, "http.route");
    summary_.path = path_of(entry);
    summary_.status = status_of_span(entry);
    summary_.grpc_status = grpc_status_of(entry);
    summary_.internal = entry.kind() != OtlpSpan::SPAN_KIND_SERVER || is_probe_span(entry);
    if (summary_.path.empty()) return;
    for (const StoredSpan& stored : trace_.spans) {
      if (&stored == entry_ || stored.span.kind() != OtlpSpan::SPAN_KIND_SERVER) continue;
      if (path_of(stored.span) != summary_.path) continue;
      if (std::string route = span_text(stored.span, "http.route"); !route.empty()) summary_.route = std::move(route);
    }
  }

  void find_outcome() {
    for (const StoredSpan& stored : trace_.spans) {
      if (summary_.order_id.empty()) summary_.order_id = span_text(stored.span, kOrderIdKey);
      if (summary_.saga_id.empty()) summary_.saga_id = span_text(stored.span, kSagaIdKey);
      if (find_attribute(stored.span.attributes(), kOutcomeKey) == nullptr) continue;
      if (outcome_ == nullptr || stored.span.end_time_unix_nano() >= outcome_->span.end_time_unix_nano()) {
        outcome_ = &stored;
      }
    }
    if (outcome_ == nullptr) return;
    summary_.outcome = span_text(outcome_->span, kOutcomeKey);
    summary_.reason = span_text(outcome_->span, "skerry.outcome.reason");
  }

  // A retry is an attempt that says so, or that starts after the same work has failed.
  void follow_attempts() {
    std::map<std::string, const StoredSpan*> last_attempts;
    for (const StoredSpan& stored : trace_.spans) {
      std::string work = work_of(stored.span);
      if (work.empty()) continue;
      const StoredSpan* previous = std::exchange(last_attempts[std::move(work)], &stored);
      const bool follows_failure = previous != nullptr && is_failed_span(previous->span) &&
                                   previous->span.end_time_unix_nano() <= stored.span.start_time_unix_nano();
      if ((follows_failure || is_later_attempt(stored.span)) && ++summary_.retry_count <= kMaxSummaryItems) {
        summary_.retries.push_back(notable(stored, follows_failure ? error_of(previous->span) : std::string()));
      }
      const bool compensates = is_saga_attempt(stored.span) && stored.span.name().ends_with(" compensate");
      if (compensates && previous == nullptr && summary_.compensations.size() < kMaxSummaryItems) {
        summary_.compensations.push_back(notable(stored));
      }
    }
    // The caller of a client span deals with its failure, and a saga that has ended has dealt with its steps.
    const bool has_ended = outcome_ != nullptr && find_attribute(outcome_->span.attributes(), kSagaIdKey) != nullptr &&
                           summary_.outcome != "accepted";
    for (const auto& [work, last] : last_attempts) {
      if (!is_failed_span(last->span) || last->span.kind() == OtlpSpan::SPAN_KIND_CLIENT) continue;
      if (!has_ended || !is_saga_attempt(last->span)) failed_work_ = last;
    }
  }

  void judge() {
    const int status = summary_.status.value_or(0);
    const bool is_client_error = status >= 400 && status < 500;
    const StoredSpan* failure = failed_work_;
    if (outcome_ != nullptr && is_failed_span(outcome_->span) && !is_client_error) failure = outcome_;
    if (status >= 500 || (is_failed_span(entry_->span) && !is_client_error)) failure = entry_;
    const bool refuses = std::ranges::find(kRefusingOutcomes, summary_.outcome) != kRefusingOutcomes.end();
    // Without a status, the client went away before the response.
    const bool is_abandoned = status == 0 && !span_text(entry_->span, "error.type").empty();
    if (failure != nullptr) {
      summary_.result = RequestResult::kFailed;
    } else if (is_client_error || is_abandoned || refuses) {
      summary_.result = RequestResult::kRefused;
      failure = is_abandoned ? entry_ : nullptr;
    }
    if (failure == nullptr) return;
    const StoredSpan& origin = origin_of(*failure);
    summary_.cause = notable(origin, error_of(origin.span));
  }

  /// Descends through the failed child that ended last, for as long as that adds an explanation.
  const StoredSpan& origin_of(const StoredSpan& failure) const {
    std::unordered_map<std::string_view, const StoredSpan*> failed_child;
    for (const StoredSpan& stored : trace_.spans) {
      if (!is_failed_span(stored.span) || stored.span.kind() == OtlpSpan::SPAN_KIND_CONSUMER) continue;
      const StoredSpan*& last = failed_child[stored.span.parent_span_id()];
      if (last == nullptr || stored.span.end_time_unix_nano() > last->span.end_time_unix_nano()) last = &stored;
    }
    const StoredSpan* origin = &failure;
    // Extracting each step ends a cycle of parents.
    for (const StoredSpan* at = origin; auto child = failed_child.extract(at->span.span_id());) {
      at = child.mapped();
      if (!at->span.status().message().empty() || origin->span.status().message().empty()) origin = at;
    }
    return *origin;
  }

  const StoredTrace& trace_;
  RequestSummary summary_;
  std::unordered_map<std::string_view, const StoredSpan*> by_id_;
  const StoredSpan* entry_ = &trace_.spans.front();
  const StoredSpan* outcome_ = nullptr;
  const StoredSpan* failed_work_ = nullptr;
};

}  // namespace

std::string_view result_name(RequestResult result) {
  constexpr std::array<std::string_view, 3> kNames{"ok", "refused", "failed"};
  return kNames[static_cast<std::size_t>(result)];
}

RequestSummary summarize_request(const StoredTrace& trace) { return Summarizer(trace).run(); }

std::optional<int> status_of_span(const OtlpSpan& span) {
  const std::string name = grpc_status_of(span);
  for (int number = 1; !name.empty() && number <= kLastGrpcCode; ++number) {
    if (code_name(code_from_number(number)) == name) return http_status(code_from_number(number));
  }
  return name == "OK" ? 200 : number_in(span_text(span, "http.response.status_code", "http.status_code"));
}

bool is_probe_span(const OtlpSpan& span) {
  return std::ranges::find(kProbePaths, path_of(span)) != kProbePaths.end() || span.name().contains("grpc.health.") ||
         span.name().contains("grpc.reflection.");
}

bool is_failed_span(const OtlpSpan& span) { return has_failed(span) || span_text(span, "error") == "true"; }

std::uint64_t duration_of_span(const OtlpSpan& span) {
  return std::max(span.end_time_unix_nano(), span.start_time_unix_nano()) - span.start_time_unix_nano();
}

}  // namespace skerry::platform::collector
