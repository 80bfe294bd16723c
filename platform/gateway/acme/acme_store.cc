// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/acme/acme_store.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <filesystem>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/unique_fd.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/etcd/lock.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::size_t kMaxAcmeEntryBytes = std::size_t{1} << 20;
constexpr std::chrono::milliseconds kLockPollInterval{200};
constexpr std::chrono::seconds kRegistryLockTtl{15};

/// Such as "acme-v02.api.letsencrypt.org-Zm9vYmFy". One host may have several directories.
std::string part_for_server(const AcmeSettings& settings) {
  constexpr std::size_t kHashBytes = 6;
  return fmt::format(
      "{}-{}", http::Uri::parse(settings.directory)->host,
      auth::internal::base64url_encode(auth::internal::sha256(settings.directory).substr(0, kHashBytes)));
}

std::filesystem::path folder_for_server(const AcmeSettings& settings) {
  return std::filesystem::path(settings.storage.value) / part_for_server(settings);
}

Result<std::string> read_file_if_present(const std::filesystem::path& path) {
  std::error_code unknown;
  if (!std::filesystem::exists(path, unknown) && !unknown) return std::string();
  return read_file(path, kMaxAcmeEntryBytes);
}

/// Null while another holds the lock.
Result<std::shared_ptr<UniqueFd>> try_lock_folder(const std::filesystem::path& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return fail(system_error(error.value(), "cannot create " + folder.string()));
  const std::filesystem::path path = folder / "lock";
  auto file = std::make_shared<UniqueFd>(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (*file && ::flock(file->get(), LOCK_EX | LOCK_NB) == 0) return file;
  if (errno == EWOULDBLOCK) return nullptr;
  return fail(system_error(errno, "cannot lock " + path.string()));
}

class FolderStore final : public AcmeStore {
 public:
  explicit FolderStore(std::filesystem::path folder) : folder_(std::move(folder)) {}

  Task<std::string> get(std::string name) override {
    co_return co_await blocking([path = folder_ / name] { return read_file_if_present(path); });
  }
  Task<> put(std::string name, std::string value) override {
    co_await blocking([path = folder_ / name, value] { return disk::internal::replace_file(path, value); });
  }
  Task<> exclusively(std::function<Task<>()> work) override {
    for (;; co_await sleep(kLockPollInterval)) {
      const std::shared_ptr<UniqueFd> lock = co_await blocking([folder = folder_] { return try_lock_folder(folder); });
      if (lock) co_return co_await work();
    }
  }

 private:
  const std::filesystem::path folder_;
};

class RegistryStore final : public AcmeStore {
 public:
  RegistryStore(const AcmeSettings& settings, std::shared_ptr<skerry::etcd::Client> registry)
      : prefix_("/skerry/acme/" + part_for_server(settings) + "/"),
        secret_(settings.shared_secret.value),
        registry_(std::move(registry)) {}

  Task<std::string> get(std::string name) override {
    const std::optional<skerry::etcd::KeyValue> entry = co_await registry_->get(prefix_ + name);
    if (!entry) co_return std::string();
    std::optional<std::string> value = auth::internal::unseal(secret_, entry->key, entry->value);
    if (value) co_return *std::move(value);
    co_return Error::failed_precondition(
        "{} in the registry has another shared_secret; give all gateways the same, or delete the keys below {}",
        entry->key, prefix_);
  }
  Task<> put(std::string name, std::string value) override {
    (void)co_await registry_->put(prefix_ + name, auth::internal::seal(secret_, prefix_ + name, value));
  }
  Task<> exclusively(std::function<Task<>()> work) override {
    skerry::etcd::LockOptions options{.name = prefix_ + "lock", .session = {.ttl = kRegistryLockTtl}};
    co_await skerry::etcd::with_lock(registry_, std::move(options),
                                     [&work](const skerry::etcd::LockHeld&) { return work(); });
  }

 private:
  const std::string prefix_;
  const std::string secret_;
  const std::shared_ptr<skerry::etcd::Client> registry_;
};

}  // namespace

std::shared_ptr<AcmeStore> make_folder_store(const AcmeSettings& settings) {
  return std::make_shared<FolderStore>(folder_for_server(settings));
}

Result<std::string> read_stored_file(const AcmeSettings& settings, const std::string& name) {
  return read_file_if_present(folder_for_server(settings) / name);
}

std::vector<std::string> read_files_of_all_servers(const AcmeSettings& settings, const std::string& name) {
  std::vector<std::string> texts;
  std::error_code error;
  for (std::filesystem::directory_iterator part(settings.storage.value, error), end; !error && part != end;
       part.increment(error)) {
    if (part->path().filename().native().contains("staging")) continue;
    std::string text = read_file_if_present(part->path() / name).value_or("");
    if (!text.empty()) texts.push_back(std::move(text));
  }
  return texts;
}

std::shared_ptr<AcmeStore> make_registry_store(const AcmeSettings& settings,
                                               std::shared_ptr<skerry::etcd::Client> registry) {
  return std::make_shared<RegistryStore>(settings, std::move(registry));
}

}  // namespace skerry::platform::gateway
