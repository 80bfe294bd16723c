// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/search/search.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <deque>

#include "platform/simulator_engine/faults/shrink.h"
#include "platform/simulator_engine/search/regressions.h"
#include "platform/simulator_engine/search/story.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::simulator {
namespace {

constexpr std::chrono::seconds kProgressInterval{5};
constexpr std::size_t kMaxStates = 20'000;
// Finished runs that wait for an earlier, slower one.
constexpr std::size_t kMaxRunsAhead = 1'024;
// A change of the code shifts the timing of a kept schedule, so its faults also strike with the next seeds.
constexpr std::uint64_t kSeedsPerRegression = 4;
constexpr std::uint64_t kSeedsPerSubset = 3;
constexpr char kStoryMark = 's';
constexpr char kOutcomeMark = 'o';

// The crash report shows where the run hangs.
void abort_for_report(int) { std::abort(); }

Outcome outcome_of(const Fork::Ended& ended) {
  Outcome outcome{.broken = kNoCrash, .details = fmt::format("The run {}.\n{}", ended.how, ended.printed)};
  std::vector<StoryLine> story;
  for (std::string_view rest = ended.sent; !rest.empty();) {
    const std::string_view line = take_until(rest, '\n');
    if (line.starts_with(kStoryMark)) story.push_back(parse_json<StoryLine>(line.substr(1)).value_or(StoryLine()));
    if (line.starts_with(kOutcomeMark))
      outcome = parse_json<Outcome>(line.substr(1), {.bytes_max = line.size()}).value();
  }
  outcome.story = std::move(story);
  return outcome;
}

std::function<std::optional<Schedule>()> each_of(std::vector<Schedule> schedules) {
  return [schedules = std::move(schedules), next = std::size_t{0}]() mutable {
    return next < schedules.size() ? std::optional(schedules[next++]) : std::nullopt;
  };
}

}  // namespace

Instant Search::real_now() {
  return std::chrono::steady_clock::now();  // tidy: allow(clock) the library's is the simulation's here
}

Result<std::unique_ptr<Fork>> Search::start(const Schedule& schedule, bool with_story) {
  return Fork::start(true, [&](const Fork::Send& send) {
    Stage& stage = system_.stage();
    ::alarm(static_cast<unsigned>(stage.options().run_timeout.count()));
    stage.listeners().on_line = nullptr;
    const std::string& folder = settings_.request.telemetry_folder;
    if (!folder.empty()) system_.telemetry().keep();
    if (!with_story) {
      // A crash report takes longer than a whole run.
      for (const int signal : {SIGSEGV, SIGABRT, SIGBUS, SIGFPE, SIGILL}) std::signal(signal, SIG_DFL);
    } else {
      std::signal(SIGALRM, abort_for_report);
      stage.listeners().on_line = [&](const StoryLine& line) {
        system_.telemetry().keep_fault(line);
        send(kStoryMark + to_json(line));
      };
    }
    stage.listeners().on_end = [&](Outcome outcome) {
      const Result<> saved = folder.empty() ? Result<>() : system_.telemetry().save(folder);
      if (!saved) outcome.details += fmt::format("\nThe traces were not saved: {}", saved.error().message());
      send(kOutcomeMark + to_json(outcome));
    };
    system_.play(schedule);
  });
}

std::optional<Search::Played> Search::find_first(const Next& next,
                                                 const std::function<bool(const Outcome&)>& is_wanted) {
  struct Slot {
    Played played;
    /// Null once it has ended.
    std::unique_ptr<Fork> process;
  };
  std::deque<Slot> slots;
  for (unsigned running = 0; !trouble_;) {
    const bool has_room = running < settings_.options.jobs && slots.size() < kMaxRunsAhead;
    if (std::optional<Schedule> schedule = has_room ? next() : std::nullopt) {
      Result<std::unique_ptr<Fork>> process = start(*schedule, false);
      if (!process) trouble_ = process.error();
      slots.push_back({{*std::move(schedule), {}}, std::move(process).value_or(nullptr)});
      ++running;
      continue;
    }
    if (slots.empty()) break;
    const pid_t pid = Fork::next_to_end();
    auto ended =
        std::ranges::find_if(slots, [&](const Slot& slot) { return slot.process && slot.process->pid() == pid; });
    if (ended == slots.end()) ended = slots.begin();
    ended->played.outcome = outcome_of(std::exchange(ended->process, nullptr)->wait());
    --running;
    for (; !slots.empty() && !slots.front().process; slots.pop_front()) {
      if (is_wanted(slots.front().played.outcome)) return std::move(slots.front().played);
    }
  }
  return std::nullopt;
}

bool Search::has_failed(const Outcome& outcome) {
  if (!outcome.broken.empty()) return true;
  ++report_.runs;
  report_.simulated_ms += outcome.simulated_ms;
  hash_of_all_ = hash_of_all_ * 31 + static_cast<std::uint64_t>(outcome.trace_hash);
  for (const std::string& state : outcome.reached) {
    if (report_.reached.size() < kMaxStates || report_.reached.contains(state)) ++report_.reached[state];
  }
  for (const auto& [work, has_run] : outcome.work) work_[work] |= has_run;
  remarks_.insert(outcome.remarks.begin(), outcome.remarks.end());
  if (settings_.shows_progress && real_now() >= shown_ + kProgressInterval) {
    shown_ = real_now();
    print_to(stdout, "{:5} s: {}\n", (shown_ - started_) / std::chrono::seconds(1), progress_text(report_));
  }
  return false;
}

Result<std::optional<Search::Played>> Search::play_regressions() {
  const std::string& file = settings_.test.regressions_file;
  if (file.empty()) return std::nullopt;
  Result<Regressions> kept = read_regressions(file);
  if (!kept) return fail(kept.error());
  for (const auto& [test, schedules] : *kept) {
    if (!settings_.test.all_names.contains(test))
      remarks_.insert(fmt::format("{} has schedules of {}, which is no test here. Rename or remove them.", file, test));
  }
  for (const Schedule& schedule : (*kept)[settings_.test.name]) {
    if (const Result<> fits = system_.check(schedule); !fits)
      return fail(Error::invalid_argument("{}: {}; correct or remove that line", file, fits.error().message()));
    std::vector<Schedule> schedules;
    for (std::uint64_t i = 0; i < kSeedsPerRegression; ++i)
      schedules.push_back({schedule.seed + i, schedule.faults, schedule.users});
    bool has_struck = false;
    std::optional<Played> failing = find_first(each_of(std::move(schedules)), [&](const Outcome& outcome) {
      has_struck |= outcome.missed.empty();
      return has_failed(outcome);
    });
    if (failing) return failing;
    if (!has_struck)
      print_to(stdout, "A fault of {} in {} no longer strikes; correct or remove that line.\n", to_string(schedule),
               file);
  }
  return std::nullopt;
}

bool Search::fails_without_faults(std::uint64_t seed, const std::optional<std::set<int>>& users) {
  const auto is_broken = [](const Outcome& outcome) { return !outcome.broken.empty(); };
  return find_first(each_of({{seed, {}, users}}), is_broken).has_value();
}

std::optional<Search::Played> Search::explore(Explorer explorer, std::uint64_t& begun) {
  const sim::SearchOptions& options = settings_.options;
  std::uint64_t planned = begun;
  const auto next = [&]() -> std::optional<Schedule> {
    if (planned == options.seeds || (planned > 0 && options.time && real_now() >= started_ + *options.time))
      return std::nullopt;
    std::optional<Schedule> schedule = explorer.plan(options.first_seed + planned);
    if (schedule) ++planned;
    return schedule;
  };
  return find_first(next, [&](const Outcome& outcome) {
    explorer.learn(outcome.experience);
    ++begun;
    return has_failed(outcome);
  });
}

// A rule or a user may count on the work of the others, and would then fail only because they are missing.
std::optional<Search::Played> Search::play_seeds(const Experience& calm) {
  Targets targets = system_.targets();
  std::uint64_t begun = 0;
  if (system_.blueprint().users.size() > 1 && !fails_without_faults(0, std::set<int>())) {
    std::optional<Played> failing = explore(Explorer(targets, system_.stage().options(), calm), begun);
    if (!failing || !failing->schedule.users) return failing;
    for (std::uint64_t seed = 0; seed < kSeedsPerSubset; ++seed) {
      if (!fails_without_faults(seed, failing->schedule.users)) return failing;
    }
    --begun;
  }
  if (system_.blueprint().users.size() > 1)
    remarks_.insert("All users took part in each run, because the test fails without some of them.");
  targets.user_groups.clear();
  return explore(Explorer(targets, system_.stage().options(), calm), begun);
}

FirstFailing Search::failing_like(Played& failing) {
  const Instant deadline = real_now() + system_.stage().options().run_timeout;
  return [this, &failing, deadline](const std::vector<Schedule>& candidates) -> std::optional<Failing> {
    // Each further hang would take run_timeout again.
    if (failing.outcome.details.contains(Fork::kTimedOut)) return std::nullopt;
    const auto is_same = [&](const Outcome& outcome) { return outcome.broken == failing.outcome.broken; };
    const auto next = each_of(candidates);
    std::optional<Played> smaller = find_first([&] { return real_now() < deadline ? next() : std::nullopt; }, is_same);
    if (!smaller) return std::nullopt;
    failing = *std::move(smaller);
    return Failing{failing.schedule, failing.outcome.passages};
  };
}

Search::Played Search::with_fewer_users(const Played& failing) {
  const std::uint64_t seed = failing.schedule.seed;
  if (fails_without_faults(seed, std::set<int>())) return failing;
  Played smaller = failing;
  shrink_users({failing.schedule, failing.outcome.passages}, static_cast<int>(system_.blueprint().users.size()),
               failing_like(smaller));
  const bool needed_faults = !failing.schedule.faults.empty();
  if (needed_faults && fails_without_faults(seed, smaller.schedule.users)) return failing;
  if (smaller.schedule.faults.size() <= 1) return smaller;
  // Some faults may only have moved the users who are gone out of the way.
  Played smallest = smaller;
  shrink_faults({smaller.schedule}, failing_like(smallest));
  return smallest.schedule.faults.empty() ? smaller : smallest;
}

Result<sim::Report> Search::explain(const Schedule& schedule, const Outcome* expected) {
  const Instant begun = real_now();
  const Result<std::unique_ptr<Fork>> process = start(schedule, true);
  if (!process) return fail(process.error());
  Fork::Ended ended = (*process)->wait();
  if (real_now() - begun >= system_.stage().options().run_timeout) ended.how = Fork::kTimedOut;
  const Outcome told = outcome_of(ended);
  const bool differs =
      expected != nullptr && (told.broken != expected->broken || told.simulated_ms != expected->simulated_ms);
  const Outcome& outcome = differs ? *expected : told;
  has_failed(outcome);
  report_.broken = outcome.broken;
  report_.schedule = to_string(schedule);
  report_.faults = static_cast<int>(schedule.faults.size());
  report_.trace_hash = fmt::format("{:012x}", outcome.trace_hash);
  report_.text = outcome_text(outcome, settings_.request.is_verbose);
  if (differs) {
    report_.text +=
        "\nThe same schedule ran differently a second time. Look for code that depends on addresses, "
        "uninitialised memory or files that change.\n";
  }
  report_.remarks.assign(told.remarks.begin(), told.remarks.end());
  report_.text += limits_text(report_, true);
  if (!ended.printed.empty() && outcome.broken != kNoCrash) report_.text += "\nThe run printed:\n" + ended.printed;
  report_.text += fmt::format(
      "\nTrace hash {}. To repeat it, also with --verbose, --gdb or --dashboard:\n"
      "  {} --replay {}={}\n",
      report_.trace_hash, settings_.request.command, settings_.test.name, report_.schedule);
  return report_;
}

std::string Search::keep(const Schedule& schedule) const {
  const std::string& file = settings_.test.regressions_file;
  if (!settings_.request.keeps_failures || file.empty() || schedule == Schedule() || report_.broken == kValidTest)
    return {};
  const Result<> kept = keep_regression(file, settings_.test.name, schedule, report_.broken);
  if (!kept) return fmt::format("The schedule was not kept: {}\n", kept.error().message());
  return fmt::format("It is kept as a regression test in {}.\n", file);
}

Result<sim::Report> Search::run() {
  if (!settings_.options.replay.empty()) {
    const Result<Schedule> schedule = parse_schedule(settings_.options.replay);
    if (!schedule) return fail(schedule.error());
    if (Result<> fits = system_.check(*schedule); !fits) return fail(std::move(fits));
    if (settings_.request.is_debugged) system_.play(*schedule);
    return explain(*schedule, nullptr);
  }
  const std::optional<Played> calm = find_first(each_of({Schedule()}), [](const Outcome&) { return true; });
  if (!calm) return fail(*trouble_);
  if (calm->outcome.broken.empty() && !calm->outcome.doubt.empty())
    return fail(Error::invalid_argument("{}\nTo see that run: {} --replay {}=0", calm->outcome.doubt,
                                        settings_.request.command, settings_.test.name));
  if (has_failed(calm->outcome)) return explain_found(*calm);
  const Result<std::optional<Played>> regression = play_regressions();
  if (!regression) return fail(regression.error());
  if (*regression) {
    const Played smallest = with_fewer_users(**regression);
    Result<sim::Report> report = explain(smallest.schedule, &smallest.outcome);
    if (report) report->text += fmt::format("It comes from {}.\n", settings_.test.regressions_file);
    return report;
  }
  std::optional<Played> failing = play_seeds(calm->outcome.experience);
  return failing ? explain_found(*std::move(failing)) : conclude();
}

Result<sim::Report> Search::explain_found(Played failing) {
  if (settings_.shows_progress) {
    print_to(stdout, "Seed {} breaks \"{}\" after {} runs have passed; looking for what matters in\n  {}={}\n",
             failing.schedule.seed, failing.outcome.broken, report_.runs, settings_.test.name,
             to_string(failing.schedule));
    std::fflush(stdout);
  }
  if (settings_.options.shrinks) shrink_faults({failing.schedule}, failing_like(failing));
  const Played smallest = settings_.options.shrinks ? with_fewer_users(failing) : failing;
  Result<sim::Report> report = explain(smallest.schedule, &smallest.outcome);
  if (report) report->text += keep(failing.schedule);
  return report;
}

Result<sim::Report> Search::conclude() {
  if (trouble_) return fail(*trouble_);
  for (const auto& [work, has_run] : work_) {
    if (!has_run) report_.never_ran.push_back(work);
  }
  for (const auto& [name, happens] : system_.blueprint().sometimes) {
    if (report_.reached.contains(name) || report_.reached.contains(std::string(kNoteState) + name)) continue;
    remarks_.insert(fmt::format("\"{}\" never happened.", name));
    if (settings_.is_shortened || !report_.broken.empty()) continue;
    report_.broken = name;
    report_.text = outcome_text({name,
                                 "It should happen sometimes, and happened in no run. Change what the users do, or "
                                 "search for longer."},
                                false) +
                   "\n";
  }
  std::string untried;
  for (const FaultKind kind : general_kinds(system_.stage().options())) {
    if (!report_.reached.contains(fmt::format("{}{}", kFaultState, name_of(kind))))
      untried += fmt::format("{}{}", untried.empty() ? "" : ", ", name_of(kind));
  }
  if (!untried.empty() && settings_.options.seeds > 0)
    remarks_.insert(fmt::format("No run had these faults: {}.", untried));
  report_.remarks.assign(remarks_.begin(), remarks_.end());
  report_.trace_hash = fmt::format("{:016x}", hash_of_all_);
  const bool whole = settings_.request.is_verbose;
  report_.text +=
      fmt::format("{}; seeds from {}, trace hash {}\n{}{}", progress_text(report_), settings_.options.first_seed,
                  report_.trace_hash, coverage_text(report_, whole), limits_text(report_, whole));
  return report_;
}

}  // namespace skerry::platform::simulator
