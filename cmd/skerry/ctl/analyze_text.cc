// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/analyze_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>
#include <optional>
#include <utility>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/collector/analysis_reports.h"
#include "platform/operations/printable_text.h"
#include "platform/settings/setting_types.h"
#include "skerry/base/json.h"
#include "skerry/events/cloud_event.h"

namespace skerry::cmd {
namespace {

namespace reports = platform::collector;

std::optional<std::time_t> latest_local_time(const std::string& text, std::time_t now) {
  std::tm local{};
  ::localtime_r(&now, &local);
  local.tm_sec = 0;
  const char* end = ::strptime(text.c_str(), std::ranges::count(text, ':') == 1 ? "%H:%M" : "%H:%M:%S", &local);
  if (end == nullptr || *end != '\0') return std::nullopt;
  local.tm_isdst = -1;
  std::tm yesterday = local;
  --yesterday.tm_mday;
  const std::time_t today = std::mktime(&local);
  return today <= now ? today : std::mktime(&yesterday);
}

std::string ms_text(std::optional<double> ms) {
  if (!ms) return "-";
  return *ms >= 999.5 ? fmt::format("{:.2f}s", *ms / 1000) : fmt::format("{:.3g}ms", *ms);
}

std::string percent_text(double ratio) { return fmt::format("{:.1f}%", ratio * 100); }
std::string or_dash(const std::string& text) { return text.empty() ? "-" : text; }
std::string unix_ms_text(std::int64_t time) {
  return platform::time_text(std::chrono::sys_time<std::chrono::milliseconds>(std::chrono::milliseconds(time)));
}

std::string traffic_text(const reports::TrafficReport& report, bool is_graph) {
  TextTable table({is_graph ? "CLIENT" : "SERVICE", is_graph ? "SERVER" : "OPERATION", is_graph ? "TYPE" : "KIND",
                   "PER SECOND", "ERRORS", "P50", "P95", "P99"});
  for (const reports::Traffic& row : report.rows) {
    table.add({is_graph ? row.client : row.service, is_graph ? row.service : row.operation,
               or_dash(is_graph ? row.connection_type : row.kind), fmt::format("{:.2f}", row.requests_per_second),
               percent_text(row.error_ratio), ms_text(row.p50_ms), ms_text(row.p95_ms), ms_text(row.p99_ms)});
  }
  return table.empty() ? "no sampled spans in this window; new spans take about 15 seconds to appear\n" : table.text();
}

std::string critical_path_text(const reports::CriticalPath& path) {
  TextTable table({"SHARE", "TIME", "SERVICE", "OPERATION"});
  for (const reports::PathShare& row : path.operations) {
    table.add({percent_text(row.share), ms_text(row.duration_ms), row.service, row.operation});
  }
  return fmt::format("trace {} took {}{}\n{}", platform::one_line(path.trace_id), ms_text(path.duration_ms),
                     path.complete ? "" : "; some of its spans are missing", table.text());
}

std::string releases_text(const reports::ReleaseList& list) {
  TextTable table({"VERSION", "FIRST SEEN", "LAST SEEN"});
  for (const reports::ReleaseSeen& row : list.releases) {
    table.add({or_dash(row.version), unix_ms_text(row.first_seen), unix_ms_text(row.last_seen)});
  }
  return table.text();
}

std::string comparison_text(const reports::ReleaseComparison& comparison) {
  const auto words = [](std::string text) {
    std::ranges::replace(text, '_', ' ');
    return text;
  };
  const auto errors = [](const reports::OperationSample& one) {
    return one.spans == 0 ? "-" : percent_text(static_cast<double>(one.errors) / static_cast<double>(one.spans));
  };
  TextTable table({"OPERATION", "KIND", "SPANS", "ERRORS", "P50", "SELF P50", "FINDINGS"});
  for (const reports::OperationComparison& row : comparison.operations) {
    table.add({row.operation, or_dash(row.kind), fmt::format("{} > {}", row.baseline.spans, row.candidate.spans),
               errors(row.baseline) + " > " + errors(row.candidate),
               ms_text(row.baseline.p50_ms) + " > " + ms_text(row.candidate.p50_ms),
               ms_text(row.baseline.self_p50_ms) + " > " + ms_text(row.candidate.self_p50_ms),
               or_dash(words(fmt::to_string(fmt::join(row.findings, ", "))))});
  }
  return fmt::format("{} compared with {}: {}\n{}", platform::one_line(comparison.candidate),
                     platform::one_line(comparison.baseline), platform::one_line(words(comparison.verdict)),
                     table.text());
}

std::string anomalies_text(const reports::AnomalyReport& report) {
  if (report.examined == 0) return "there is not enough history; it takes five windows before this one\n";
  TextTable table({"SCORE", "SERVICE", "USUAL", "THEN", "WHAT"});
  for (const reports::Anomaly& row : report.anomalies) {
    const std::string_view unit = row.measure == "rate" ? "/s" : "";
    const std::string_view prefix = row.kind == "log" ? "log " : row.measure == "mean" ? "mean of " : "";
    table.add({fmt::format("{:.1f}", row.score), or_dash(row.service), fmt::format("{:.3g}{}", row.usual, unit),
               fmt::format("{:.3g}{}", row.value, unit), fmt::format("{}{}", prefix, row.subject)});
  }
  return fmt::format("{} to {}: examined {} series and log patterns{}\n{}", unix_ms_text(report.from),
                     unix_ms_text(report.to), report.examined, report.truncated ? ", and left out others" : "",
                     table.empty() ? "nothing is unusual\n" : table.text());
}

template <class Report>
Result<std::string> report_text(std::string_view json, auto format) {
  const Result<Report> report = parse_json<Report>(json);
  if (!report) return fail(Error::internal("unexpected answer from the collector: {}", report.error().message()));
  return format(*report);
}

}  // namespace

Result<std::string> analysis_time(const std::string& text, std::chrono::system_clock::time_point now) {
  if (const auto local = latest_local_time(text, std::chrono::system_clock::to_time_t(now)))
    return std::to_string(*local);
  if (const auto ago = platform::parse_duration_setting(text)) {
    const auto time = std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch()) - *ago;
    return fmt::format("{:.3f}", std::chrono::duration<double>(time).count());
  }
  if (events::parse_time(text) || text.find_first_not_of("0123456789.") == std::string::npos) return text;
  return fail(Error::invalid_argument("expected a time such as 12:04, 10m or 2026-01-02T12:04:00Z, got \"{}\"", text));
}

Result<std::string> analysis_text(std::string_view analysis, std::string_view json) {
  if (analysis == "critical-path") return report_text<reports::CriticalPath>(json, critical_path_text);
  if (analysis == "releases") return report_text<reports::ReleaseList>(json, releases_text);
  if (analysis == "compare") return report_text<reports::ReleaseComparison>(json, comparison_text);
  if (analysis == "anomalies") return report_text<reports::AnomalyReport>(json, anomalies_text);
  return report_text<reports::TrafficReport>(
      json, [&](const reports::TrafficReport& report) { return traffic_text(report, analysis == "graph"); });
}

}  // namespace skerry::cmd
