// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/symptoms/blame.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <unordered_map>
#include <utility>

#include "platform/collector/analysis/span_tree.h"
#include "platform/collector/traces/requests/request_summary.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::collector {
namespace {

/// So many calls, each below this time, are the caller's way of working and not the callee's slowness.
constexpr std::size_t kManyCalls = 20;
constexpr double kQuickCallMilliseconds = 25;

std::string failure_words(const OtlpSpan& span) {
  return lower_case(first_attribute(span.attributes(), {"error.type"}) + " " +
                    span.status().message().substr(0, kMaxBlameTextBytes));
}

bool is_timeout(const OtlpSpan& span) {
  const std::string words = failure_words(span);
  return status_of_span(span) == 504 || words.contains("timeout") || words.contains("timed out") ||
         words.contains("deadline");
}

bool is_cancellation(const OtlpSpan& span) {
  return status_of_span(span) == 499 || failure_words(span).starts_with("cancel");
}

bool says_overload(const OtlpSpan& span) {
  const int status = status_of_span(span).value_or(0);
  const std::string words = failure_words(span);
  return status == 429 || status == 502 || status == 503 || words.starts_with("unavailable") ||
         words.starts_with("resource_exhausted");
}

bool is_outgoing(const OtlpSpan& span) {
  return span.kind() == OtlpSpan::SPAN_KIND_CLIENT || span.kind() == OtlpSpan::SPAN_KIND_PRODUCER;
}

// A status line tells less than an exception does.
std::string error_text_of(const OtlpSpan& span) {
  for (const OtlpSpan::Event& event : span.events()) {
    const OtlpValue* message = find_attribute(event.attributes(), "exception.message");
    std::string type = first_attribute(event.attributes(), {"exception.type"});
    if (event.name() != "exception" || (type.empty() && message == nullptr)) continue;
    if (message == nullptr || message->string_value().empty()) return type;
    return type.empty() ? message->string_value() : type + ": " + message->string_value();
  }
  const std::string status = first_attribute(span.attributes(), {"http.response.status_code", "http.status_code"});
  const std::string& message = span.status().message();
  const std::string type = first_attribute(span.attributes(), {"error.type"});
  if (!status.empty() && (message.empty() || type == status))
    return std::string(trim(fmt::format("status {} {}", status, message)));
  return message.empty() ? type : message;
}

class Blamer {
 public:
  explicit Blamer(const StoredTrace& trace) : trace_(trace), tree_(trace), children_(trace.spans.size()) {
    for (std::size_t i = 0; i < trace.spans.size(); ++i) by_id_.emplace(span(i).span_id(), i);
    for (std::size_t i = 0; i < trace.spans.size(); ++i) {
      const std::optional<std::size_t> parent = find(span(i).parent_span_id());
      if (parent && span(i).kind() != OtlpSpan::SPAN_KIND_CONSUMER) children_[*parent].push_back(i);
    }
  }

  std::optional<std::size_t> find(std::string_view id) const {
    const auto found = by_id_.find(id);
    return found == by_id_.end() ? std::nullopt : std::optional(found->second);
  }

  Blame blame(std::size_t work, bool has_failed) {
    std::size_t origin = has_failed ? follow_failure(work) : work;
    blame_.is_wait = !has_failed || is_timeout(span(origin)) || is_cancellation(span(origin));
    if (blame_.is_wait) origin = follow_wait(work);
    describe(origin);
    blame_.depth = above(work).size();
    std::vector<std::size_t> path = above(origin);
    path.push_back(origin);
    for (const std::size_t one : path) {
      // The sender of an event does not wait for it.
      if (span(one).kind() == OtlpSpan::SPAN_KIND_CONSUMER) blame_.callers.clear();
      const std::string& service = trace_.spans[one].origin->service;
      if (service != blame_.service && std::ranges::count(blame_.callers, service) == 0)
        blame_.callers.push_back(service);
    }
    return std::move(blame_);
  }

 private:
  const OtlpSpan& span(std::size_t index) const { return trace_.spans[index].span; }

  // Span IDs come from services, so every walk is bounded in case they form a loop.
  std::vector<std::size_t> above(std::size_t at) const {
    std::vector<std::size_t> found;
    for (auto up = find(span(at).parent_span_id()); up && found.size() < trace_.spans.size();
         up = find(span(*up).parent_span_id())) {
      found.push_back(*up);
    }
    std::ranges::reverse(found);
    return found;
  }

  std::optional<std::size_t> answer_to(std::size_t call) const {
    for (const std::size_t child : children_[call]) {
      if (span(child).kind() == OtlpSpan::SPAN_KIND_SERVER) return child;
    }
    return std::nullopt;
  }

  /// The spans below `top`, also below its internal spans, which need not fail when a call in them does.
  std::vector<std::size_t> steps_of(std::size_t top) const {
    std::vector<std::size_t> steps = children_[top];
    for (std::size_t i = 0; i < steps.size() && steps.size() <= trace_.spans.size(); ++i) {
      const bool is_local = !is_outgoing(span(steps[i])) && span(steps[i]).kind() != OtlpSpan::SPAN_KIND_SERVER;
      if (is_local) steps.insert(steps.end(), children_[steps[i]].begin(), children_[steps[i]].end());
    }
    std::ranges::sort(steps, {}, [this](std::size_t one) { return span(one).end_time_unix_nano(); });
    return steps;
  }

  // A refusal is the caller's to handle, unless it is one that no caller can.
  bool is_refusal(std::size_t call) const {
    const int status = status_of_span(span(call)).value_or(0);
    if (!is_outgoing(span(call)) || status / 100 != 4 || status == 429 || status == 499) return false;
    return answer_to(call) || (status != 401 && status != 402 && status != 403);
  }

  std::optional<std::size_t> failed_step_of(std::size_t top) const {
    std::optional<std::size_t> call;
    std::optional<std::size_t> local;
    std::optional<std::size_t> cancelled;
    for (const std::size_t step : steps_of(top)) {
      const OtlpSpan& one = span(step);
      if (!is_failed_span(one)) {
        // A program that goes on with other statements has dealt with the database's error.
        const bool goes_on = !peer_of(one).database_system.empty() && !lower_case(one.name()).starts_with("rollback");
        const bool is_retry = call && (goes_on || one.name() == span(*call).name()) &&
                              target_of(step) == target_of(*call) &&
                              one.start_time_unix_nano() >= span(*call).end_time_unix_nano();
        if (is_retry) call.reset();
      } else if (is_cancellation(one)) {
        cancelled = step;
      } else if (is_outgoing(one) || one.kind() == OtlpSpan::SPAN_KIND_SERVER) {
        // What fails after the first lasting failure is mostly the attempt to clean up.
        if (!is_refusal(step) && (!call || one.name() == span(*call).name())) call = step;
      } else if (!local && (!one.status().message().empty() || one.events_size() > 0)) {
        local = step;
      }
    }
    return call ? call : local ? local : cancelled;
  }

  std::size_t follow_failure(std::size_t at) {
    for (std::size_t steps = 0; steps < trace_.spans.size(); ++steps) {
      if (std::string text = error_text_of(span(at)); !text.empty() && is_failed_span(span(at))) {
        blame_.error = std::move(text);
        blame_.is_overload = says_overload(span(at));
      }
      std::optional<std::size_t> next = failed_step_of(at);
      // A server that sheds a call does not count that as its failure.
      if (!next && is_outgoing(span(at)) && says_overload(span(at))) next = answer_to(at);
      if (!next) break;
      at = *next;
    }
    return at;
  }

  std::string target_of(std::size_t step) const {
    return is_outgoing(span(step)) ? ">" + peer_of(span(step)).distinct_name() : span(step).name();
  }

  struct Wait {
    double milliseconds = 0;
    std::size_t calls = 0;
    std::size_t longest = 0;
    /// The start of the earliest call so far, so that calls side by side count once.
    std::optional<double> cursor = {};
  };

  Wait longest_wait_of(std::size_t parent) const {
    std::map<std::string, Wait> waits;
    for (const AwaitedChild& child : tree_.awaited_children(parent)) {
      Wait& wait = waits[target_of(child.span)];
      if (++wait.calls == 1 || tree_.duration_ms(child.span) > tree_.duration_ms(wait.longest))
        wait.longest = child.span;
      wait.milliseconds += std::max(std::min(child.end, wait.cursor.value_or(child.end)) - child.start, 0.0);
      wait.cursor = std::min(child.start, wait.cursor.value_or(child.start));
    }
    const auto longest = std::ranges::max_element(waits, {}, [](const auto& one) { return one.second.milliseconds; });
    return longest == waits.end() ? Wait() : longest->second;
  }

  std::size_t follow_wait(std::size_t work) {
    std::size_t at = work;
    double milliseconds = tree_.duration_ms(at);
    for (std::size_t steps = 0; steps < trace_.spans.size(); ++steps) {
      const Wait wait = longest_wait_of(at);
      if (wait.calls == 0) break;
      if (const double own = tree_.self_time_ms(at); wait.milliseconds < own) {
        milliseconds = own;
        // The time passed before the callee's handler began: in its queue, or on the way.
        if (is_outgoing(span(at))) at = answer_to(at).value_or(at);
        break;
      }
      milliseconds = wait.milliseconds;
      if (wait.calls >= kManyCalls && wait.milliseconds < kQuickCallMilliseconds * static_cast<double>(wait.calls)) {
        blame_.calls = wait.calls;
        blame_.operation = span(wait.longest).name();
        break;
      }
      at = wait.longest;
      if (!blame_.inner && span(at).kind() == OtlpSpan::SPAN_KIND_SERVER &&
          2 * tree_.duration_ms(at) > tree_.duration_ms(work)) {
        blame_.inner = {trace_.spans[at].origin->service, namespace_of(trace_.spans[at].origin->resource),
                        span(at).name(), tree_.duration_ms(at) / 1000};
      }
    }
    blame_.seconds = milliseconds / 1000;
    blame_.error = is_failed_span(span(at)) && !is_cancellation(span(at)) ? error_text_of(span(at)) : "";
    return at;
  }

  void describe(std::size_t origin) {
    const StoredSpan& stored = trace_.spans[origin];
    blame_.service = stored.origin->service;
    blame_.space = namespace_of(stored.origin->resource);
    blame_.instance = blame_.sender = instance_of(stored.origin->resource);
    blame_.span_id = hex_encode(stored.span.span_id());
    blame_.operation =
        telemetry::bounded_text(blame_.calls > 0 ? blame_.operation : stored.span.name(), kMaxBlameTextBytes);
    blame_.error = telemetry::bounded_text(blame_.error, kMaxBlameTextBytes);
    if (!blame_.is_wait) blame_.seconds = tree_.duration_ms(origin) / 1000;
    if (std::string awaited = first_attribute(stored.span.attributes(), {"skerry.waits_for"}); !awaited.empty()) {
      blame_.kind = BlamedKind::kPeer;
      blame_.peer.name = std::move(awaited);
      blame_.instance.clear();
    }
    if (!is_outgoing(stored.span)) return;
    blame_.peer = peer_of(stored.span);
    const std::string broker = first_attribute(stored.span.attributes(), {"messaging.system"});
    if (stored.span.kind() == OtlpSpan::SPAN_KIND_PRODUCER || !broker.empty()) {
      blame_.kind = BlamedKind::kBroker;
      blame_.peer.name = broker;
    } else if (!blame_.peer.database_system.empty()) {
      blame_.kind = BlamedKind::kDatabase;
    } else if (!blame_.peer.name.empty()) {
      blame_.kind = BlamedKind::kPeer;
      const std::string host = first_attribute(stored.span.attributes(), {"network.peer.address"});
      const std::string port = first_attribute(stored.span.attributes(), {"network.peer.port"});
      blame_.instance = host.empty() || port.empty() ? "" : host + ":" + port;
      // The path itself may be a secret, as a webhook's is.
      const std::string path = first_attribute(stored.span.attributes(), {"url.template"});
      if (!path.empty() && !blame_.operation.contains(' ')) blame_.operation += " " + path;
    }
  }

  const StoredTrace& trace_;
  const SpanTree tree_;
  std::unordered_map<std::string_view, std::size_t> by_id_;
  /// Without consumers, for which nobody waits.
  std::vector<std::vector<std::size_t>> children_;
  Blame blame_;
};

}  // namespace

std::optional<Blame> blame_in(const StoredTrace& trace, std::string_view span_id, bool has_failed) {
  Blamer blamer(trace);
  const std::optional<std::size_t> work = blamer.find(span_id);
  return work ? std::optional(blamer.blame(*work, has_failed)) : std::nullopt;
}

}  // namespace skerry::platform::collector
