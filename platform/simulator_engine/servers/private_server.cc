// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/servers/private_server.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <utility>

#include "platform/child/executable.h"
#include "skerry/base/ids.h"
#include "skerry/process/options.h"

namespace skerry::platform::simulator {

/// The bytes of the library that shim.cc is built into; see embed_shim.cmake.
std::string_view shim_library();

namespace {

// PostgreSQL refuses to run as root.
constexpr uid_t kNobody = 65'534;
constexpr int kShimDescriptor = kSharedClockDescriptor + 1;
constexpr int kMaxInheritedDescriptor = 1'024;
constexpr std::uintmax_t kMinFreeMemoryBytes = std::uintmax_t{2} << 30;
constexpr std::size_t kMaxShownOutputBytes = 2'000;
constexpr std::size_t kMaxCopyBytes = 1U << 30U;

struct ServerHome {
  std::filesystem::path root;
  /// When the last copy of this has been closed, the root is removed.
  UniqueFd lifeline;
};

ServerHome& server_home() {
  static ServerHome home;
  return home;
}

bool give_to_server(const std::filesystem::path& path) {
  return ::geteuid() != 0 || ::chown(path.c_str(), kNobody, kNobody) == 0;
}

bool is_open_to_server(const std::filesystem::path& folder) {
  std::error_code ignored;
  std::filesystem::path part;
  return ::geteuid() != 0 ||
         std::ranges::all_of(std::filesystem::weakly_canonical(folder, ignored), [&](const auto& name) {
           struct stat status{};
           return ::stat((part /= name).c_str(), &status) != 0 || (status.st_mode & S_IXOTH) != 0 ||
                  status.st_uid == kNobody;
         });
}

// Each run copies the server's files, which is cheapest in memory.
std::filesystem::path temporary_place() {
  std::error_code failed;
  if (std::string chosen = process_variable("TMPDIR").value_or(""); !chosen.empty() && is_open_to_server(chosen))
    return chosen;
  const bool has_room = std::filesystem::space("/dev/shm", failed).available >= kMinFreeMemoryBytes && !failed;
  return has_room && ::access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
}

// It has a session of its own, so that it outlives a signal to the test's whole process group.
[[noreturn]] void become_janitor(int lifeline, const char* root) {
  if (::setsid() < 0 || ::fork() != 0) ::_exit(0);
  ::dup2(lifeline, STDIN_FILENO);
  for (int descriptor = STDOUT_FILENO; descriptor < kMaxInheritedDescriptor; ++descriptor) ::close(descriptor);
  ::execl("/bin/sh", "sh", "-c", R"(read -r nothing; exec rm -rf -- "$0")", root, nullptr);
  ::_exit(1);
}

Result<> make_home() {
  std::error_code ignored;
  std::string root = std::filesystem::absolute(temporary_place(), ignored) / "skerry-simulation-XXXXXX";
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0 || ::mkdtemp(root.data()) == nullptr)
    return fail(system_error(errno, fmt::format("cannot make a folder like {}; set TMPDIR", root)));
  const UniqueFd read_end(ends[0]);
  server_home() = {root, UniqueFd(ends[1])};
  const pid_t child = ::fork();
  if (child == 0) become_janitor(read_end.get(), root.c_str());
  if (child < 0 || ::waitpid(child, nullptr, 0) < 0 || !give_to_server(root))
    return fail(system_error(errno, "cannot prepare " + root));
  return {};
}

std::filesystem::path folder_of_process(pid_t process) { return server_home().root / std::to_string(process); }

bool make_own_folder(const std::filesystem::path& path) {
  return (::mkdir(path.c_str(), S_IRWXU) == 0 || errno == EEXIST) && give_to_server(path);
}

UniqueFd memory_file(std::string_view bytes) {
  UniqueFd file(::memfd_create("simulation", MFD_CLOEXEC));
  if (file && ::write(file.get(), bytes.data(), bytes.size()) != std::ssize(bytes)) file.reset();
  return file;
}

[[noreturn]] void become_server(const PrivateServer::Options& options, pid_t parent, int output, int clock, int shim) {
  std::vector<char*> arguments;
  arguments.reserve(options.command.size() + 1);
  for (const std::string& word : options.command) arguments.push_back(const_cast<char*>(word.c_str()));
  arguments.push_back(nullptr);
  std::string preload = fmt::format("LD_PRELOAD=/proc/self/fd/{}", kShimDescriptor);
  std::string path = "PATH=/usr/bin:/bin";
  const std::array<char*, 3> variables{path.data(), options.now ? preload.data() : nullptr, nullptr};
  for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) ::dup2(output, stream);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);  // NOLINT(concurrency-mt-unsafe): the process has one thread
  // The terminal's Ctrl-C is for the test. The folder must last as long as the server.
  const bool is_ready =
      ::setsid() >= 0 && ::dup2(clock, kSharedClockDescriptor) >= 0 && ::dup2(shim, kShimDescriptor) >= 0 &&
      ::dup(server_home().lifeline.get()) >= 0 && ::chdir(options.folder.c_str()) == 0 &&
      (::geteuid() != 0 || (::setgroups(0, nullptr) == 0 && ::setgid(kNobody) == 0 && ::setuid(kNobody) == 0)) &&
      ::prctl(PR_SET_PDEATHSIG, options.signal) == 0 && ::getppid() == parent;
  if (is_ready) ::execve(arguments[0], arguments.data(), variables.data());
  ::perror("cannot run it; under root, the user nobody must be able to");
  ::_exit(1);
}

}  // namespace

Result<std::filesystem::path> make_server_folder(const std::string& name) {
  if (Result<> made = server_home().root.empty() ? make_home() : Result<>(); !made) return fail(std::move(made));
  std::filesystem::path folder = folder_of_process(::getpid()) / name;
  if (make_own_folder(folder.parent_path()) && make_own_folder(folder)) return folder;
  return fail(system_error(errno, "cannot make " + folder.string()));
}

void remove_server_folders(pid_t process) {
  std::error_code ignored;
  if (!server_home().root.empty()) std::filesystem::remove_all(folder_of_process(process), ignored);
}

bool copy_server_file(const std::filesystem::path& from, const std::filesystem::path& to) {
  const UniqueFd in(::open(from.c_str(), O_RDONLY | O_CLOEXEC));
  const UniqueFd out(::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!in || !out || (::geteuid() == 0 && ::fchown(out.get(), kNobody, kNobody) != 0)) return false;
  ssize_t copied = 1;
  while (copied > 0) copied = ::sendfile(out.get(), in.get(), nullptr, kMaxCopyBytes);
  return copied == 0;
}

Result<> copy_server_folder(const std::filesystem::path& from, const std::filesystem::path& to) {
  std::error_code failed;
  for (std::filesystem::directory_iterator entry(from, failed), end; !failed && entry != end; entry.increment(failed)) {
    const std::filesystem::path copy = to / entry->path().filename();
    const bool is_folder = entry->is_directory(failed);
    if (is_folder ? !make_own_folder(copy) : !copy_server_file(entry->path(), copy))
      return fail(system_error(errno, fmt::format("cannot write {}; free some space, or set TMPDIR", copy.string())));
    if (Result<> copied = is_folder ? copy_server_folder(entry->path(), copy) : Result<>(); !copied) return copied;
  }
  if (failed) return fail(system_error(failed.value(), "cannot read " + from.string()));
  return {};
}

std::filesystem::path find_in_path(const std::string& program) {
  std::error_code ignored;
  const Environment variables{{"PATH", process_variable("PATH").value_or("")}};
  return find_executable(program, variables, std::filesystem::current_path(ignored)).value_or("");
}

Result<std::unique_ptr<PrivateServer>> PrivateServer::start(const Options& options) {
  std::unique_ptr<PrivateServer> server(new PrivateServer(options));
  server->output_ = memory_file("");
  const UniqueFd shim = memory_file(shim_library());
  const UniqueFd clock = memory_file(std::string(sizeof(SharedClock), '\0'));
  void* shared = ::mmap(nullptr, sizeof(SharedClock), PROT_READ | PROT_WRITE, MAP_SHARED, clock.get(), 0);
  const pid_t parent = ::getpid();
  if (server->output_ && shim && shared != MAP_FAILED) {
    server->clock_ = static_cast<SharedClock*>(shared);
    if (options.now) server->set_time(*options.now);
    server->pid_ = ::fork();
  }
  if (server->pid_ == 0) become_server(options, parent, server->output_.get(), clock.get(), shim.get());
  if (server->pid_ < 0) return fail(system_error(errno, "cannot start " + options.command.front()));
  return server;
}

PrivateServer::~PrivateServer() {
  (void)stop(options_.signal);
  if (clock_ != nullptr) ::munmap(const_cast<SharedClock*>(clock_), sizeof(SharedClock));
}

Error PrivateServer::failure(std::string_view what) const {
  std::string text(kMaxShownOutputBytes, '\0');
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(::pread(output_.get(), text.data(), text.size(), 0), 0)));
  return Error::failed_precondition("{} {}:\n{}", options_.command.front(), what, text);
}

Result<> PrivateServer::wait_until(const std::function<bool()>& is_ready) {
  for (; !is_ready(); ::poll(nullptr, 0, 1)) {
    if (::waitpid(pid_, nullptr, WNOHANG) == 0) continue;
    pid_ = -1;
    return fail(failure("did not start"));
  }
  return {};
}

Result<> PrivateServer::stop(int signal) {
  if (pid_ <= 0) return {};
  ::kill(pid_, signal);
  int status = 0;
  while (::waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
  }
  pid_ = -1;
  if (status != 0) return fail(failure("has failed"));
  return {};
}

Result<UniqueFd> PrivateServer::connect(const std::string& socket) const {
  // The folder's own path may be too long for an address.
  const UniqueFd folder(::open(options_.folder.c_str(), O_PATH | O_CLOEXEC));
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  fmt::format("/proc/self/fd/{}/{}", folder.get(), socket).copy(address.sun_path, sizeof address.sun_path - 1);
  UniqueFd stream(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (stream && ::connect(stream.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
    return stream;
  return fail(failure(system_error(errno, "accepts no connection").message()));
}

void PrivateServer::set_time(std::chrono::system_clock::time_point now) {
  // Simulated time may stand still between two transactions, which a real clock never does.
  const std::int64_t next_us = clock_->now_us + 1;
  clock_->now_us = std::max(next_us, std::chrono::floor<std::chrono::microseconds>(now.time_since_epoch()).count());
  clock_->seed = random_u64();
}

}  // namespace skerry::platform::simulator
