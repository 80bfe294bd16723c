// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/socket/socket_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <cerrno>
#include <optional>
#include <string>
#include <utility>

namespace skerry::net {
namespace {

/// Distinguishes a file from a replacement at the same path.
using FileId = std::pair<dev_t, ino_t>;

std::optional<FileId> file_id(const std::string& path) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0) return std::nullopt;
  return FileId(status.st_dev, status.st_ino);
}

struct SocketFile {
  UniqueFd socket;
  std::string path;
  std::string lock_path;
  UniqueFd lock;
  /// Set once the file exists.
  std::optional<FileId> id;

  SocketFile() = default;
  SocketFile(const SocketFile&) = delete;
  SocketFile& operator=(const SocketFile&) = delete;
  ~SocketFile() {
    if (id && file_id(path) == id) ::unlink(path.c_str());
    if (lock) ::unlink(lock_path.c_str());
  }
};

Error in_use(const Address& address) {
  return Error::failed_precondition(
      "cannot listen on {}: the socket is in use; stop the process that uses it or choose another path",
      address.to_string());
}

Result<UniqueFd> take_lock(const Address& address, const std::string& lock_path) {
  while (true) {
    UniqueFd lock(::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR));
    if (!lock) return fail(system_error(errno, "cannot listen on " + address.to_string() + ": " + lock_path));
    if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) return fail(in_use(address));
    struct stat status{};
    // The previous holder unlinks the file before unlocking, so we may have locked an unlinked file.
    if (::fstat(lock.get(), &status) == 0 && file_id(lock_path) == FileId(status.st_dev, status.st_ino)) return lock;
  }
}

Result<UniqueFd> make_socket() {
  UniqueFd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket) return fail(system_error(errno, "socket"));
  return socket;
}

/// Removes the file if it is a socket with no listener.
Result<> remove_left_over(const Address& address, const std::string& path) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0) return {};
  if (!S_ISSOCK(status.st_mode)) {
    return fail(Error::failed_precondition(
        "cannot listen on {}: the file exists and is not a socket; remove it or choose another path", path));
  }
  Result<UniqueFd> probe = make_socket();
  if (!probe) return fail(std::move(probe));
  // The socket may belong to another program that does not use our lock.
  if (::connect(probe->get(), address.data(), address.size()) == 0 || errno != ECONNREFUSED) {
    return fail(in_use(address));
  }
  ::unlink(path.c_str());
  return {};
}

}  // namespace

Result<std::shared_ptr<UniqueFd>> bind_socket_file(const Address& address) {
  auto file = std::make_shared<SocketFile>();
  file->path = address.path();
  file->lock_path = file->path + ".lock";
  Result<UniqueFd> lock = take_lock(address, file->lock_path);
  if (!lock) return fail(std::move(lock));
  file->lock = *std::move(lock);
  if (Result<> removed = remove_left_over(address, file->path); !removed) return fail(std::move(removed));
  Result<UniqueFd> socket = make_socket();
  if (!socket) return fail(std::move(socket));
  file->socket = *std::move(socket);
  if (::bind(file->socket.get(), address.data(), address.size()) != 0) {
    return fail(system_error(errno, "cannot listen on " + address.to_string()));
  }
  file->id = file_id(file->path);
  // Clients cannot connect before listen(), so none can get in before the mode is set.
  if (::chmod(file->path.c_str(), kSocketMode) != 0) return fail(system_error(errno, "chmod " + file->path));
  return std::shared_ptr<UniqueFd>(file, &file->socket);
}

}  // namespace skerry::net
