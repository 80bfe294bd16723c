// SPDX-License-Identifier: Apache-2.0
#include "platform/terminal/output_queue.h"

#include <utility>

#include "platform/terminal/printed_log.h"
#include "skerry/base/clock.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::milliseconds kContinuationDelay{200};
// Reading the symbols of a large program takes seconds.
constexpr std::chrono::seconds kCrashReportDelay{10};

bool is_unfinished_crash_report(std::string_view text) {
  return text.starts_with(kCrashReportStart) && !text.ends_with(kCrashReportEnd);
}

// A traceback follows the error that was logged with it. After its indented frames comes the exception, and then
// perhaps the exception that it led to.
bool continues_python_traceback(std::string_view entry, std::string_view line) {
  if (!entry.contains(kPythonTraceback)) return line.starts_with(kPythonTraceback) && is_printed_error(entry);
  const auto links = [](std::string_view text) {
    return text.starts_with("During handling of the above exception") ||
           text.starts_with("The above exception was the direct cause");
  };
  const std::string_view last = entry.substr(entry.rfind('\n') + 1);
  return line.starts_with(kPythonTraceback) ? links(last) : last.starts_with(' ') || links(line);
}

// The names of functions, such as "main.(*T).run(0x1)", are not indented.
bool continues_go_panic(std::string_view entry, std::string_view line) {
  if (!entry.starts_with("panic: ") && !entry.starts_with("fatal error: ")) return false;
  return line.starts_with("goroutine ") || line.starts_with("[signal ") || line.starts_with("created by ") ||
         (line.ends_with(')') && line.find('(') < line.find(' '));
}

bool continues_entry(std::string_view entry, std::string_view line) {
  if (entry.size() + line.size() >= kMaxOutputEntryBytes || entry.starts_with('{') || line.starts_with('{'))
    return false;
  return is_unfinished_crash_report(entry) || line.starts_with(' ') || line.starts_with('\t') ||
         line.starts_with("Caused by: ") || continues_go_panic(entry, line) || continues_python_traceback(entry, line);
}

}  // namespace

void OutputQueue::add(const OutputSource& source, std::string_view line) {
  if (line.find_first_not_of(" \t\r") == std::string_view::npos) return;
  const std::lock_guard lock(mutex_);
  Share& share = shares_[source];
  if (share.bytes >= kMaxQueuedOutputBytesPerProcess || bytes_ >= kMaxQueuedOutputBytes) {
    ++dropped_;
    return;
  }
  // The other threads of a crashing process go on logging.
  const bool interrupts_report =
      line.starts_with('{') && !share.entries.empty() && is_unfinished_crash_report(share.entries.back().text);
  std::size_t added = line.size();
  if (!share.entries.empty() && continues_entry(share.entries.back().text, line)) {
    share.entries.back().text.append("\n").append(line);
    added += 1;
  } else {
    share.entries.insert(share.entries.end() - (interrupts_report ? 1 : 0), Entry{system_now(), std::string(line)});
    added += sizeof(Entry);
  }
  share.bytes += added;
  bytes_ += added;
  if (interrupts_report) return;
  const std::string& entry = share.entries.back().text;
  share.open_until = steady_now();
  if (!entry.starts_with('{'))
    share.open_until += is_unfinished_crash_report(entry) ? kCrashReportDelay : kContinuationDelay;
}

OutputQueue::Batch OutputQueue::take(std::size_t max_bytes, bool even_unfinished) {
  Batch batch;
  const std::lock_guard lock(mutex_);
  for (auto& [source, share] : shares_) {
    const std::size_t kept = even_unfinished || steady_now() >= share.open_until ? 0 : 1;
    std::size_t taken = 0;
    while (share.entries.size() > kept && taken <= max_bytes / shares_.size()) {
      taken += share.entries.front().text.size() + sizeof(Entry);
      batch[source].push_back(std::move(share.entries.front()));
      share.entries.pop_front();
    }
    share.bytes -= taken;
    bytes_ -= taken;
  }
  std::erase_if(shares_, [](const auto& entry) { return entry.second.entries.empty(); });
  return batch;
}

void OutputQueue::count_dropped(std::uint64_t entries) {
  const std::lock_guard lock(mutex_);
  dropped_ += entries;
}

std::uint64_t OutputQueue::dropped() const {
  const std::lock_guard lock(mutex_);
  return dropped_;
}

}  // namespace skerry::platform
