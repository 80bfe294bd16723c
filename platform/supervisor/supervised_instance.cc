// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/supervised_instance.h"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <utility>

#include "platform/hosting/this_program.h"
#include "platform/project/project_file.h"
#include "platform/supervisor/command_port.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/internal/references.h"
#include "skerry/process/internal/start_progress.h"
#include "skerry/resilience/backoff.h"

namespace skerry::platform {
namespace {

// A process in uninterruptible sleep outlasts SIGKILL.
constexpr std::chrono::seconds kKilledGroupTimeout{5};
// Reading pauses after each batch, so that a flood of output cannot monopolize the supervisor's worker.
constexpr std::size_t kMaxOutputBatchLines = 128;
constexpr std::chrono::milliseconds kOutputBatchDelay{1};
constexpr std::size_t kIdSuffixBytes = 6;
constexpr std::chrono::seconds kSecretFilesInterval{1};

std::vector<std::filesystem::path> released_secret_files(const InstanceOptions& options) {
  constexpr std::string_view kReference = "${file:";
  std::vector<std::filesystem::path> files;
  for (const auto& [name, written] : options.released_variables) {
    for (std::string_view rest = written; rest.contains(kReference);) {
      rest.remove_prefix(rest.find(kReference) + kReference.size());
      files.push_back(std::filesystem::path(options.project_folder) / take_until(rest, '}'));
    }
  }
  return files;
}

// Blocks.
Result<ProcessOptions> read_secret_files_again(const InstanceOptions& options) {
  std::error_code ignored;
  for (const std::filesystem::path& file : released_secret_files(options)) {
    if (std::filesystem::is_other(file, ignored))
      return fail(Error::failed_precondition("{} is a pipe, which can be read only once; use a file", file.string()));
    // `fetch-secret >token` empties the file long before it writes it.
    if (std::filesystem::file_size(file, ignored) == 0)
      return fail(Error::failed_precondition("{} is empty", file.string()));
  }
  return options.expanded_program();
}

Result<> create_own_directory(const std::string& path) {
  std::error_code failed;
  std::filesystem::create_directories(path, failed);
  return failed ? fail(system_error(failed.value(), "cannot create " + path)) : Result<>();
}

void add_instance_attribute(std::string& attributes, const std::string& id) {
  for (std::string_view rest = attributes; !rest.empty();) {
    std::string_view attribute = take_until(rest, ',');
    if (trim(take_until(attribute, '=')) == "service.instance.id") return;
  }
  // Python's SDK replaces the first with a random one in a forked worker.
  attributes = fmt::format("service.instance.id={0},skerry.instance={0}{1}{2}", id, trim(attributes).empty() ? "" : ",",
                           attributes);
}

}  // namespace

bool is_supervised_id(std::string_view service, std::string_view id) {
  if (!id.starts_with(service)) return false;
  id.remove_prefix(service.size());
  const std::size_t dash = id.find_first_not_of("0123456789", 1);
  return id.starts_with('-') && dash > 1 && dash < id.size() && id[dash] == '-' &&
         id.size() - dash - 1 == kIdSuffixBytes;
}

SupervisedInstance::SupervisedInstance(InstanceOptions options, std::shared_ptr<Terminal> terminal, InstanceHooks hooks)
    : options_(std::move(options)), terminal_(std::move(terminal)), hooks_(std::move(hooks)) {}

Task<> SupervisedInstance::run() {
  const RestartPolicy& policy = options_.restart;
  Backoff backoff({.first = policy.first, .max = policy.longest, .jitter = 0});
  Defer announce([this] { ended_.set(); });
  for (std::uint64_t restarts = 0; !has_finished_ && !stopping_.is_set(); ++restarts) {
    const auto started = steady_now();
    const Result<ProcessExit> exit = co_await run_once().result();
    process_.reset();
    if (stopping_.is_set()) co_return;
    last_run_ = steady_now() - started;
    if (last_run_ >= policy.healthy) backoff.reset();
    const auto delay = std::chrono::round<std::chrono::milliseconds>(backoff.next());
    std::string cause = std::exchange(kill_cause_, {});
    if (cause.empty()) cause = exit ? exit->to_string() : exit.error().message();
    has_exited_cleanly_ = exit && exit->clean();
    if (const std::optional<CrashStatus> crash = last_lines_.crash();
        crash && !crash->frame.empty() && !has_exited_cleanly_)
      cause += " in " + crash->frame;
    if (has_exited_cleanly_ ? !policy.rule.after_success : restarts == policy.rule.max_retries) {
      finish(cause);
      co_return;
    }
    if (!was_ready_ && !policy.rule.max_retries) count_failed_start(exit);
    report_exit(fmt::format("{}; restarting in {} ms", cause, delay.count()));
    if (hooks_.on_exit) hooks_.on_exit(cause);
    (void)co_await with_timeout(delay, stopping_.wait()).result();
  }
}

void SupervisedInstance::adopt(const HandedInstance& handed) {
  id_.set(handed.id);
  port_ = handed.port;
  if (handed.process) process_ = Process::adopt(*handed.process);
  has_finished_ = !handed.process;
  has_exited_cleanly_ = has_finished_ && handed.failure.empty();
  was_ready_ = has_exited_cleanly_;
}

void SupervisedInstance::report_exit(const std::string& text) {
  const std::string trace_id = last_lines_.crash().value_or(CrashStatus()).trace_id;
  terminal_->note_change({has_exited_cleanly_ ? "restart" : "crash", options_.service, trace_id}, options_.label, text,
                         Tone::kError);
}

void SupervisedInstance::finish(const std::string& cause) {
  has_finished_ = true;
  if (has_exited_cleanly_) {
    mark_ready();
    terminal_->note(options_.label, "completed");
  } else {
    if (!was_ready_) failure_ = Error::failed_precondition("{} failed: {}. {}", options_.label, cause, last_lines());
    report_exit(fmt::format("{}; to try again, run skerry ctl start {}", cause, options_.service));
  }
  if (hooks_.on_exit) hooks_.on_exit(cause);
}

Result<ProcessOptions> InstanceOptions::expanded_program() const {
  ProcessOptions expanded = program;
  for (const auto& [name, written] : released_variables) {
    Result<std::string> value = config::internal::expand_references(written, project_folder);
    if (value && value->contains('\0')) value = fail(Error::invalid_argument("it has a NUL character"));
    if (!value) return fail(std::move(value).error().annotate("the release's variable " + name));
    expanded.environment[name] = *std::move(value);
  }
  return expanded;
}

ProcessOptions SupervisedInstance::options_for(ProcessOptions program, const std::string& id) const {
  program.program = as_running(program.program);
  program.environment["SKERRY_INSTANCE"] = id;
  if (options_.gets_resource_id) add_instance_attribute(program.environment["OTEL_RESOURCE_ATTRIBUTES"], id);
  program.max_open_files = std::min<std::uint64_t>(options_.limits.open_files, open_files_allowed());
  if (!options_.gets_port) return program;
  program.environment["PORT"] = std::to_string(port_);
  insert_port(program.arguments, port_);
  return program;
}

Task<> SupervisedInstance::wait_for_exit() { (void)co_await process_->wait(); }

Task<> SupervisedInstance::run_hook() {
  if (hooks_.while_running) (void)co_await hooks_.while_running().result();
  Event never;
  co_await never.wait();
}

// Returns null if no lock is needed, or after stop().
Task<std::shared_ptr<const void>> SupervisedInstance::wait_for_turn() {
  constexpr std::chrono::milliseconds kTurnInterval{500};
  std::string told;
  while (options_.runs_once && hooks_.claim && !stopping_.is_set()) {
    Result<std::shared_ptr<const void>> turn = co_await hooks_.claim("once/" + options_.service).result();
    if (turn) co_return *std::move(turn);
    if (turn.error().code() == Code::kCancelled) co_await Error(turn.error());
    if (std::exchange(told, turn.error().message()) != turn.error().message())
      terminal_->note(options_.label, "waits for its turn: " + told);
    (void)co_await with_timeout(kTurnInterval, stopping_.wait()).result();
  }
  co_return std::shared_ptr<const void>();
}

Task<ProcessExit> SupervisedInstance::run_once() {
  const bool is_adopted = process_ != nullptr;
  ProcessOptions expanded = options_.program;
  std::shared_ptr<const void> turn;
  if (!is_adopted) {
    turn = co_await wait_for_turn();
    if (!options_.released_variables.empty())
      expanded = co_await blocking([this] { return options_.expanded_program(); });
    if (hooks_.before_start) co_await hooks_.before_start(options_.service);
    if (!options_.own_directory.empty())
      co_await blocking([this] { return create_own_directory(options_.own_directory); });
    if (stopping_.is_set()) co_await Error::cancelled("stopped before its start");
  }
  std::string id =
      is_adopted ? *id_.get() : fmt::format("{}-{}", options_.label, random_id().substr(0, kIdSuffixBytes));
  last_lines_ = {};
  progressing_until_ = {};
  terminated_ = false;
  stop_timeout_ = {};
  CommandPort port;
  if (options_.gets_port && is_adopted) port = keep_command_port(port_);
  if (options_.gets_port && !is_adopted) port = co_await choose_command_port(options_.port);
  port_ = port.number;
  ControlGroup group;
  co_await group.create(options_.controllers, id, options_.limits);
  std::optional<Environment> given;
  if (!is_adopted) {
    given = expanded.environment;
    ProcessOptions program = options_for(std::move(expanded), id);
    program.control_groups = group.member_files();
    process_ = co_await Process::start(program);
    co_await process_->started();
    id_.set(std::move(id));
  }
  // The end of the output says nothing about the program: its children may hold the pipe open.
  (void)co_await with_scope([this, &given](Scope& scope) -> Task<> {
    scope.go([this] { return show_output(); });
    scope.go([this, &given] { return watch_secret_files(given); });
    co_await race(wait_for_exit(), run_hook());
    co_await end_group();
    scope.cancel();
  }).result();
  process_->close_output();
  co_await show_output();
  const ProcessExit exit = co_await process_->wait();
  if (!exit.clean() && kill_cause_.empty() && group.ran_out_of_memory()) {
    kill_cause_ =
        fmt::format("ran out of memory (limits.memory is {}) and {}", options_.limits.memory.text(), exit.to_string());
  }
  co_return exit;
}

Task<> SupervisedInstance::watch_secret_files(std::optional<Environment> given) {
  if (released_secret_files(options_).empty()) co_return;
  const Defer forget([this] { outdated_variables_.clear(); });
  // A copy, since set_variable() may be called during a read.
  const InstanceOptions options = options_;
  Environment seen;
  std::string reported;
  for (;;) {
    const Result<ProcessOptions> now =
        co_await blocking([&options] { return read_secret_files_again(options); }).result();
    if (!now && now.error().code() == Code::kCancelled) co_return;
    const std::string problem = now ? std::string() : now.error().message();
    if (std::exchange(reported, problem) != problem && !now)
      terminal_->note(options.label, "keeps its previous secrets: " + problem, Tone::kWarning);
    if (now && !given) given = now->environment;
    outdated_variables_.clear();
    // A file that is being written keeps changing.
    if (now && given && now->environment == seen) {
      for (const auto& [name, written] : options.released_variables) {
        if (given->at(name) != seen.at(name)) outdated_variables_.push_back(name);
      }
    }
    seen = now ? now->environment : Environment();
    co_await skerry::internal::pause_between_rounds(kSecretFilesInterval);
  }
}

Task<> SupervisedInstance::end_group() {
  terminate();
  // During a stop a wrapper script exits at once, while the service that it started needs the full grace period.
  const std::chrono::nanoseconds limit = stop_timeout_ + options_.restart.leftover_timeout;
  const Result<> ended = co_await with_timeout(limit, process_->wait_for_group()).result();
  if (ended) co_return;
  terminal_->note(options_.label, "left processes behind that ignore SIGTERM; killing them", Tone::kWarning);
  process_->signal(SIGKILL);
  (void)co_await with_timeout(kKilledGroupTimeout, process_->wait_for_group()).result();
}

void SupervisedInstance::terminate() {
  // A second SIGTERM would make a service skip its graceful shutdown.
  if (std::exchange(terminated_, true)) return;
  // A suspended process could not handle SIGTERM.
  process_->signal(SIGCONT);
  process_->signal(SIGTERM);
}

Task<> SupervisedInstance::show_output() {
  const OutputSource source{options_.service, *id_.get()};
  for (;;) {
    for (std::size_t lines = 0, bytes = 0; lines < kMaxOutputBatchLines && bytes < Process::kMaxLineBytes; ++lines) {
      std::optional<std::string> line = co_await process_->read_line();
      if (!line) co_return;
      bytes += line->size();
      if (line->contains(internal::kStartProgressMark))
        progressing_until_ = steady_now() + internal::kStartProgressLifetime;
      terminal_->show(options_.label, *line);
      if (!options_.exports_logs || !line->starts_with('{')) terminal_->output().add(source, *line);
      last_lines_.add(std::move(*line));
    }
    co_await sleep(kOutputBatchDelay);
  }
}

void SupervisedInstance::mark_ready() {
  was_ready_ = true;
  failure_.reset();
}

std::string SupervisedInstance::last_lines() const {
  std::string lines;
  // The end of a crash report says less than its start.
  const std::optional<CrashStatus> crash = last_lines_.crash();
  std::vector<std::string> shown = crash ? crash->stack : last_lines_.readable(kLastLines);
  shown.resize(std::min(shown.size(), kLastLines));
  for (const std::string& line : shown) lines += "\n    " + line;
  return "Its last lines:" + (lines.empty() ? " none" : lines);
}

void SupervisedInstance::count_failed_start(const Result<ProcessExit>& exit) {
  if (failure_) return;
  if (!exit) {
    failure_ = Error::make(exit.error().code(), "{} failed to start: {}", options_.label, exit.error().message());
  } else if (++failed_starts_ >= options_.restart.max_failed_starts) {
    failure_ = Error::failed_precondition("{} failed to start: {} {} before it was ready, {} times. {}{}",
                                          options_.label, options_.program.program, exit->to_string(), failed_starts_,
                                          exit->clean() ? "A service must stay in the foreground. " : "", last_lines());
  }
}

void SupervisedInstance::kill(std::string cause) {
  if (process_ == nullptr) return;
  kill_cause_ = std::move(cause);
  process_->signal(SIGKILL);
}

Task<> SupervisedInstance::stop(std::chrono::nanoseconds limit) {
  stopping_.set();
  if (process_ == nullptr) co_return;
  stop_timeout_ = limit;
  terminate();
  if (co_await with_timeout(limit, ended_.wait()).result()) co_return;
  terminal_->note(options_.label, "did not stop in time; killing it", Tone::kWarning);
  if (process_ != nullptr) process_->signal(SIGKILL);
  co_await ended_.wait();
}

}  // namespace skerry::platform
