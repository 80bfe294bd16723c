// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/status_text.h"

#include <algorithm>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/dashboard/overview_report.h"
#include "platform/operations/printable_text.h"

namespace skerry::cmd {
namespace {

namespace dashboard = platform::dashboard;

// Unlike a table cell, a cause or a link is of no use when it is cut short.
std::string whole_line(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
  return platform::is_plain_text(text) ? text : platform::escaped_bytes(text);
}

std::string_view severity_word(dashboard::Severity severity) {
  if (severity == dashboard::Severity::kCritical) return "critical";
  return severity == dashboard::Severity::kError ? "error" : "warning";
}

}  // namespace

Result<std::string> overview_text(std::string_view json, std::string_view url) {
  const Result<dashboard::Overview> overview = parse_json<dashboard::Overview>(json);
  if (!overview) return fail(overview.error());
  std::string text = whole_line(overview->summary) + "\n";
  for (const dashboard::Problem& problem : overview->problems) {
    text += fmt::format("\n{}: {}\n", severity_word(problem.severity), whole_line(problem.title));
    if (!problem.cause.empty()) text += fmt::format("  {}\n", whole_line(problem.cause));
    text += fmt::format("  since {}  {}/{}\n", whole_line(problem.since), url, whole_line(problem.link));
  }
  return text;
}

Result<std::string> search_text(std::string_view json, std::string_view url) {
  const Result<dashboard::SearchResults> results = parse_json<dashboard::SearchResults>(json);
  if (!results) return fail(results.error());
  std::string text = results->hits.empty() ? "nothing matches\n" : "";
  for (const dashboard::SearchHit& hit : results->hits) {
    text += fmt::format("{}: {}  {}\n  {}/{}\n", whole_line(hit.kind), whole_line(hit.title), whole_line(hit.detail),
                        url, whole_line(hit.link));
  }
  for (const std::string& failure : results->failures) text += fmt::format("warning: {}\n", whole_line(failure));
  return text;
}

Result<std::string> changes_text(std::string_view json) {
  const Result<dashboard::ChangeList> list = parse_json<dashboard::ChangeList>(json);
  if (!list) return fail(list.error());
  TextTable table({"TIME", "WHO", "WHAT", "RESULT"});
  for (const dashboard::Change& change : list->changes) {
    table.add({change.time, change.actor, change.what, change.error ? "failed: " + *change.error : "done"});
  }
  return table.empty() ? "nothing has been changed\n" : table.text();
}

}  // namespace skerry::cmd
