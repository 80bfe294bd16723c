// SPDX-License-Identifier: Apache-2.0
#include "platform/release/release_request.h"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "platform/backup/files.h"
#include "skerry/base/ids.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform::release {
namespace {

constexpr std::size_t kMaxSteps = 20;
constexpr std::size_t kMaxConditions = 10;
constexpr std::chrono::hours kMaxStepDuration{24};
constexpr std::size_t kMaxSourceBytes = 4'096;
constexpr std::size_t kCopyPieceBytes = std::size_t{8} << 20;

// A kept smoke test has a second dot.
bool is_staged_name(std::string_view name) {
  return name.starts_with(kStagedPrefix) &&
         name.find_first_of(std::string_view("./\0", 3), kStagedPrefix.size()) == std::string_view::npos;
}

}  // namespace

Result<> Tolerances::validate() const {
  if (!(max_error_increase >= 0 && max_error_increase <= 100))
    return fail(invalid_field("max_error_increase", "expected 0 to 100 percentage points"));
  if (!(max_slowdown >= 1)) return fail(invalid_field("max_slowdown", "expected a factor of at least 1"));
  if (max_refusal_increase && !(*max_refusal_increase >= 0 && *max_refusal_increase <= 100))
    return fail(invalid_field("max_refusal_increase", "expected 0 to 100 percentage points"));
  return {};
}

Result<> ReleaseRequest::validate() const {
  if (settings && !is_staged_name(*settings))
    return fail(invalid_field("settings", "expected the name of a file that skerry ctl release has staged"));
  if (!is_staged_name(staged) && !(staged.empty() && settings))
    return fail(invalid_field("staged", "expected the name of a file that skerry ctl release has staged"));
  if (source.size() > kMaxSourceBytes) return fail(invalid_field("source", "is too long for a path"));
  const bool rises = std::ranges::adjacent_find(steps, std::greater_equal()) == steps.end();
  if (!rises || steps.size() > kMaxSteps || (!steps.empty() && (steps.front() < 1 || steps.back() > 100)))
    return fail(invalid_field("steps", fmt::format("expected up to {} rising percentages, such as 10,50", kMaxSteps)));
  if (step_duration.count() < 0 || step_duration > kMaxStepDuration)
    return fail(invalid_field("step_duration", "expected at most 24h"));
  if (smoke_test && !is_staged_name(*smoke_test))
    return fail(invalid_field("smoke_test", "expected the name of a file that skerry ctl release has staged"));
  if (smoke_timeout && (!smoke_test || smoke_timeout->count() <= 0 || *smoke_timeout > kMaxStepDuration))
    return fail(invalid_field("smoke_timeout", "expected a smoke test, and more than 0s and at most 24h"));
  if (conditions && conditions->size() > kMaxConditions)
    return fail(invalid_field("conditions", fmt::format("expected at most {}", kMaxConditions)));
  return {};
}

bool ReleaseRequest::ignores(std::string_view operation) const {
  return ignored && std::ranges::count(*ignored, operation) > 0;
}

Result<std::string> stage_program(const std::filesystem::path& program, const std::filesystem::path& data) {
  // Opening a pipe would wait for a writer.
  const UniqueFd source(::open(program.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct stat file{};
  if (!source || ::fstat(source.get(), &file) != 0) return fail(system_error(errno, "cannot read " + program.string()));
  if (!S_ISREG(file.st_mode)) return fail(Error::invalid_argument("{} is not a regular file", program.string()));
  if (Result<> fits = backup::check_space(data, 2 * static_cast<std::uint64_t>(file.st_size)); !fits)
    return fail(std::move(fits));
  std::string name = std::string(kStagedPrefix) + random_id();
  const std::filesystem::path path = data / name;
  const UniqueFd copy(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!copy) return fail(system_error(errno, "cannot write to the data directory " + data.string()));
  // Root releases to a platform that runs as another user.
  struct stat folder{};
  const bool is_readable = ::geteuid() != 0 || (::stat(data.c_str(), &folder) == 0 &&
                                                ::fchown(copy.get(), folder.st_uid, folder.st_gid) == 0);
  ssize_t copied = is_readable ? 1 : -1;
  while (copied > 0) copied = ::sendfile(copy.get(), source.get(), nullptr, kCopyPieceBytes);
  if (copied == 0) return name;
  Error failure = system_error(errno, fmt::format("cannot copy {} to {}", program.string(), data.string()));
  ::unlink(path.c_str());
  return fail(std::move(failure));
}

}  // namespace skerry::platform::release
