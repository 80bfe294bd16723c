// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/rules/generated_rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "platform/collector/metrics/promql/literals.h"
#include "skerry/base/utf8.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::collector::alerts {
namespace {

/// A low objective times a high factor is over 100%, which no outage could reach.
constexpr double kMaxBadShare = 0.9;

// The codes that are the server's fault, as in the status of spans.
constexpr std::string_view kServerFaultCodes =
    R"(grpc_code=~"Unknown|DeadlineExceeded|Unimplemented|Internal|Unavailable|DataLoss")";

constexpr std::string_view kRequestSpans =
    R"re(span_kind="SPAN_KIND_SERVER", span_name!~"/?grpc[.].+|([A-Z]+ )?/(healthz?|readyz?|livez?|metrics)")re";

std::string yaml_quoted(std::string_view text) {
  std::string quoted;
  append_json_string(quoted, text);
  return quoted;
}

std::string group_text(std::string_view name, std::chrono::milliseconds interval) {
  return fmt::format("  - name: {}\n    interval: {}\n    rules:\n", yaml_quoted(name),
                     promql::format_duration(interval));
}

std::string expression_text(std::string_view expression) {
  std::string text = "        expr: |-\n          ";
  for (const char character : expression) {
    text += character;
    if (character == '\n') text.append(10, ' ');
  }
  return text + '\n';
}

std::string alert_text(std::string_view name, std::string_view expression, std::chrono::milliseconds pending_for,
                       std::string_view labels, std::string_view summary, std::string_view description) {
  return fmt::format(
      "      - alert: {}\n{}        for: {}\n        labels: {{{}}}\n        annotations:\n          summary: {}\n"
      "          description: {}\n",
      name, expression_text(expression), promql::format_duration(pending_for), labels, yaml_quoted(summary),
      yaml_quoted(description));
}

/// Writes the group of one service. Counters are read once, by recording rules with a short range; the windows of up to
/// three days then read one series each.
class ServiceRules {
 public:
  ServiceRules(const AlertSettings& settings, const MonitoredService& service)
      : settings_(settings.generated_rules),
        interval_(settings.evaluation_interval),
        service_(service),
        range_(promql::format_duration(settings_.rate_window)),
        job_("job=" + yaml_quoted(service.name)),
        owner_("service=" + yaml_quoted(service.name)) {}

  std::string write() && {
    text_ = group_text("service-" + service_.name, interval_);
    alert(kServiceDownAlert, down_expression(), settings_.down_for, "severity: critical", service_.name + " is down",
          fmt::format("No instance of {} has answered a scrape for {}.", service_.name,
                      promql::format_duration(settings_.down_for)));
    std::vector<std::string> absent;
    if (service_.slo.availability) {
      write_availability(*service_.slo.availability);
      absent.push_back(fmt::format("absent({})", recorded("failed_requests")));
    }
    if (service_.slo.latency) {
      write_latency(*service_.slo.latency);
      absent.push_back(fmt::format("absent({})", recorded("slow_requests")));
    }
    if (absent.empty()) return std::move(text_);
    alert(kMetricsAbsentAlert, fmt::format("{}", fmt::join(absent, "\nor ")), settings_.absent_for, "severity: warning",
          fmt::format("The objectives of {} are not measured", service_.name),
          fmt::format("{} has reported no request metrics for {}, so its burn-rate alerts cannot fire.", service_.name,
                      promql::format_duration(settings_.absent_for)));
    return std::move(text_);
  }

 private:
  std::string down_expression() const {
    std::string down = fmt::format("absent(up{{{}}} == 1)", job_);
    if (service_.slo.availability || service_.slo.latency) return down;
    // A service without objectives may have no metrics at all, so it must have been a target.
    return fmt::format("{}\nand on () (last_over_time(up{{{}}}[10m]) or ALERTS{{alertname=\"{}\", {}}})", down, job_,
                       kServiceDownAlert, owner_);
  }

  std::string recorded(std::string_view what) const {
    return fmt::format("service:{}:rate{}{{{}}}", what, range_, owner_);
  }

  std::string rate(std::string_view metric, std::vector<std::string_view> matchers) const {
    std::erase(matchers, "");
    return fmt::format("rate({}{{{}}}[{}])", metric, fmt::join(matchers, ", "), range_);
  }

  std::string grpc_rate(std::string_view metric, std::string_view first = "", std::string_view second = "") const {
    return rate(metric, {job_, R"(grpc_service!~"grpc[.].+")", first, second});
  }

  std::string attempts(std::string_view metric, std::string_view more = "") const {
    return fmt::format("sum by (target) ({})", rate(metric, {"target=" + yaml_quoted(service_.name), more}));
  }

  std::string spans(std::string_view metric, std::string_view more = "") const {
    return fmt::format("sum by (service) ({})", rate(metric, {owner_, kRequestSpans, more}));
  }

  // The gateway and the spans each see a part of the requests, often the same ones. So the larger figure counts.
  static std::string own_or_observed(std::string_view own, std::string_view at_gateway, std::string_view in_spans) {
    return fmt::format("{}\nor max(\n  {}\n  or {}\n)", own, at_gateway, in_spans);
  }

  void record(std::string_view what, std::string_view expression) {
    text_ += fmt::format("      - record: service:{}:rate{}\n", what, range_);
    text_ += expression_text(expression);
    text_ += fmt::format("        labels: {{service: {}}}\n", yaml_quoted(service_.name));
  }

  void alert(std::string_view name, std::string_view expression, std::chrono::milliseconds pending_for,
             std::string_view labels, std::string_view summary, std::string_view description) {
    text_ += alert_text(name, expression, pending_for,
                        fmt::format("service: {}, {}", yaml_quoted(service_.name), labels), summary, description);
  }

  void write_availability(double objective) {
    constexpr std::string_view kHttp = "http_server_request_duration_seconds_count";
    constexpr std::string_view kGrpc = "grpc_server_handled_total";
    // Only the gateway knows of the requests that the service never answered. A scrape renames its label `service`
    // if the target has one too.
    const auto at_gateway = [&](std::string_view matcher) {
      return rate("gateway_upstream_failures_total", {matcher, R"(code=~"UNAVAILABLE|DEADLINE_EXCEEDED")"});
    };
    const std::string unanswered = at_gateway(owner_) + "\n  or " + at_gateway("exported_" + owner_);
    constexpr std::string_view kSum = "sum(\n  {}\n  or {}\n)";
    const std::string own = fmt::format(kSum, rate(kHttp, {job_}), grpc_rate(kGrpc));
    const std::string own_failures = fmt::format(kSum, rate(kHttp, {job_, R"(http_response_status_code=~"5..")"}),
                                                 grpc_rate(kGrpc, kServerFaultCodes));
    constexpr std::string_view kAttempts = "gateway_attempts_total";
    constexpr std::string_view kSpans = "traces_spanmetrics_calls_total";
    const std::string answered = own_or_observed(own, attempts(kAttempts, R"(status=~"[0-9]+")"), spans(kSpans));
    // The series of an error code does not exist until that error occurs.
    const std::string failed =
        own_or_observed(fmt::format("{}\nor 0 * {}", own_failures, own), attempts(kAttempts, R"(status=~"5..")"),
                        spans(kSpans, R"(status_code="STATUS_CODE_ERROR")"));
    constexpr std::string_view kTotal = "sum(\n{}\nor {}\n)";
    record("requests", fmt::format(kTotal, answered, unanswered));
    record("failed_requests",
           fmt::format(kTotal, failed, unanswered) + fmt::format("\nor 0 * sum({})", recorded("requests")));
    write_burn_alerts(kErrorBurnAlert, "failed_requests", "requests", objective, "is failing requests", "failed");
  }

  // Streams and WebSockets last as long as their clients want.
  std::string timed(std::string_view suffix, std::string_view bound) const {
    return fmt::format(
        "sum(\n  {}\n  or {}\n)",
        rate(fmt::format("http_server_request_duration_seconds_{}", suffix),
             {job_, R"(http_response_status_code!="101")", bound}),
        grpc_rate(fmt::format("grpc_server_handling_seconds_{}", suffix), R"(grpc_type="unary")", bound));
  }

  /// `series` returns the rate of a histogram's series, given its suffix and a matcher for its bound.
  template <class Series>
  static std::string slower_than(std::chrono::milliseconds threshold, Series series) {
    // Prometheus 3 stores le="1" as le="1.0".
    const auto within = [&](double bound) {
      const std::string number = promql::format_float(bound);
      return series("bucket",
                    fmt::format(fmt::runtime(number.contains('.') ? "le=\"{}\"" : "le=~\"{}([.]0)?\""), number));
    };
    const double seconds = static_cast<double>(threshold.count()) / 1000;
    const telemetry::Buckets bounds = telemetry::default_buckets();
    const auto upper = std::ranges::lower_bound(bounds, seconds);
    std::string fast = within(*upper);
    if (*upper != seconds) {
      // Interpolates within the bucket, like histogram_quantile.
      const double lower = *(upper - 1);
      const double share = (seconds - lower) / (*upper - lower);
      fast = fmt::format("{:.12g} * {} - {:.12g} * {}", 1 - share, within(lower), share, fast);
    }
    return fmt::format("clamp_min({} - {}, 0)", series("count", ""), fast);
  }

  void write_latency(std::chrono::milliseconds threshold) {
    const auto own = [this](std::string_view suffix, std::string_view bound) { return timed(suffix, bound); };
    const auto at_gateway = [this](std::string_view suffix, std::string_view bound) {
      return attempts(fmt::format("gateway_attempt_seconds_{}", suffix), bound);
    };
    const auto in_spans = [this](std::string_view suffix, std::string_view bound) {
      return spans(fmt::format("traces_spanmetrics_latency_{}", suffix), bound);
    };
    record("timed_requests", own_or_observed(own("count", ""), at_gateway("count", ""), in_spans("count", "")));
    record("slow_requests", own_or_observed(slower_than(threshold, own), slower_than(threshold, at_gateway),
                                            slower_than(threshold, in_spans)));
    write_burn_alerts(kLatencyBurnAlert, "slow_requests", "timed_requests", service_.slo.latency_target, "is slow",
                      "took longer than " + promql::format_duration(threshold));
  }

  // For whoever shows the remaining budget. `window` completes the names of the other recorded series.
  void write_objective(bool is_latency, double percent) {
    text_ += "      - record: service:objective:ratio\n";
    text_ += expression_text(fmt::format("vector({:.12g})", percent / 100));
    text_ += fmt::format(
        "        labels: {{service: {}, window: {}, objective: {}}}\n", yaml_quoted(service_.name), range_,
        is_latency ? "latency, threshold: " + promql::format_duration(*service_.slo.latency) : "availability");
  }

  void write_burn_alerts(std::string_view name, std::string_view bad, std::string_view all, double objective,
                         std::string_view state, std::string_view outcome) {
    const double budget = 100 - objective;
    write_objective(name == kLatencyBurnAlert, objective);
    for (const BurnRateWindow& window : settings_.windows) {
      const std::string long_window = promql::format_duration(window.long_);
      const std::string short_window = promql::format_duration(window.short_);
      const auto sum = [&](std::string_view what, std::string_view range) {
        return fmt::format("sum_over_time({}[{}])", recorded(what), range);
      };
      const auto burns = [&](std::string_view range) {
        return fmt::format("{}\n  / {} > {:.10g}", sum(bad, range), sum(all, range),
                           std::min(kMaxBadShare, window.factor * budget / 100));
      };
      // A sum of rates times the seconds between them is a number of requests.
      const auto at_least = [&](std::string_view what, std::size_t count) {
        return fmt::format("{} * {} >= {}", sum(what, long_window), static_cast<double>(interval_.count()) / 1000,
                           count);
      };
      alert(name,
            fmt::format("{}\nand {}\nand {}\nand {}", burns(long_window), burns(short_window),
                        at_least(all, settings_.min_requests), at_least(bad, settings_.min_bad_requests)),
            window.for_,
            fmt::format("severity: {}, {}: {}, {}: {}", yaml_quoted(window.severity), kLongWindowLabel, long_window,
                        kShortWindowLabel, short_window),
            fmt::format("{} {}", service_.name, state),
            fmt::format("{{{{ $value | humanizePercentage }}}} of the requests to {} {} in the last {}. The objective "
                        "allows {:.10g}%.",
                        service_.name, outcome, long_window, budget));
    }
  }

  const GeneratedRuleSettings& settings_;
  const std::chrono::milliseconds interval_;
  const MonitoredService& service_;
  const std::string range_;
  const std::string job_;
  const std::string owner_;
  std::string text_;
};

/// Writes the group for the platform's own troubles. Each alert has the labels of the process that reports the trouble.
class PlatformRules {
 public:
  explicit PlatformRules(const AlertSettings& settings)
      : settings_(settings), range_(promql::format_duration(settings.generated_rules.rate_window)) {}

  std::string write() && {
    text_ = group_text("platform", settings_.evaluation_interval);
    // The rules of the services depend on the store, so this one always comes with them.
    alert("CollectorCannotWrite", grows("skerry_collector_failed_writes_total"), "critical",
          "The collector cannot store {{ $labels.store }}",
          "Writes to its data directory fail. Free some disk space, or see the collector's log for another cause.");
    if (!settings_.generated_rules.platform) return std::move(text_);
    write_stores();
    write_alerting();
    write_services();
    return std::move(text_);
  }

 private:
  std::string grows(std::string_view counter) const { return fmt::format("increase({}[{}]) > 0", counter, range_); }

  // For what is counted once, and possibly before the first scrape.
  static std::string grew_in_last_hour(std::string_view counter) {
    return fmt::format("increase({0}[1h]) > 0\nor ({0} > 0 unless last_over_time({0}[1h] offset 1h))", counter);
  }

  // For what also happens once in a while when all is well, as at a restart.
  std::string keeps_growing(std::string_view counter) const {
    return fmt::format("({}\n  and increase({}[{}] offset {}) > 0)", grows(counter), counter, range_, range_);
  }

  void alert(std::string_view name, std::string_view expression, std::string_view severity, std::string_view summary,
             std::string_view description) {
    text_ += alert_text(name, expression, settings_.generated_rules.down_for, fmt::format("severity: {}", severity),
                        summary, description);
  }

  void write_stores() {
    alert("CollectorDiskLow", "skerry_collector_disk_free_bytes < skerry_collector_min_free_bytes + 512 * 1024 * 1024",
          "warning", "The collector's disk is nearly full",
          "{{ $value | humanize1024 }}B are free. Free some disk space, or lower the quotas under `telemetry`.");
    alert("CollectorFilesDamaged",
          grew_in_last_hour("skerry_collector_damaged_series_files_total") + "\nor " +
              grew_in_last_hour("skerry_collector_damaged_log_blocks_total") + "\nor " +
              grew_in_last_hour("skerry_collector_damaged_span_bytes_total"),
          "warning", "The collector has found damaged files",
          "Queries miss the damaged parts. The metrics skerry_collector_damaged_* name the store. Check the disk, "
          "unless the collector or its machine has crashed.");
    alert("CollectorDropsSamples",
          grows(R"(skerry_collector_dropped_samples_total{reason!~"duplicate|disk|conflict|out_of_order"})") + "\nor " +
              keeps_growing(R"(skerry_collector_dropped_samples_total{reason=~"conflict|out_of_order"})"),
          "warning", "The collector drops samples ({{ $labels.reason }})",
          "Queries and alerts miss these samples. The collector's log names the sender and the next step.");
    alert("CollectorDropsLogLines", grows(R"(skerry_collector_log_lines_total{outcome="rejected"})"), "warning",
          "The collector rejects log lines",
          "A sender's service name is invalid, or more services send than telemetry.logs.max_services allows.");
    alert("CollectorDropsSpans",
          grows(R"(skerry_collector_spans_total{outcome="rejected"})") + "\nor " +
              grows(R"(skerry_collector_unmeasured_spans_total{reason="limit"})"),
          "warning", "The collector {{ if $labels.reason }}does not measure{{ else }}rejects{{ end }} some spans",
          "{{ if $labels.reason }}Raise the limits under telemetry.analysis.span_metrics.{{ else }}They are invalid or "
          "too large, or more services send than telemetry.traces.max_services allows.{{ end }}");
    alert("CollectorRefusesData", grows("skerry_collector_unreadable_total"), "warning",
          "The collector refuses OTLP {{ $labels.unit }}",
          "They are malformed or too large. The collector's log has the cause.");
    alert("CollectorSkipsTargets", "skerry_collector_skipped_targets > 0", "warning",
          "{{ $value }} targets are not scraped", "There are too many. Raise telemetry.metrics.scrape.max_targets.");
    alert("ElasticsearchFailing", keeps_growing("skerry_collector_elasticsearch_failed_requests_total"), "warning",
          "Requests to Elasticsearch keep failing",
          "Log lines wait on disk within their quotas. The collector's log has the cause.");
    alert("ElasticsearchMissesLogLines",
          grows(R"(skerry_collector_elasticsearch_lines_total{outcome=~"rejected|dropped"})"), "warning",
          "Log lines for Elasticsearch were {{ $labels.outcome }}", "The collector's log has the cause.");
  }

  void write_alerting() {
    alert("RulesFailing", keeps_growing("skerry_rule_evaluation_failures_total") + "\nor skerry_rule_files_invalid > 0",
          "warning", "A rule fails, or a rule file is refused",
          "Its alerts cannot begin or end. /api/v1/rules on the query port names the rule and the cause.");
    // A tenth of the evaluations of one group, since a busy moment may cost a few.
    const std::chrono::duration<double> interval = settings_.evaluation_interval;
    alert("RulesLate", fmt::format("rate(skerry_rule_group_iterations_missed_total[5m]) * {} > 0.1", interval.count()),
          "warning", "Rules miss their evaluations",
          "Their alerts begin and end late. The collector's log names the groups.");
    // A notification that has failed is sent again after the group interval.
    const std::string range = promql::format_duration(settings_.generated_rules.rate_window +
                                                      settings_.route.group_interval.value_or(std::chrono::minutes(5)));
    alert("NotificationsFailing",
          fmt::format(R"(increase(skerry_alert_notifications_total{{outcome="failed"}}[{}]) > 0)", range) + "\nor " +
              keeps_growing(R"(skerry_alertmanager_posts_total{outcome="failed"})") + "\nor " +
              grows("skerry_alerts_dropped_total"),
          "critical", "Alerts do not reach {{ or $labels.receiver $labels.alertmanager \"their receivers\" }}",
          "The collector's log has the cause.");
  }

  void write_services() {
    alert("ServiceDropsTelemetry",
          keeps_growing("skerry_otlp_dropped_total") + "\nor " + keeps_growing("skerry_telemetry_dropped_total"),
          "warning", "{{ $labels.job }} drops spans or log lines",
          "It makes them faster than it can export them, or the collector does not accept them.");
    alert("ConfigurationStale", "max by (job, service, document, reason) (skerry_config_stale) > 0", "warning",
          "{{ $labels.job }} keeps its last settings: {{ $labels.document }} is {{ $labels.reason }}",
          "The service's log has the cause.");
    alert("ResourceStale", "max by (job, service, resource) (skerry_resource_stale) > 0", "warning",
          "{{ $labels.job }} cannot reload {{ $labels.resource }}, and serves its last version",
          "The service's log has the cause. Correct it before a restart, which may fail in the same way.");
    alert("ConfigurationBusDown", "min_over_time(skerry_config_bus_down[1m]) > 0", "warning",
          "{{ $labels.job }} cannot listen to Spring Cloud Bus",
          "It sees changes only when it polls. The service's log has the cause.");
    const std::chrono::duration<double> max_age = settings_.generated_rules.max_outbox_age;
    alert("TaskOutboxStuck",
          fmt::format("max by (job, service, queue) (skerry_queue_outbox_oldest_seconds) > {}", max_age.count()),
          "warning", "The tasks that {{ $labels.job }} pushes to {{ $labels.queue }} do not reach the broker",
          "The oldest one has waited for {{ $value | humanizeDuration }}. The service's log has the cause.");
    alert("TasksLost", grew_in_last_hour("skerry_queue_lost_tasks_total"), "critical",
          "Kafka has deleted unfinished tasks of {{ $labels.queue }}",
          "Push them again. The log of {{ $labels.job }} names the topic.");
    alert("OutboxStuck", fmt::format("max by (job, service) (skerry_outbox_oldest_seconds) > {}", max_age.count()),
          "warning", "The events of {{ $labels.job }} are not published",
          "The oldest one has waited in the outbox for {{ $value | humanizeDuration }}. The service's log has the "
          "cause.");
    // While a group catches up, its oldest event gets younger.
    alert("ConsumerStuck",
          fmt::format("max by (job, service, group) ({0} > {1} and deriv({0}[{2}]) > 0)\n"
                      "unless on (group) skerry_events_paused > 0",
                      "skerry_events_oldest_unhandled_seconds", max_age.count(), range_),
          "warning", "The consumer group {{ $labels.group }} of {{ $labels.job }} is not catching up",
          "Its oldest event has waited for {{ $value | humanizeDuration }}. The service's log has the cause.");
    // The time of the scrape, because a short-lived certificate may have been renewed since.
    constexpr std::string_view kLeft =
        "tls_certificate_expiry_timestamp_seconds - timestamp(tls_certificate_expiry_timestamp_seconds)";
    // A certificate of platform.mtls is renewed at half of its lifetime, and is dated five minutes back.
    alert(
        "CertificateExpiring",
        fmt::format("{} > 0 < 14 * 86400\n"
                    "< (tls_certificate_expiry_timestamp_seconds - tls_certificate_start_timestamp_seconds - 300) / 4",
                    kLeft),
        "warning", "A certificate of {{ $labels.job }} expires in {{ $value | humanizeDuration }}",
        "Renew {{ $labels.file }}.");
    alert("CertificateExpired", fmt::format("{} <= 0", kLeft), "critical",
          "A certificate of {{ $labels.job }} has expired", "Peers refuse it. Renew {{ $labels.file }}.");
    alert("CertificateUnusable", keeps_growing("tls_reload_failures_total"), "warning",
          "{{ $labels.job }} cannot load a changed certificate",
          "It still uses the previous one. Its log says what is wrong with {{ $labels.file }}.");
  }

  const AlertSettings& settings_;
  const std::string range_;
  std::string text_;
};

std::vector<std::string> generate_groups(const AlertSettings& settings) {
  std::vector<std::string> groups;
  if (!settings.generated_rules.enabled) return groups;
  for (const MonitoredService& service : settings.services) groups.push_back(ServiceRules(settings, service).write());
  if (!groups.empty() || settings.generated_rules.platform) groups.push_back(PlatformRules(settings).write());
  return groups;
}

}  // namespace

std::string generate_rules(const AlertSettings& settings) {
  const std::vector<std::string> groups = generate_groups(settings);
  if (groups.empty()) return "groups: []\n";
  return fmt::format(
      "# Generated by `skerry rules print`. Each service must be scraped with its name as the job, at least twice in "
      "{}.\ngroups:\n{}",
      promql::format_duration(settings.generated_rules.rate_window), fmt::join(groups, ""));
}

std::vector<std::string> generate_rule_files(const AlertSettings& settings) {
  std::vector<std::string> files = generate_groups(settings);
  for (std::string& file : files) file.insert(0, "groups:\n");
  return files;
}

}  // namespace skerry::platform::collector::alerts
