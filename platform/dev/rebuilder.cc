// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/rebuilder.h"

#include <algorithm>
#include <fstream>
#include <utility>

#include "platform/dashboard/api_group.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"

namespace skerry::platform {
namespace {

// A change counts once two polls agree, so that a half-written file is neither compiled nor run.
constexpr std::chrono::milliseconds kWatchInterval{200};
// The output that is kept for the dashboard: this many lines up to the first error, and twice as many in all.
constexpr std::size_t kMaxBuildLinesBeforeError = 100;

bool is_script(const std::string& program) {
  std::ifstream file(program, std::ios::binary);  // tidy: allow(read) only two bytes of a program
  return file.get() == '#' && file.get() == '!';
}

bool watches_sources(const ServiceEntry& service) {
  return !service.build.empty() || !service.watch.empty() || !service.watch_files.empty();
}

bool is_watched_alike(const ServiceEntry& a, const ServiceEntry& b) {
  return a.name == b.name && a.program == b.program && a.build == b.build && a.watch == b.watch &&
         a.watch_files == b.watch_files && a.watch_ignore == b.watch_ignore;
}

// Precondition: they differ.
std::filesystem::path first_difference(const SourceFiles& before, const SourceFiles& after) {
  const auto [old_file, new_file] = std::ranges::mismatch(before, after);
  if (old_file == before.end()) return new_file->first;
  return new_file == after.end() ? old_file->first : std::min(old_file->first, new_file->first);
}

}  // namespace

Rebuilder::Rebuilder(const DevSettings& settings, std::shared_ptr<Terminal> terminal, Report report)
    : project_file_(settings.project_file),
      directory_(std::filesystem::absolute(project_file_).parent_path()),
      terminal_(std::move(terminal)),
      report_(std::move(report)),
      skipped_{(settings.data / "").lexically_normal().parent_path()} {
  for (const std::string& file : settings.project.source.files)
    skipped_.push_back(std::filesystem::absolute(file).lexically_normal());
  for (const ServiceEntry& service : settings.project.services) watched_.push_back(watch(service));
}

Rebuilder::Watched Rebuilder::watch(const ServiceEntry& service) {
  Watched watched{.service = service,
                  .filter = {service.watch_files, service.watch_ignore, directory_.lexically_normal(), skipped_}};
  if (service.build.empty() && service.watch_files.empty()) watched.filter.files.emplace_back("*");
  if (service.watch.empty()) watched.paths.push_back(directory_);
  for (const std::string& path : service.watch) {
    std::error_code ignored;
    if (!exists(watched.paths.emplace_back(directory_ / path), ignored)) {
      say(watched, fmt::format("warning: the watched path {} does not exist", watched.paths.back().string()));
    }
  }
  if (service.command.empty() || service.once) return watched;
  if (!watches_sources(service))
    say(watched, "its files are not watched; list them in `watch` to restart it when they change");
  if (watched.filter.files.empty())
    say(watched, "only C++ sources and build files are watched; name others in `watch_files`, such as \"*.go\"");
  return watched;
}

Task<> Rebuilder::take_next_services() {
  const std::vector<ServiceEntry> services = *std::exchange(next_services_, std::nullopt);
  const std::vector<Watched> before = std::exchange(watched_, {});
  for (const ServiceEntry& service : services) {
    const auto same =
        std::ranges::find_if(before, [&](const Watched& one) { return is_watched_alike(one.service, service); });
    Watched& watched = watched_.emplace_back(same != before.end() ? *same : watch(service));
    if (same == before.end()) watched.running = co_await program_stamp(watched);
  }
}

void Rebuilder::say(const Watched& watched, std::string_view text, Tone tone) {
  terminal_->note(watched.service.name, text, tone);
}

Task<> Rebuilder::build_all() {
  for (;;) {
    bool can_start = true;
    for (Watched& watched : watched_) {
      (void)co_await build_if_changed(watched);
      watched.running = co_await program_stamp(watched);
      if (watched.build_failed && !watched.running) can_start = false;
    }
    if (can_start) co_return;
    co_await skerry::internal::pause_between_rounds(kWatchInterval);
  }
}

Task<> Rebuilder::run(Restart restart) {
  for (;;) {
    co_await skerry::internal::pause_between_rounds(kWatchInterval);
    if (next_services_) co_await take_next_services();
    for (Watched& watched : watched_) {
      const bool was_built = co_await build_if_changed(watched);
      const bool is_stale = co_await needs_restart(watched, was_built);
      if (!is_stale) continue;
      terminal_->note_change({"release", watched.service.name}, watched.service.name,
                             "restarting with the new program");
      co_await restart(watched.service.name);
    }
  }
}

Task<bool> Rebuilder::build_if_changed(Watched& watched) {
  if (!watches_sources(watched.service)) co_return false;
  SourceFiles now =
      co_await blocking([&watched] { return list_source_files(watched.paths, kMaxWatchedEntries, watched.filter); });
  const bool is_due = !watched.built || (now != *watched.built && now == watched.seen);
  watched.seen = std::move(now);
  if (!is_due) co_return false;
  // A file that is saved during the build differs from this snapshot, and so causes another build.
  const std::optional<SourceFiles> previous = std::exchange(watched.built, watched.seen);
  if (watched.service.build.empty()) {
    if (previous)
      say(watched, first_difference(*previous, watched.seen).lexically_relative(directory_).string() + " has changed");
    co_return previous.has_value();
  }
  say(watched, "building");
  const auto started = steady_now();
  failure_ = {};
  const Result<ProcessExit> exit = co_await run_build(watched).result();
  build_.reset();
  watched.build_failed = !exit || !exit->clean();
  if (watched.build_failed) {
    const std::string cause = exit ? "the command " + exit->to_string() : exit.error().message();
    say(watched,
        fmt::format("build failed: {}; {}fix the error and save to build again", cause,
                    watched.running ? "the old program keeps running; " : ""),
        Tone::kError);
    failure_.time = dashboard::format_time(system_now());
    if (failure_.cause.empty()) failure_.cause = cause;
    report_(watched.service.name, failure_);
    co_return false;
  }
  report_(watched.service.name, std::nullopt);
  say(watched, fmt::format("built in {:.1f} s", std::chrono::duration<double>(steady_now() - started).count()));
  co_return true;
}

Task<std::optional<FileStamp>> Rebuilder::program_stamp(Watched& watched) {
  return blocking([program = watched.service.program, file = project_file_] {
    const Result<std::string> path = find_program(program, file);
    return path ? stamp_of(*path) : std::nullopt;
  });
}

Task<bool> Rebuilder::needs_restart(Watched& watched, bool was_built) {
  // Nothing says which files a command runs.
  if (!watched.service.command.empty()) co_return was_built;
  const std::optional<FileStamp> now = co_await program_stamp(watched);
  const bool is_settled = std::exchange(watched.seen_program, now) == now || was_built;
  if (!now || !is_settled || watched.build_failed) co_return false;
  if (std::exchange(watched.running, now) != now) co_return true;
  if (!was_built || watched.service.build.empty()) co_return was_built;
  // The build may have changed a program that this script starts.
  co_return co_await blocking([program = watched.service.program, file = project_file_] {
    return is_script(find_program(program, file).value_or(""));
  });
}

Task<ProcessExit> Rebuilder::run_build(Watched& watched) {
  const std::vector<std::string> arguments{"-c", R"(cd "$1" && eval "$2")", "sh", directory_.string(),
                                           watched.service.build};
  build_ = co_await Process::start({.program = "/bin/sh", .arguments = arguments, .environment = {}});
  co_await build_->started();
  // A compiler's daemon may hold the pipe open after the command has exited.
  (void)co_await with_scope([this, &watched](Scope& scope) -> Task<> {
    scope.go([this, &watched] { return show_output(watched.service.name); });
    (void)co_await build_->wait();
    scope.cancel();
  }).result();
  build_->close_output();
  co_await show_output(watched.service.name);
  co_return co_await build_->wait();
}

Task<> Rebuilder::show_output(std::string label) {
  while (const std::optional<std::string> line = co_await build_->read_line()) {
    terminal_->show(label, *line);
    std::vector<std::string>& output = failure_.output;
    if (failure_.cause.empty() && output.size() == kMaxBuildLinesBeforeError) output.erase(output.begin());
    if (output.size() < 2 * kMaxBuildLinesBeforeError) output.push_back(readable_line(*line));
    if (failure_.cause.empty() && tone_of(output.back()) == Tone::kError) failure_.cause = output.back();
    co_await yield();
  }
}

}  // namespace skerry::platform
