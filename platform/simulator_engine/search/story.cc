// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/search/story.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "platform/simulator_engine/watch/sql_watch.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::simulator {
namespace {

// A long story keeps this many lines around each fault, and before its end.
constexpr std::ptrdiff_t kLinesAround = 20;
constexpr std::size_t kRarestStates = 10;

// Of the traces that changed what the rule has read.
constexpr std::size_t kMaxTracesInFocus = 6;
// How often a step is told with other values.
constexpr int kMaxLikeSteps = 2;
constexpr int kMaxLikeStepsInFocus = 8;
constexpr std::size_t kShownIdleWork = 20;

struct ToldLine {
  const StoryLine* line;
  /// A long story keeps the lines around it.
  bool is_anchor;
  int folded = 0;
};

bool has_digit(std::string_view word) { return word.find_first_of("0123456789") != std::string_view::npos; }

std::string without_values(const StoryLine& line) {
  std::string shape = line.node;
  for (const std::string_view word : words_of(line.text)) (shape += ' ') += has_digit(word) ? "" : word;
  return shape;
}

// The values in the rule's complaint, without its first line, which has the place in the source.
std::set<std::string_view> values_in(std::string_view details) {
  if (details.contains('\n')) take_until(details, '\n');
  std::set<std::string_view> values;
  for (const std::string_view word : words_of(details)) {
    if (has_digit(word)) values.insert(word);
  }
  return values;
}

// Empty if all traces matter.
std::set<std::string_view> traces_in_focus(const Outcome& outcome) {
  std::set<std::string_view> struck;
  for (const StoryLine& line : outcome.story) {
    if (line.weight >= Weight::kFault && !line.trace.empty()) struck.insert(line.trace);
  }
  const std::set<std::string_view> values = values_in(outcome.details);
  // By whether a fault hit them, how many of those values they name, whether a fault came before, and how early they
  // are.
  std::map<std::string_view, std::tuple<bool, std::ptrdiff_t, bool, std::int64_t>> ranks;
  bool is_after_fault = false;
  for (const StoryLine& line : outcome.story) {
    is_after_fault |= line.weight == Weight::kFault;
    if (line.weight != Weight::kStep || !outcome.subjects.contains(line.subject)) continue;
    const auto named = std::ranges::count_if(words_of(line.text), [&](auto word) { return values.contains(word); });
    const std::tuple rank(struck.contains(line.trace), named, is_after_fault, -line.ms);
    auto& best = ranks.try_emplace(line.trace, rank).first->second;
    best = std::max(best, rank);
  }
  if (ranks.empty() && std::ranges::count(outcome.story, Weight::kStep, &StoryLine::weight) <= 3 * kLinesAround)
    return {};
  std::vector<std::string_view> best;
  best.reserve(ranks.size());
  for (const auto& [trace, rank] : ranks) best.push_back(trace);
  std::ranges::sort(best, std::greater(), [&](std::string_view trace) { return ranks.at(trace); });
  best.resize(std::min(best.size(), kMaxTracesInFocus));
  struck.insert(best.begin(), best.end());
  return struck;
}

std::vector<ToldLine> lines_that_matter(const Outcome& outcome) {
  const std::set<std::string_view> traces = traces_in_focus(outcome);
  // For each shape, how often it has been told, and where last.
  std::map<std::string, std::pair<int, std::size_t>> told;
  std::vector<ToldLine> lines;
  for (const StoryLine& line : outcome.story) {
    const bool is_read = outcome.subjects.contains(line.subject);
    const bool is_in_focus = traces.contains(line.trace) && (is_read || !line.trace.empty());
    if (line.weight == Weight::kDetail || (line.weight == Weight::kStep && !traces.empty() && !is_in_focus)) continue;
    if (line.weight < Weight::kLifecycle) {
      const int limit = line.weight == Weight::kTrouble ? 1
                        : is_read || traces.empty()     ? kMaxLikeStepsInFocus
                                                        : kMaxLikeSteps;
      auto& [count, last] = told[without_values(line)];
      if (count++ >= limit) {
        ++lines[last].folded;
        continue;
      }
      last = lines.size();
    }
    lines.push_back({&line, line.weight == Weight::kFault || (is_read && is_in_focus)});
  }
  return lines;
}

std::string short_story(const Outcome& outcome) {
  const std::vector<ToldLine> lines = lines_that_matter(outcome);
  std::vector<std::ptrdiff_t> anchors{std::ssize(lines)};
  for (std::ptrdiff_t i = 0; i < std::ssize(lines); ++i) {
    if (lines[static_cast<std::size_t>(i)].is_anchor) anchors.push_back(i);
  }
  std::string text;
  for (std::ptrdiff_t i = 0; const ToldLine& told : lines) {
    if (std::ranges::any_of(anchors, [&](std::ptrdiff_t anchor) { return std::abs(anchor - i) <= kLinesAround; })) {
      text += line_text(*told.line);
      if (told.folded > 0) text.insert(text.size() - 1, fmt::format(" (and {} more like it)", told.folded));
    } else if (!text.ends_with(" ...\n")) {
      text += "       ...\n";
    }
    ++i;
  }
  return text;
}

}  // namespace

std::string line_text(const StoryLine& line) {
  return fmt::format("{} {:4}.{:03} s  {} {}\n", line.weight == Weight::kFault ? '>' : ' ', line.ms / 1'000,
                     line.ms % 1'000, line.node, line.text);
}

std::string outcome_text(const Outcome& outcome, bool whole) {
  std::string text = outcome.broken.empty() ? "The run passed.\n" : fmt::format("Broken: {}\n", outcome.broken);
  for (std::string_view rest = trim_end(outcome.details, "\n"); !rest.empty();)
    text += fmt::format("  {}\n", take_until(rest, '\n'));
  for (const std::string& place : outcome.missed)
    text +=
        fmt::format("The fault at {} never struck: its moment did not come, or it found nothing to act on.\n", place);
  if (outcome.story.empty()) return text;
  const auto faults = std::ranges::count(outcome.story, Weight::kFault, &StoryLine::weight);
  text += faults == 0 ? "\nWhat happened, without any fault:\n"
                      : fmt::format("\nWhat happened, with {} fault{} (>):\n", faults, faults == 1 ? "" : "s");
  if (!whole) return text + short_story(outcome);
  for (const StoryLine& line : outcome.story) text += line_text(line);
  return text;
}

std::string progress_text(const sim::Report& report) {
  const auto states =
      std::ranges::count_if(report.reached, [](const auto& one) { return !one.first.starts_with(kFaultState); });
  return fmt::format("{} runs passed, {} simulated seconds, {} states", report.runs, report.simulated_ms / 1'000,
                     states);
}

std::string coverage_text(const sim::Report& report, bool whole) {
  std::string faults;
  std::vector<std::pair<std::int64_t, std::string_view>> states;
  for (const auto& [state, runs] : report.reached) {
    if (state.starts_with(kFaultState)) {
      faults += fmt::format("{}{} {}", faults.empty() ? "" : ", ", state.substr(kFaultState.size()), runs);
    } else {
      states.emplace_back(runs, state);
    }
  }
  std::ranges::sort(states);
  if (!whole) states.resize(std::min(states.size(), kRarestStates));
  std::string text = fmt::format("Runs with each fault: {}\nRuns that reached {}:\n", faults.empty() ? "none" : faults,
                                 whole ? "each state" : "the rarest states");
  for (const auto& [runs, state] : states) text += fmt::format("{:8}  {}\n", runs, state);
  return text;
}

std::string limits_text(const sim::Report& report, bool whole) {
  std::string text = report.never_ran.empty() ? "" : "Never ran, so nothing is known of:\n";
  const std::size_t shown = whole ? report.never_ran.size() : std::min(report.never_ran.size(), kShownIdleWork);
  for (std::size_t i = 0; i < shown; ++i) text += fmt::format("  {}\n", report.never_ran[i]);
  if (shown < report.never_ran.size())
    text += fmt::format("  and {} more; see --verbose\n", report.never_ran.size() - shown);
  if (!report.remarks.empty()) text += "Bear in mind:\n";
  for (const std::string& remark : report.remarks) text += fmt::format("  {}\n", remark);
  return text;
}

}  // namespace skerry::platform::simulator
