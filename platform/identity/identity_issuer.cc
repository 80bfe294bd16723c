// SPDX-License-Identifier: Apache-2.0
#include "platform/identity/identity_issuer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/config/internal/references.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/net/internal/certificates.h"
#include "skerry/process/internal/identity.h"

namespace skerry::platform {
namespace {

namespace fs = std::filesystem;

constexpr const char* kAuthorityKey = "ca.key";
constexpr std::chrono::days kAuthorityLifetime{3650};
// Certificates begin this long ago, for peers whose clocks are behind.
constexpr std::chrono::minutes kClockSkew{5};
// The CA outlasts corrections of the clock, such as of one that was set to local time. Certificates are issued again.
constexpr std::chrono::days kAuthorityBackdating{2};
// Timers stop while a laptop sleeps, but certificates still expire, so the system clock is checked this often.
constexpr std::chrono::milliseconds kMaxRenewalCheckInterval{10'000};
constexpr int kRenewalChecksPerLifetime = 20;

// Creates the directory and the files in it for the owner alone.
Result<> write_private_files(const fs::path& directory, const std::map<std::string, std::string>& files, bool sync) {
  std::error_code failed;
  fs::create_directories(directory, failed);
  if (!failed) fs::permissions(directory, fs::perms::owner_all, failed);
  if (failed) return fail(system_error(failed.value(), "cannot create " + directory.string()));
  disk::PosixDisk disk;
  for (const auto& [name, text] : files) {
    Result<std::unique_ptr<disk::File>> file = disk.create(directory / name);
    if (!file) return fail(std::move(file));
    fs::permissions(directory / name, fs::perms::owner_read | fs::perms::owner_write, failed);
    Result<> written = (*file)->append(text);
    if (written && sync) written = (*file)->sync();
    if (!written) return written;
  }
  return sync ? disk.sync_directory(directory) : Result<>();
}

}  // namespace

IdentityIssuer::IdentityIssuer(MtlsSettings settings, fs::path data, std::map<std::string, std::string> subjects,
                               std::function<void(const std::string&)> say)
    : settings_(std::move(settings)),
      data_(std::move(data)),
      authority_(settings_.authority.empty() ? directory_ / "authority" : settings_.authority),
      subjects_(std::move(subjects)),
      say_(std::move(say)) {}

Result<> IdentityIssuer::create_authority() const {
  std::error_code failed;
  if (!settings_.authority.empty() || fs::exists(authority_, failed)) return {};
  const Result<net::TlsCertificate> made = net::internal::make_authority(
      {"Skerry CA", {"spiffe://" + settings_.trust_domain}, -kAuthorityBackdating, kAuthorityLifetime});
  if (!made) return fail(made.error());
  const fs::path unfinished = directory_ / "authority.new";
  fs::remove_all(unfinished, failed);
  Result<> written =
      write_private_files(unfinished, {{internal::kIdentityAuthority, made->chain}, {kAuthorityKey, made->key}}, true);
  return written ? disk::PosixDisk().rename(unfinished, authority_) : written;
}

// The identity is a symbolic link, so that one rename replaces the certificate and its key together.
Result<> IdentityIssuer::publish(const std::string& name, const net::TlsCertificate& own,
                                 const std::string& authority) const {
  const fs::path versions = directory_ / "versions" / name;
  const std::string version = random_id();
  Result<> written = write_private_files(versions / version,
                                         {{internal::kIdentityCertificate, own.chain},
                                          {internal::kIdentityKey, own.key},
                                          {internal::kIdentityAuthority, authority}},
                                         false);
  std::error_code failed;
  if (written) {
    fs::create_directories(identity_of(data_, name).parent_path(), failed);
    if (!failed) fs::create_directory_symlink(fs::path("../versions") / name / version, versions / "link", failed);
    if (!failed) fs::rename(versions / "link", identity_of(data_, name), failed);
    if (failed) written = fail(system_error(failed.value(), "cannot replace " + identity_of(data_, name).string()));
  }
  const fs::path current = fs::read_symlink(identity_of(data_, name), failed).filename();
  for (const fs::directory_entry& entry : fs::directory_iterator(versions, failed)) {
    if (entry.path().filename() != current) fs::remove_all(entry.path(), failed);
  }
  return written;
}

// The CA's key is read each time, so that it may be replaced, and does not stay in memory.
Result<> IdentityIssuer::issue(const std::map<std::string, std::string>& subjects) const {
  const Result<std::string> chain = config::internal::read_secret(authority_ / internal::kIdentityAuthority);
  if (!chain) return fail(chain.error());
  const Result<std::string> key = config::internal::read_secret(authority_ / kAuthorityKey);
  if (!key) return fail(key.error());
  for (const auto& [name, service] : subjects) {
    Result<net::TlsCertificate> own = net::internal::issue_certificate(
        {name, {name, settings_.spiffe_id(service)}, -kClockSkew, settings_.certificate_lifetime}, {*chain, *key});
    if (!own) return fail(std::move(own).error().annotate(authority_.string()));
    if (Result<> published = publish(name, *own, *chain + "\n"); !published) return published;
  }
  return {};
}

Task<> IdentityIssuer::add(std::map<std::string, std::string> subjects) {
  const Mutex::Guard guard = co_await issuing_.lock();
  std::erase_if(subjects, [this](const auto& subject) { return std::ranges::count(subjects_, subject) > 0; });
  if (subjects.empty()) co_return;
  co_await blocking([this, &subjects] { return issue(subjects); });
  for (const auto& [name, service] : subjects) subjects_[name] = service;
}

Task<> IdentityIssuer::renew() {
  const Mutex::Guard guard = co_await issuing_.lock();
  const auto now = system_now();
  const Result<> issued = co_await blocking([this] { return issue(subjects_); }).result();
  if (issued) {
    if (*outage_.get()) say_("the certificate authority is back, and the certificates are renewed");
    outage_.set(std::nullopt);
    issued_at_ = now;
    co_return;
  }
  if (*outage_.get()) co_return;
  Outage outage{.cause = issued.error(), .since = now, .expiry = {}};
  if (issued_at_) outage.expiry = *issued_at_ + settings_.certificate_lifetime;
  outage_.set(std::move(outage));
  say_(
      fmt::format("warning: cannot renew certificates: {}; restore the CA's files, or calls between services will "
                  "fail when the current certificates expire",
                  issued.error().message()));
}

Task<> IdentityIssuer::start() {
  co_await blocking([this] { return create_authority(); });
  co_await renew();
  const std::optional<Outage> outage = *outage_.get();
  if (!outage) co_return;
  for (const auto& [name, service] : subjects_) {
    std::error_code failed;
    if (fs::exists(identity_of(data_, name), failed)) continue;
    co_await Error::failed_precondition("platform.mtls: cannot issue a certificate for {}: {}", name,
                                        outage->cause.message());
  }
}

Task<> IdentityIssuer::run() {
  const std::chrono::milliseconds lifetime = settings_.certificate_lifetime;
  for (;;) {
    co_await skerry::internal::pause_between_rounds(
        std::min(lifetime / kRenewalChecksPerLifetime, kMaxRenewalCheckInterval));
    const auto now = system_now();
    // The clock may also have been set back.
    if (!issued_at_ || now >= *issued_at_ + lifetime / 2 || now < *issued_at_ - kClockSkew) co_await renew();
  }
}

}  // namespace skerry::platform
