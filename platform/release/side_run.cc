// SPDX-License-Identifier: Apache-2.0
#include "platform/release/side_run.h"

#include <algorithm>
#include <utility>

#include "skerry/async/race.h"
#include "skerry/async/sync.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::release {
namespace {

// Enough for all of --help.
constexpr std::size_t kMaxSideRunLines = 1'000;
constexpr std::size_t kMaxSideRunLineBytes = 2'000;

Task<> collect_lines(Process* process, Terminal* terminal, std::string label, std::vector<std::string>* lines) {
  while (std::optional<std::string> line = co_await process->read_line()) {
    if (!label.empty()) terminal->show(label, *line);
    if (lines->size() == kMaxSideRunLines) lines->erase(lines->begin());
    lines->emplace_back(utf8_prefix(readable_line(*line, local_utc_offset()), kMaxSideRunLineBytes));
  }
}

// The program's children may hold the pipe open after it has exited, and it may close the pipe before.
Task<ProcessExit> keep_collecting(Process* process, Terminal* terminal, std::string label,
                                  std::vector<std::string>* lines) {
  co_await collect_lines(process, terminal, std::move(label), lines);
  Event never;
  co_await never.wait();
  co_return ProcessExit();
}

}  // namespace

bool SideRunResult::has_printed(std::string_view text) const {
  return std::ranges::any_of(lines, [text](const std::string& line) { return line.contains(text); });
}

Task<SideRunResult> SideRuns::run(ProcessOptions program, std::string argument, std::string label) {
  program.arguments = {std::move(argument)};
  const std::unique_ptr<Process> process = co_await Process::start(program);
  const pid_t pid = process->pid();
  running_.insert(pid);
  const Defer ended([this, pid] { running_.erase(pid); });
  co_await process->started();
  SideRunResult result;
  result.exit = co_await race(process->wait(), keep_collecting(process.get(), terminal_.get(), label, &result.lines));
  process->close_output();
  co_await collect_lines(process.get(), terminal_.get(), label, &result.lines);
  co_return std::move(result);
}

}  // namespace skerry::platform::release
