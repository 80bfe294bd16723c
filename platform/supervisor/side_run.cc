// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/side_run.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include "platform/supervisor/process_output.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform {
namespace {

// Enough for all of --help.
constexpr std::size_t kMaxSideRunLines = 1'000;
constexpr std::size_t kMaxSideRunLineBytes = 2'000;
constexpr std::size_t kMaxDescriptionBytes = 16 << 20;

void collect_line(Process& process, const std::string& line, SideRunResult& result) {
  if (const std::size_t start = result.is_description_cut ? 0 : line.find(R"({"skerry_description":)");
      start != std::string::npos) {
    result.description += line.substr(start);
    result.is_description_cut = line.size() >= Process::kMaxLineBytes && !line.ends_with("]}") &&
                                result.description.size() < kMaxDescriptionBytes;
    // The program around a guest may go on for ever.
    if (!result.is_description_cut) process.signal(SIGKILL);
  }
  if (result.lines.size() == kMaxSideRunLines) result.lines.erase(result.lines.begin());
  result.lines.emplace_back(utf8_prefix(readable_line(line, local_utc_offset()), kMaxSideRunLineBytes));
}

}  // namespace

bool SideRunResult::has_printed(std::string_view text) const {
  return std::ranges::any_of(lines, [text](const std::string& line) { return line.contains(text); });
}

Task<SideRunResult> SideRuns::run(ProcessOptions program, std::string argument, std::string label) {
  program.arguments.assign(argument.empty() ? 0 : 1, argument);
  const std::unique_ptr<Process> process = co_await Process::start(program);
  co_await process->started();
  SideRunResult result;
  result.exit = co_await read_until_exit(process.get(), [&](const std::string& line) -> Result<> {
    if (!label.empty()) terminal_->show(label, line);
    collect_line(*process, line, result);
    return {};
  });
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
