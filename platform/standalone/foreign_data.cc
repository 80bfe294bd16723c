// SPDX-License-Identifier: Apache-2.0
#include "platform/standalone/foreign_data.h"

#include <algorithm>

#include "skerry/async/blocking.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform {

Task<> refuse_foreign_data(std::filesystem::path directory, std::vector<std::string> own_endings) {
  // The server reports a directory that cannot be read.
  const Result<std::vector<std::string>> names =
      co_await blocking([directory] { return disk::PosixDisk().list(directory.string()); }).result();
  if (!names) co_return;
  std::string found;
  for (const std::string& name : *names) {
    if (std::ranges::any_of(own_endings, [&](const std::string& ending) { return name.ends_with(ending); })) co_return;
    if (name != "lock" && name != "lost+found" && !name.starts_with('.')) found = name;
  }
  if (found.empty()) co_return;
  co_await Error::failed_precondition(
      "{} holds other data, such as {}; give --data this server's directory, or an empty one", directory.string(),
      found);
}

}  // namespace skerry::platform
