// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/symptoms.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <utility>

#include "platform/dashboard/overview/metric_query.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::dashboard {
namespace {

constexpr double kMinCountedShare = 0.01;
constexpr std::chrono::seconds kCountedWindow{60};
/// With so many traces on one instance of several, chance is unlikely.
constexpr std::size_t kMinInstanceTraces = 5;
constexpr std::size_t kMinSureTraces = 3;
/// Fewer slow requests to a service that scales to zero may only have woken it.
constexpr std::size_t kMinSlowAtSleeper = 10;
/// How a client's error ends for a service without instances, before the service's name.
constexpr std::string_view kNoEndpoint = "there is no endpoint for ";

template <class Named>
std::string full_name_of(const Named& named) {
  return named.space.empty() ? named.service : named.space + "/" + named.service;
}

std::string id_of(const Symptom& symptom, const std::string& service, const std::string& operation) {
  constexpr std::array kPrefixes{"requests", "events", "backgrounds", "calls"};
  return fmt::format("{}/{}/{}", symptom.seconds ? "slow" : kPrefixes.at(std::to_underlying(symptom.kind)), service,
                     operation);
}

double share_of(const Symptom& symptom) { return static_cast<double>(symptom.bad) / static_cast<double>(symptom.all); }

std::string percent_text(double share) { return fmt::format("{} %", std::max(1L, std::lround(100 * share))); }

/// The services of the system, by the names and addresses under which their callers know them.
class Roster {
 public:
  explicit Roster(const OverviewFacts& facts) {
    for (const ExpectedService& service : facts.expected) {
      services_[service.name] = service.name;
      if (service.may_sleep) sleepers_.insert(service.name);
      if (service.port != 0) services_[fmt::format("127.0.0.1:{}", service.port)] = service.name;
    }
    for (const auto& gone : facts.vanished) services_[gone.first] = gone.first;
    for (const ServiceView& service : facts.registry.services) {
      services_[service.name] = service.name;
      sizes_[service.name] += service.instances.size();
      for (const InstanceView& instance : service.instances) {
        services_[instance.address] = service.name;
        instances_[instance.address] = instance.id;
        owners_[instance.id] = service.name;
      }
    }
  }

  /// A program may send its spans under another name than its service's. Its instance's ID tells.
  void rename(std::vector<Symptom>& symptoms) const {
    std::map<std::string, std::string> names;
    for (const Symptom& symptom : symptoms) {
      for (const SymptomCause& cause : symptom.causes) {
        const auto owner = owners_.find(cause.sender);
        if (owner != owners_.end() && !services_.contains(cause.service)) names[cause.service] = owner->second;
      }
    }
    const auto replace = [&](std::string& name) {
      if (const auto own = names.find(name); own != names.end()) name = own->second;
    };
    for (Symptom& symptom : symptoms) {
      replace(symptom.service);
      for (SymptomCause& cause : symptom.causes) {
        replace(cause.service);
        std::ranges::for_each(cause.callers, replace);
      }
    }
  }

  bool knows(const std::string& service, const std::string& instance) const {
    return services_.contains(service) || owners_.contains(instance);
  }

  bool may_sleep(const std::string& service) const { return sleepers_.contains(service); }

  /// Empty if the peer is outside.
  std::string service_of(const SymptomCause& cause) const {
    std::string address = cause.address;
    if (address.starts_with("localhost:")) address.replace(0, address.find(':'), "127.0.0.1");
    // A database is named after its product, and so may a service be.
    const bool is_elsewhere = cause.kind == BlamedKind::kDatabase && !address.empty() && !address.starts_with("127.") &&
                              !address.starts_with(cause.peer);
    // The span of a gRPC call names no service. If none has ever served the method, only the error does.
    const std::size_t missing = address.empty() ? cause.error.rfind(kNoEndpoint) : std::string::npos;
    const std::string target = missing == std::string::npos ? "" : cause.error.substr(missing + kNoEndpoint.size());
    for (const std::string& name : {address, is_elsewhere ? "" : cause.peer, target}) {
      if (const auto found = services_.find(name); found != services_.end()) return found->second;
    }
    return {};
  }

  /// Empty unless the traces single out one instance of several.
  std::string instance_of(const SymptomCause& cause, const std::string& service) const {
    const auto size = sizes_.find(service);
    if (size == sizes_.end() || size->second < 2 || cause.traces < kMinInstanceTraces) return {};
    const auto found = instances_.find(cause.instance);
    return found == instances_.end() ? cause.instance : found->second;
  }

 private:
  std::map<std::string, std::string> services_;
  std::map<std::string, std::string> instances_;
  std::map<std::string, std::string> owners_;
  std::map<std::string, std::size_t> sizes_;
  std::set<std::string> sleepers_;
};

Origin origin_of(const SymptomCause& cause, const Roster& roster) {
  const bool is_weak = cause.is_wait || cause.is_overload;
  if (cause.kind == BlamedKind::kBroker) {
    // It may be the platform's own broker, which the dashboard asks itself.
    const bool may_be_own = cause.peer.empty() || cause.peer == "kafka" || cause.peer == "rabbitmq";
    const std::string name = cause.peer + (cause.address.empty() ? "" : " at " + cause.address);
    return {"broker/" + cause.peer + cause.address, name.empty() ? "the event broker" : "the broker " + name, "",
            may_be_own};
  }
  const std::string own = full_name_of(cause);
  if (cause.kind == BlamedKind::kService) {
    Origin origin = service_origin(own, roster.instance_of(cause, cause.service), is_weak);
    origin.service = cause.service;
    return origin;
  }
  if (cause.database_system == "sqlite") return {"service/" + own, "the database of " + own, cause.service, is_weak};
  const std::string service = roster.service_of(cause);
  if (cause.kind == BlamedKind::kDatabase) {
    const std::string name = fmt::format("the database {} of {}", cause.peer, cause.service);
    if (!service.empty()) return {"service/" + service, fmt::format("{} ({})", service, name), service};
    if (cause.address.empty()) return {"database/" + cause.peer, name};
    return {"database/" + cause.address, fmt::format("{} at {}", name, cause.address)};
  }
  if (service.empty()) return {"external/" + cause.peer, "the outside API " + cause.peer};
  Origin origin = service_origin(service, roster.instance_of(cause, service), true);
  origin.hides_calls = true;
  return origin;
}

std::string cause_text(const SymptomCause& cause) {
  if (cause.calls > 0) {
    return fmt::format("{} makes {} calls such as {}, which take {}", cause.service, cause.calls, cause.operation,
                       seconds_text(cause.seconds));
  }
  std::string text = cause.operation;
  if (cause.kind == BlamedKind::kService || cause.database_system == "sqlite") {
    text += " in " + cause.service;
  } else {
    text += fmt::format("{}{} called by {}", cause.peer.empty() ? "" : " at ", cause.peer, cause.service);
  }
  if (!cause.is_wait) return text + ": " + (cause.error.empty() ? "failed without a message" : cause.error);
  text += fmt::format(" takes {}{}", seconds_text(cause.seconds),
                      cause.kind == BlamedKind::kService ? " outside any call" : "");
  return cause.error.empty() ? text : text + ": " + cause.error;
}

std::string operation_text(const Symptom& symptom) {
  if (symptom.operation.empty()) return full_name_of(symptom);
  return symptom.operation + (symptom.service == "gateway" ? "" : " of " + full_name_of(symptom));
}

std::string title_of(const Symptom& symptom) {
  const std::string share = percent_text(share_of(symptom));
  if (symptom.kind == WorkKind::kCall)
    return fmt::format("{} fails {} of the calls from {}", symptom.operation, share, full_name_of(symptom));
  const std::string name = operation_text(symptom);
  const std::string_view unit = symptom.kind == WorkKind::kRequest ? "requests"
                                : symptom.kind == WorkKind::kEvent ? "deliveries"
                                                                   : "runs";
  if (!symptom.seconds) return fmt::format("{} fails for {} of {}", name, share, unit);
  return fmt::format("{} takes {} instead of {} for {} of {}", name, seconds_text(*symptom.seconds),
                     seconds_text(symptom.usual_seconds.value_or(0)), share, unit);
}

std::string doubt_about(const Symptom& symptom, const SymptomCause& cause, const Origin& origin) {
  // Two causes that share the traces between them are two faults, and no doubt.
  const std::size_t named = symptom.causes[0].traces + (symptom.causes.size() > 1 ? symptom.causes[1].traces : 0);
  if (2 * cause.traces <= symptom.traces && 4 * named < 3 * symptom.traces)
    return fmt::format("{} of the {} traces that were read lead there", cause.traces, symptom.traces);
  if (cause.traces < kMinSureTraces)
    return cause.traces == 1 ? "only one trace leads there" : fmt::format("only {} traces lead there", cause.traces);
  // One instance's errors are its own. Its waits need not be: a few slow requests may have met it by chance.
  if (cause.kind == BlamedKind::kPeer && !origin.service.empty() && (origin.name == origin.service || cause.is_wait))
    return fmt::format("{} has sent no spans for these requests, so the cause may lie in what it calls",
                       origin.service);
  // Many drivers make a span for a statement, but none for connecting.
  if (const std::string error = lower_case(cause.error);
      cause.kind == BlamedKind::kService && (error.contains("connection refused") || error.contains("econnrefused") ||
                                             error.contains("connect to") || error.contains("connection to")))
    return fmt::format("{} cannot connect to something that no span shows, so the cause may lie there", cause.service);
  return {};
}

/// One symptom with one of its causes, or with none.
struct Case {
  const Symptom* symptom = nullptr;
  const SymptomCause* cause = nullptr;
  Evidence evidence = {};
};

Case case_of(const Symptom& symptom, const SymptomCause& cause, const Roster& roster) {
  Case made{&symptom, &cause};
  // If nearly all requests suffer, the traces have met one instance by the rhythm of the balancer, or it is the only
  // one that gets any.
  SymptomCause placed = cause;
  if (10 * symptom.bad > 9 * symptom.all) placed.instance.clear();
  Evidence& evidence = made.evidence = {.origin = origin_of(placed, roster),
                                        .victims = cause.callers,
                                        .lasts = cause.lasts,
                                        .traces = cause.traces,
                                        .trace_id = cause.trace_id,
                                        .is_wait = cause.is_wait};
  evidence.share = share_of(symptom);
  if (cause.kind == BlamedKind::kService && !evidence.origin.is_weak)
    evidence.error = cause.error.substr(0, cause.error.find_first_of("0123456789'\""));
  evidence.inner_ids = {id_of(symptom, full_name_of(cause), cause.operation)};
  evidence.victims.push_back(cause.service);
  std::erase(evidence.victims, evidence.origin.service);
  evidence.doubt = doubt_about(symptom, cause, evidence.origin);
  // Users feel a failure more than a delay, and a late event more than one delivery.
  evidence.distance =
      symptom.kind == WorkKind::kRequest ? 2 * cause.depth + (symptom.seconds ? 1 : 0) : 2 * kFarFromUsers;
  return made;
}

bool is_explained_by(const Case& inner, const Case& outer) {
  if (&inner == &outer || !inner.cause || !outer.cause || inner.evidence.origin.id != outer.evidence.origin.id)
    return false;
  const WorkKind kind = inner.symptom->kind;
  if (outer.symptom->is_stale && !inner.symptom->is_stale) return false;
  if (kind == WorkKind::kCall && outer.symptom->kind != WorkKind::kCall) return true;
  return kind == outer.symptom->kind && (kind == WorkKind::kCall || inner.cause->operation == outer.cause->operation) &&
         outer.cause->depth < inner.cause->depth && (!outer.symptom->seconds || inner.symptom->seconds);
}

Problem problem_of(const Case& one) {
  const Symptom& symptom = *one.symptom;
  const bool is_felt = symptom.kind == WorkKind::kRequest || (symptom.kind == WorkKind::kEvent && !symptom.seconds);
  // Events are delivered again.
  const bool is_error = is_felt && (symptom.kind == WorkKind::kRequest || one.evidence.lasts == true);
  const std::int64_t since = one.cause ? one.cause->since : symptom.since;
  Problem problem{.id = id_of(symptom, full_name_of(symptom), symptom.operation),
                  .severity = is_error ? Severity::kError : Severity::kWarning,
                  .title = title_of(symptom),
                  .since = format_time(std::chrono::system_clock::time_point(std::chrono::milliseconds(since))),
                  .service = symptom.service,
                  .role = is_felt ? Role::kFault : Role::kNotice};
  if (!one.cause) {
    problem.cause = fmt::format("{} of the latest {}, none of whose traces is stored", symptom.bad, symptom.all);
    problem.link =
        fmt::format("#/traces?service={}{}", http::percent_encode(symptom.service), symptom.seconds ? "" : "&errors=1");
    problem.link_text = "Show traces";
    return problem;
  }
  const Origin& origin = one.evidence.origin;
  problem.id += "/" + origin.id;
  problem.service = origin.service.empty() ? one.cause->service : origin.service;
  problem.cause = cause_text(*one.cause);
  problem.link = fmt::format("#/trace/{}?span={}", http::percent_encode(one.cause->trace_id),
                             http::percent_encode(one.cause->span_id));
  problem.link_text = "Show a trace";
  return problem;
}

// A route of the gateway may be so wide that one operation's failures are only a few of its requests.
void add_case(const Case& outer, const std::vector<Case>& cases, OverviewFacts& facts) {
  Case one = outer;
  one.evidence.is_stale = one.symptom->is_stale;
  const Symptom* narrower = nullptr;
  for (const Case& inner : cases) {
    const Symptom& symptom = *inner.symptom;
    if (symptom.kind != one.symptom->kind || !is_explained_by(inner, outer)) continue;
    if (inner.evidence.lasts == true) one.evidence.lasts = true;
    if (symptom.seconds.has_value() != one.symptom->seconds.has_value()) continue;
    one.evidence.inner_ids.push_back(id_of(symptom, full_name_of(symptom), symptom.operation));
    if (symptom.kind == WorkKind::kRequest && share_of(symptom) >= 2 * share_of(*one.symptom) &&
        (narrower == nullptr || symptom.bad > narrower->bad))
      narrower = &symptom;
  }
  Problem& problem = facts.problems.emplace_back(problem_of(one));
  if (narrower != nullptr)
    problem.title += fmt::format(" ({}: {})", operation_text(*narrower), percent_text(share_of(*narrower)));
  facts.evidence.emplace(problem.id, std::move(one.evidence));
}

std::string counted_requests(bool only_failed, std::chrono::seconds window) {
  const auto growth = [window](const std::string& counter) { return growth_expression(counter, window); };
  return fmt::format(
      "sum by (service) ({} or {})",
      growth(
          fmt::format(R"(http_server_request_duration_seconds_count{{http_route!~"/metrics|/health|/ready"{}}})",
                      only_failed ? R"(, http_response_status_code=~"5..", http_response_status_code!~"50[15]")" : "")),
      growth(fmt::format(R"(grpc_server_handled_total{{grpc_service!~"grpc[.].+"{}}})",
                         only_failed
                             ? R"(, grpc_code=~"Unknown|DeadlineExceeded|Unimplemented|Internal|Unavailable|DataLoss")"
                             : "")));
}

// Tracing may be off, sampled or sent elsewhere.
Task<std::map<std::string, CountedFailures>> read_counted_failures(QueryProxy* query) {
  std::map<std::string, CountedFailures> counted;
  const std::string failures = counted_requests(true, kCountedWindow);
  // Few series count failures, so this is much cheaper than the share.
  if ((co_await query_now(query, failures + " > 0")).empty()) co_return counted;
  const std::vector<MetricSeries> shares = co_await query_now(
      query, fmt::format("{} / {} >= {}", failures, counted_requests(false, kCountedWindow), kMinCountedShare));
  for (const MetricSeries& series : shares) counted[series.label("service")].share = series.last();
  counted.erase("");
  constexpr std::chrono::seconds kStep{15};
  const std::vector<MetricSeries> steps =
      co_await query_range(query, counted_requests(true, kStep) + " > 0", MetricRange::last(2 * kCountedWindow, kStep));
  for (const MetricSeries& series : steps) {
    const auto found = counted.find(series.label("service"));
    // The counters lag behind the spans, so failures that have ceased must not pass for untraced ones.
    const bool goes_on = system_now() - series.values.rbegin()->first < 2 * kStep;
    if (found != counted.end())
      found->second.lasts = goes_on && series.values.size() >= 4 && found->second.share >= 2 * kMinCountedShare;
  }
  co_return counted;
}

void add_silent_consumer(const SilentConsumer& silent, OverviewFacts& facts) {
  const Problem& problem = facts.problems.emplace_back(
      Problem{.id = fmt::format("events/silent/{}/{}", silent.service, silent.destination),
              .severity = Severity::kError,
              .title = fmt::format("{} has stopped handling the messages of {}", silent.service, silent.destination),
              .cause = fmt::format("{} have been sent since it finished the last one", silent.waiting),
              .since = format_time(std::chrono::system_clock::time_point(std::chrono::milliseconds(silent.since))),
              .link = "#/logs?service=" + http::percent_encode(silent.service),
              .link_text = "Show its log",
              .service = silent.service,
              .role = Role::kWaiting,
              .about = silent.service});
  facts.evidence[problem.id].lasts = true;
}

void add_counted_failures(const Symptoms& symptoms, OverviewFacts& facts) {
  std::set<std::string> reported;
  for (const Symptom& symptom : symptoms.traced.symptoms) {
    if (symptom.kind == WorkKind::kRequest && !symptom.seconds) reported.insert(symptom.service);
  }
  for (const auto& [service, counted] : symptoms.counted) {
    if (reported.contains(service)) continue;
    // The gateway's failures are mostly those of a service.
    const bool is_gateway = service == "gateway";
    facts.problems.push_back({.id = "requests/" + service,
                              .severity = Severity::kError,
                              .title = fmt::format("{} fails {} of its requests", service, percent_text(counted.share)),
                              .cause = "its metrics count server errors in the last minute",
                              .link = "#/logs?service=" + http::percent_encode(service),
                              .link_text = "Show its log",
                              .service = service,
                              .role = Role::kWaiting,
                              .about = is_gateway ? "" : service});
    facts.evidence[facts.problems.back().id] = {.doubt = "there are no traces of these requests",
                                                .lasts = counted.lasts};
  }
}

}  // namespace

Task<Symptoms> read_symptoms(QueryProxy* query) {
  Result<SymptomReport> answer = co_await query->get<SymptomReport>("/api/analysis/symptoms").result();
  if (!answer && answer.error().code() != Code::kNotFound) co_await answer.error();
  Symptoms symptoms;
  if (answer) symptoms.traced = *std::move(answer);
  symptoms.counted = co_await read_counted_failures(query);
  co_return symptoms;
}

void add_symptoms(Symptoms symptoms, OverviewFacts& facts) {
  const Roster roster(facts);
  roster.rename(symptoms.traced.symptoms);
  for (const auto& [service, instance] : symptoms.traced.working) {
    if (!roster.knows(service, instance)) facts.traced_only.push_back(service);
  }
  for (const SilentConsumer& silent : symptoms.traced.silent) add_silent_consumer(silent, facts);
  if (!symptoms.traced.gap.empty())
    facts.problems.push_back(
        {.id = "symptoms/incomplete", .title = "Some problems may be missing", .cause = symptoms.traced.gap});
  std::map<std::string, std::vector<Case>> by_origin;
  for (const Symptom& symptom : symptoms.traced.symptoms) {
    if (symptom.all == 0) continue;
    for (const SymptomCause& cause : symptom.causes) {
      Case made = case_of(symptom, cause, roster);
      if (symptom.seconds && symptom.bad < kMinSlowAtSleeper && roster.may_sleep(made.evidence.origin.service))
        continue;
      by_origin[made.evidence.origin.id].push_back(std::move(made));
    }
    if (!symptom.causes.empty()) continue;
    by_origin[""].push_back({&symptom,
                             nullptr,
                             {.origin = service_origin(symptom.service, {}, true),
                              .doubt = "no trace of it is stored",
                              .lasts = symptom.lasts}});
  }
  for (const auto& [origin, cases] : by_origin) {
    for (const Case& one : cases) {
      if (std::ranges::none_of(cases, [&](const Case& outer) { return is_explained_by(one, outer); }))
        add_case(one, cases, facts);
    }
  }
  add_counted_failures(symptoms, facts);
}

}  // namespace skerry::platform::dashboard
