// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/api_keys.h"

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/etcd/mirror.h"
#include "skerry/telemetry/log.h"

namespace skerry::auth {
namespace {

/// Lets secret scanners recognise a leaked key.
constexpr std::string_view kKeyMarker = "skerry_";
constexpr std::size_t kKeyIdBytes = 8;
constexpr std::chrono::seconds kFirstLoadTimeout{2};
constexpr std::chrono::seconds kFollowRetryDelay{5};

std::int64_t unix_seconds() { return std::chrono::system_clock::to_time_t(system_now()); }

std::optional<ApiKeyRecord> read_record(const etcd::KeyValue& stored) {
  Result<ApiKeyRecord> record = parse_json<ApiKeyRecord>(stored.value);
  if (record && !record->subject.empty() && record->id == stored.key.substr(kApiKeyPrefix.size()))
    return *std::move(record);
  log::warning("ignoring an invalid API key record", {{"key", stored.key}});
  return std::nullopt;
}

}  // namespace

std::string issue_api_key(ApiKeyRecord& record) {
  record.id = hex_encode(internal::random_bytes(kKeyIdBytes));
  std::string key = fmt::format("{}{}_{}", kKeyMarker, record.id, hex_encode(internal::random_bytes()));
  record.sha256 = hex_encode(internal::sha256(key));
  record.created_at = unix_seconds();
  return key;
}

void ApiKeyAuthenticator::add(Entries& entries, const ApiKeyRecord& record) {
  if (entries.size() >= kMaxApiKeys)
    return log::warning("ignoring an API key: there are too many", {{"id", record.id}});
  Identity identity{.subject = record.subject, .key_id = record.id, .scopes = record.scopes, .roles = record.roles};
  entries[record.id] = {hex_decode(record.sha256).value_or(""), record.expires_at,
                        std::make_shared<const Identity>(std::move(identity))};
}

void ApiKeyAuthenticator::set(const std::vector<ApiKeyRecord>& records) {
  Entries entries;
  for (const ApiKeyRecord& record : records) add(entries, record);
  const std::lock_guard lock(mutex_);
  entries_.swap(entries);
  loaded_.set();
}

void ApiKeyAuthenticator::apply(const etcd::MirrorUpdate& update) {
  if (update.kind == etcd::MirrorUpdate::Kind::kAll) {
    std::vector<ApiKeyRecord> records;
    for (const etcd::KeyValue& stored : update.key_values) {
      if (auto record = read_record(stored)) records.push_back(*std::move(record));
    }
    return set(records);
  }
  for (const etcd::Event& event : update.events) {
    const auto record = event.type == etcd::Event::Type::kPut ? read_record(event.key_value) : std::nullopt;
    const std::lock_guard lock(mutex_);
    entries_.erase(event.key_value.key.substr(kApiKeyPrefix.size()));
    if (record) add(entries_, *record);
  }
}

Task<> ApiKeyAuthenticator::follow(std::shared_ptr<etcd::Client> registry) {
  const etcd::MirrorOptions options{.keys = etcd::KeyRange::prefix(std::string(kApiKeyPrefix))};
  // Giving up, even after a permission error, would leave revoked keys working.
  for (;;) {
    const Result<> ended = co_await etcd::mirror(registry, options, [this](etcd::MirrorUpdate update) -> Task<> {
                             apply(update);
                             co_return;
                           }).result();
    if (!ended)
      log::warning("cannot read the API keys from the registry; retrying", {{"error", ended.error().to_string()}});
    co_await sleep(kFollowRetryDelay);
  }
}

Task<IdentityPtr> ApiKeyAuthenticator::authenticate(Credentials credentials) {
  Result<std::string_view> sent =
      header_ == "authorization" ? credentials.authorization("bearer") : credentials.header(header_);
  const std::string_view key = co_await std::move(sent);
  if (key.empty()) co_return IdentityPtr();
  if (!key.starts_with(kKeyMarker)) co_return Error::unauthenticated("the API key is malformed");
  if (!loaded_.is_set()) {
    const Result<> loaded = co_await with_timeout(kFirstLoadTimeout, loaded_.wait()).result();
    if (!loaded) co_return Error::unavailable("the API keys have not been loaded yet; retry later");
  }
  co_return co_await find(key);
}

Result<IdentityPtr> ApiKeyAuthenticator::find(std::string_view key) {
  const std::string digest = internal::sha256(key);
  const std::shared_lock lock(mutex_);
  const auto found = entries_.find(key.substr(kKeyMarker.size(), 2 * kKeyIdBytes));
  if (found == entries_.end() || !internal::is_same_secret(found->second.digest, digest)) {
    return fail(Error::unauthenticated("the API key is unknown or has been revoked"));
  }
  const Entry& entry = found->second;
  if (entry.expires_at && *entry.expires_at <= unix_seconds())
    return fail(Error::unauthenticated("the API key has expired; request a new one"));
  return entry.identity;
}

}  // namespace skerry::auth
