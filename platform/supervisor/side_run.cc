// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/side_run.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include "skerry/async/race.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform {
namespace {

// Enough for all of --help.
constexpr std::size_t kMaxSideRunLines = 1'000;
constexpr std::size_t kMaxSideRunLineBytes = 2'000;
constexpr std::size_t kMaxDescriptionBytes = 16 << 20;

Task<> collect_lines(Process* process, Terminal* terminal, std::string label, SideRunResult* result) {
  std::vector<std::string>* lines = &result->lines;
  while (std::optional<std::string> line = co_await process->read_line()) {
    if (const std::size_t start = result->is_description_cut ? 0 : line->find(R"({"skerry_description":)");
        start != std::string::npos) {
      result->description += line->substr(start);
      result->is_description_cut = line->size() >= Process::kMaxLineBytes && !line->ends_with("]}") &&
                                   result->description.size() < kMaxDescriptionBytes;
      // The program around a guest may go on for ever.
      if (!result->is_description_cut) process->signal(SIGKILL);
    }
    if (!label.empty()) terminal->show(label, *line);
    if (lines->size() == kMaxSideRunLines) lines->erase(lines->begin());
    lines->emplace_back(utf8_prefix(readable_line(*line, local_utc_offset()), kMaxSideRunLineBytes));
  }
}

// The program's children may hold the pipe open after it has exited, and it may close the pipe before.
Task<ProcessExit> keep_collecting(Process* process, Terminal* terminal, std::string label, SideRunResult* result) {
  co_await collect_lines(process, terminal, std::move(label), result);
  Event never;
  co_await never.wait();
  co_return ProcessExit();
}

}  // namespace

bool SideRunResult::has_printed(std::string_view text) const {
  return std::ranges::any_of(lines, [text](const std::string& line) { return line.contains(text); });
}

Task<SideRunResult> SideRuns::run(ProcessOptions program, std::string argument, std::string label) {
  program.arguments.assign(argument.empty() ? 0 : 1, argument);
  const std::unique_ptr<Process> process = co_await Process::start(program);
  const pid_t pid = process->pid();
  running_.insert(pid);
  const Defer ended([this, pid] { running_.erase(pid); });
  co_await process->started();
  SideRunResult result;
  result.exit = co_await race(process->wait(), keep_collecting(process.get(), terminal_.get(), label, &result));
  process->close_output();
  co_await collect_lines(process.get(), terminal_.get(), label, &result);
  co_return std::move(result);
}

Task<SideRunResult> SideRuns::ask(ProcessOptions program, std::string question, std::chrono::milliseconds timeout) {
  program.environment[skerry::internal::kDescribeVariable] = std::move(question);
  Result<SideRunResult> ran = co_await with_timeout(timeout, run(std::move(program), "", "")).result();
  if (!ran && ran.error().code() == Code::kDeadlineExceeded)
    co_return Error::deadline_exceeded("it did not reach run() within {} ms; raise its start_timeout", timeout.count());
  if (!ran || ran->exit.clean() || !ran->description.empty()) co_return std::move(ran);
  co_return Error::failed_precondition("it {}{}", ran->exit.to_string(),
                                       ran->lines.empty() ? "" : ": " + ran->lines.back());
}

Task<skerry::internal::ProgramDescription> SideRuns::describe(ProcessOptions program,
                                                              std::chrono::milliseconds timeout) {
  const SideRunResult ran = co_await ask(std::move(program), "1", timeout);
  if (ran.description.empty()) co_return Error::failed_precondition("it exited without calling Service::run()");
  auto description = co_await parse_json<skerry::internal::ProgramDescription>(ran.description);
  if (description.skerry_description == 1) co_return std::move(description);
  co_return Error::failed_precondition("its description has version {}; upgrade skerry",
                                       description.skerry_description);
}

Task<> SideRuns::try_loading(ProcessOptions program, std::chrono::milliseconds timeout) {
  (void)co_await ask(std::move(program), skerry::internal::kDescribeNothing, timeout);
}

}  // namespace skerry::platform
