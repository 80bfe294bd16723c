// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator/search/story.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "skerry/base/internal/text.h"

namespace skerry::platform::simulator {
namespace {

// A long story keeps this many lines around each fault, and before its end.
constexpr std::ptrdiff_t kLinesAround = 20;
constexpr std::size_t kRarestStates = 10;

std::vector<const StoryLine*> lines_that_matter(const std::vector<StoryLine>& story) {
  std::set<std::string_view> traces;
  const bool is_long = std::ranges::count(story, Weight::kStep, &StoryLine::weight) > 3 * kLinesAround;
  for (const StoryLine& line : story) {
    if (is_long && line.weight >= Weight::kFault && !line.trace.empty()) traces.insert(line.trace);
  }
  std::set<std::pair<std::string_view, std::string_view>> troubles;
  std::vector<const StoryLine*> lines;
  for (const StoryLine& line : story) {
    const bool is_in_focus = traces.empty() || traces.contains(line.trace);
    const bool is_new_trouble = line.weight == Weight::kTrouble && troubles.emplace(line.node, line.text).second;
    if (line.weight >= Weight::kLifecycle || is_new_trouble || (is_in_focus && line.weight == Weight::kStep))
      lines.push_back(&line);
  }
  return lines;
}

std::string short_story(const std::vector<StoryLine>& story) {
  const std::vector<const StoryLine*> lines = lines_that_matter(story);
  std::vector<std::ptrdiff_t> anchors{std::ssize(lines)};
  for (std::ptrdiff_t i = 0; const StoryLine* line : lines) {
    if (line->weight == Weight::kFault) anchors.push_back(i);
    ++i;
  }
  std::string text;
  for (std::ptrdiff_t i = 0; const StoryLine* line : lines) {
    if (std::ranges::any_of(anchors, [&](std::ptrdiff_t anchor) { return std::abs(anchor - i) <= kLinesAround; })) {
      text += line_text(*line);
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
  if (!whole) return text + short_story(outcome.story);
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

}  // namespace skerry::platform::simulator
