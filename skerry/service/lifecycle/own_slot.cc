// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/own_slot.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <fstream>
#include <sstream>

#include "skerry/base/internal/read_file.h"
#include "skerry/disk/internal/simulated_disk.h"
#include "skerry/telemetry/log.h"

namespace skerry::internal {

Result<> OwnSlot::read(const ReadEnvironment& environment, const std::filesystem::path& data) {
  const std::string index = environment("SKERRY_SLOT").value_or("");
  const std::string count = environment("SKERRY_SLOTS").value_or("");
  given_ = discovery::SlotNumber::parse(index, count);
  confirmed_count_ = environment("SKERRY_CONFIRMED_SLOTS").value_or("");
  directory_ = environment("SKERRY_SLOT_DATA").value_or("");
  if (directory_.empty()) directory_ = data / fmt::format("slot-{}", given_ ? given_->index : 0);
  if (given_ || (index.empty() && count.empty())) return {};
  return fail(Error::invalid_argument(
      "SKERRY_SLOT is '{}' and SKERRY_SLOTS is '{}'; expected a number from 0, and a larger one up to {}", index, count,
      discovery::kMaxSlots));
}

Result<> OwnSlot::use(bool will_serve) {
  const std::lock_guard held(mutex_);
  if (std::exchange(is_used_, true) || disk::internal::simulated_disk(directory_) != nullptr) return {};
  Result<> locked = will_serve ? lock() : Result<>();
  if (will_serve && locked) locked = check_count();
  if (!will_serve || !locked) directory_ = stand_in_.emplace().path();
  return locked;
}

Result<> OwnSlot::lock() {
  std::error_code failed;
  std::filesystem::create_directories(directory_, failed);
  // The directory itself, because an engine may insist that it starts empty.
  if (!failed) lock_ = UniqueFd(::open(directory_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock_)
    return fail(
        system_error(failed ? failed.value() : errno, "cannot create the slot's directory " + directory_.string()));
  // NFS cannot lock a directory.
  if (::flock(lock_.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) return {};
  return fail(Error::failed_precondition(
      "another instance uses {}; give the service `slots` in the project file, or each instance its own SKERRY_SLOT",
      directory_.string()));
}

Result<> OwnSlot::check_count() const {
  const std::uint32_t count = given_.value_or(discovery::SlotNumber()).count;
  const std::string file = (directory_ / "").parent_path().string() + ".count";
  std::uint32_t before = 0;
  std::istringstream(read_status_file(file)) >> before;
  if (before == count) return {};
  if (before != 0 && confirmed_count_ != std::to_string(count)) {
    return fail(Error::failed_precondition(
        "the number of slots changes from {0} to {1}, so some keys would have another slot than their data; move or "
        "rebuild that, and set SKERRY_CONFIRMED_SLOTS={1}",
        before, count));
  }
  if (!(std::ofstream(file) << count).flush()) log::warning("cannot record the number of slots", {{"file", file}});
  return {};
}

Result<> OwnSlot::check_call(const http::Headers& headers) const {
  const auto meant = given_ ? headers.get(discovery::kSlotKey) : std::nullopt;
  if (!meant || *meant == given_->text()) return {};
  return fail(Error::unavailable("the call is for slot {}, but has reached slot {}", *meant, given_->text()));
}

bool OwnSlot::is_used() const {
  const std::lock_guard held(mutex_);
  return is_used_;
}

std::optional<discovery::SlotNumber> OwnSlot::number() const {
  return !given_ && is_used() ? std::optional(discovery::SlotNumber()) : given_;
}

}  // namespace skerry::internal
