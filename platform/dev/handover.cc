// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/handover.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "platform/backup/files.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/net/address.h"
#include "skerry/net/internal/offered_listeners.h"
#include "skerry/process/options.h"

namespace skerry::platform {
namespace {

constexpr const char* kHandoverVariable = "SKERRY_HANDOVER";
constexpr int kRetryPauseSeconds = 2;
constexpr std::size_t kMaxHandoverBytes = std::size_t{256} << 20;

std::string path_of_descriptor(int fd) { return fmt::format("/proc/self/fd/{}", fd); }

Result<UniqueFd> in_memory_file(const Handover& handover) {
  UniqueFd file(::memfd_create("skerry-handover", MFD_CLOEXEC));
  const std::string text = to_json(handover);
  if (file && ::write(file.get(), text.data(), text.size()) == std::ssize(text)) return file;
  return fail(system_error(errno, "cannot write the handover"));
}

ProcessOptions options_with(const std::string& program, const Handover& handover, const UniqueFd& file) {
  ProcessOptions options{.program = program, .arguments = handover.arguments, .environment = {}};
  options.environment[kHandoverVariable] = std::to_string(file.get());
  options.descriptors = handover.descriptors();
  options.descriptors.push_back(file.get());
  return options;
}

Error exec_program(const std::string& path, const Handover& handover) {
  const Result<UniqueFd> file = in_memory_file(handover);
  if (!file) return file.error();
  return replace_this_program(options_with(path, handover, *file), handover.program);
}

std::uint16_t port_in(std::string_view address) {
  return parse_number<std::uint16_t>(address.substr(address.rfind(':') + 1)).value_or(0);
}

}  // namespace

HandedController HandedController::of(const Result<Controller>& controller) {
  if (!controller) return {.problem = controller.error().message()};
  return {.directory = controller->directory, .is_version_2 = controller->is_version_2};
}

Result<Controller> HandedController::controller() const {
  if (directory.empty()) return fail(Error(Code::kFailedPrecondition, problem));
  return Controller{directory, is_version_2};
}

std::vector<int> Handover::descriptors() const {
  std::vector<int> all = listeners;
  if (previous_program >= 0) all.push_back(previous_program);
  const auto add = [&all](const std::optional<HandedProcess>& process) {
    if (process) all.insert(all.end(), process->descriptors.begin(), process->descriptors.end());
  };
  add(stand_in);
  for (const HandedService& service : services) {
    for (const HandedInstance& instance : service.instances) add(instance.process);
  }
  return all;
}

PlatformPorts Handover::ports() const {
  return {.gateway = port_in(endpoints.gateway),
          .dashboard = port_in(endpoints.dashboard),
          .etcd = port_in(endpoints.etcd),
          .kafka = port_in(endpoints.kafka),
          .otlp_grpc = port_in(endpoints.otlp_grpc),
          .otlp_http = port_in(endpoints.otlp_http),
          .trace_query = port_in(endpoints.trace_query),
          .admin = port_in(endpoints.admin)};
}

Result<std::optional<Handover>> receive_handover() {
  const std::optional<std::string> named = process_variable(kHandoverVariable);
  if (!named) return std::optional<Handover>();
  ::unsetenv(kHandoverVariable);  // NOLINT(concurrency-mt-unsafe): no threads yet
  const int fd = parse_number<int>(*named).value_or(-1);
  const Result<std::string> text = read_file(path_of_descriptor(fd), kMaxHandoverBytes);
  Result<Handover> handover = text ? parse_json<Handover>(*text, {.bytes_max = kMaxHandoverBytes}) : fail(text.error());
  if (!handover) return fail(std::move(handover).error().annotate(kHandoverVariable));
  ::close(fd);
  if (handover->format != Handover().format)
    return fail(
        Error::failed_precondition("this version cannot take over from the running one; restart skerry instead"));
  for (const int inherited : handover->descriptors()) ::fcntl(inherited, F_SETFD, FD_CLOEXEC);
  // The kernel has named the process after the descriptor that it was run from.
  if (!handover->failure.empty()) ::prctl(PR_SET_NAME, std::filesystem::path(handover->program).filename().c_str());
  std::vector<UniqueFd> sockets;
  for (const int listener : handover->listeners) sockets.emplace_back(::fcntl(listener, F_DUPFD_CLOEXEC, 0));
  net::set_listeners_shared(true);
  net::offer_listeners(std::move(sockets));
  return std::optional(*std::move(handover));
}

std::vector<UniqueFd> copy_listeners(const std::vector<std::uint16_t>& ports) {
  net::set_listeners_shared(true);
  std::vector<int> found;
  for (const std::string& name : backup::names_in("/proc/self/fd").value_or(std::vector<std::string>())) {
    const int fd = parse_number<int>(name).value_or(-1);
    int listens = 0;
    socklen_t size = sizeof listens;
    if (::getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) != 0 || listens == 0) continue;
    sockaddr_storage storage{};
    size = sizeof storage;
    if (::getsockname(fd, reinterpret_cast<sockaddr*>(&storage), &size) != 0) continue;
    const net::Address address(reinterpret_cast<const sockaddr*>(&storage), size);
    if (!address.is_unix() && (ports.empty() || std::ranges::count(ports, address.port()) > 0)) found.push_back(fd);
  }
  // A copy could take a number that the loop above has yet to look at.
  std::vector<UniqueFd> copies;
  for (const int fd : found) copies.emplace_back(::fcntl(fd, F_DUPFD_CLOEXEC, 0));
  return copies;
}

Result<std::unique_ptr<Process>> start_with_handover(const Handover& handover) {
  const Result<UniqueFd> file = in_memory_file(handover);
  if (!file) return fail(file.error());
  return Process::start(options_with(handover.program, handover, *file));
}

Error exec_with_handover(const Handover& handover) {
  Error failure = exec_program(handover.program, handover);
  return_to_previous_program(handover, failure);
  return failure;
}

void return_to_previous_program(Handover handover, const Error& failure) {
  if (handover.is_for_stand_in) return;
  if (handover.failure.empty()) handover.failure = failure.message();
  if (const int previous = std::exchange(handover.previous_program, -1); previous >= 0) {
    ::fcntl(previous, F_SETFD, FD_CLOEXEC);
    (void)exec_program(path_of_descriptor(previous), handover);
    return;
  }
  print_to(stderr, "skerry cannot start, and tries again while the services and the stand-in go on: {}\n",
           failure.message());
  sigset_t stops;
  ::sigemptyset(&stops);
  for (const int signal : {SIGINT, SIGTERM}) ::sigaddset(&stops, signal);
  const timespec pause{.tv_sec = kRetryPauseSeconds, .tv_nsec = 0};
  if (::sigtimedwait(&stops, nullptr, &pause) < 0) (void)exec_program("/proc/self/exe", handover);
}

}  // namespace skerry::platform
