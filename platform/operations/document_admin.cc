// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/document_admin.h"

#include <algorithm>

#include "platform/operations/config/line_diff.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"

namespace skerry::platform {

std::string document_name(const config::ConfigKey& key) { return key.path().substr(config::kConfigRoot.size()); }

std::string version_label(std::optional<std::int64_t> version) {
  return version ? fmt::format("version {}", *version) : std::string("current");
}

std::string labelled_diff(std::string_view before_label, std::string_view before, std::string_view after_label,
                          std::string_view after) {
  const std::string hunks = unified_diff(before, after);
  return hunks.empty() ? hunks : fmt::format("--- {}\n+++ {}\n{}", before_label, after_label, hunks);
}

std::string change_json(const config::Store::Outcome& outcome, const Result<config::DocumentStatus>& status) {
  return fmt::format(R"({{"change":{},"status":{}}})", to_json(outcome), status ? to_json(*status) : "null");
}

Task<std::optional<config::StoredDocument>> DocumentAdmin::current() {
  Result<config::StoredDocument> stored = co_await store_.get(key_).result();
  if (!stored && stored.error().code() == Code::kNotFound) co_return std::optional<config::StoredDocument>();
  co_return std::optional(co_await std::move(stored));
}

Task<config::Document> DocumentAdmin::content(std::optional<std::int64_t> version) {
  if (version) co_return co_await store_.get_version(key_, *version);
  const std::optional<config::StoredDocument> stored = co_await current();
  co_return stored ? config::Document{.format = stored->format, .text = stored->text} : config::Document();
}

Task<VersionPair> DocumentAdmin::with_defaults(VersionPair versions) {
  if (versions.from || versions.to) co_return versions;
  const config::DocumentStatus status = co_await store_.status(key_);
  if (status.gray) {
    versions.to = status.gray->version;
  } else {
    versions.from = co_await previous_version();
  }
  co_return versions;
}

Task<std::int64_t> DocumentAdmin::previous_version() {
  using enum config::Action;
  std::int64_t now = (co_await store_.status(key_)).version;
  for (const config::Change& change : co_await store_.history(key_)) {
    const config::Action action = change.action;
    const bool was_served = action == kPublish || action == kRollback || action == kGrayPromote || action == kAdopt;
    if (was_served && change.version != now) co_return change.version;
    // This one has only encrypted the secrets of its source anew.
    if (change.version == now && action == kPublish && change.source_version != 0) now = change.source_version;
  }
  co_return Error::not_found("{} has no earlier version", document_name(key_));
}

Task<config::Store::Outcome> DocumentAdmin::rollback(std::optional<std::int64_t> version,
                                                     config::WriteOptions options) {
  if (version) co_return co_await store_.rollback(key_, *version, options);
  // "The version before" must not change its meaning through a concurrent change.
  const std::optional<config::StoredDocument> stored = co_await current();
  if (!options.if_revision) options.if_revision = stored ? stored->revision : 0;
  co_return co_await store_.rollback(key_, co_await previous_version(), options);
}

Task<std::string> DocumentAdmin::schemas_json() {
  const std::map<std::string, std::string> schemas = co_await store_.schemas(key_);
  JsonWriter json;
  json.begin_object();
  for (const auto& [name, stored] : schemas) json.key(name).raw(stored);
  json.end_object();
  co_return std::move(json).text();
}

Task<config::DocumentStatus> DocumentAdmin::settled_status(std::chrono::seconds timeout) {
  constexpr std::chrono::milliseconds kPollInterval{50};
  for (const auto deadline = steady_now() + timeout;; co_await sleep(kPollInterval)) {
    config::DocumentStatus found = co_await store_.status(key_);
    const auto is_pending = [&found](const config::InstanceStatus& one) { return found.is_pending(one); };
    if (std::ranges::none_of(found.instances, is_pending) || steady_now() >= deadline) co_return found;
  }
}

Task<config::Store::Outcome> DocumentAdmin::reencrypt(config::DocumentInfo listed, config::KeyRing keys,
                                                      config::WriteOptions options) {
  if (listed.gray) {
    const config::Document trial = co_await store_.get_version(key_, listed.gray->version);
    if (co_await keys.reencrypt(trial.text) != trial.text)
      co_return Error::failed_precondition("its gray release uses an old key; promote or abort that first");
  }
  if (listed.revision == 0) co_return config::Store::Outcome();
  co_return co_await store_.reencrypt(key_, std::move(options));
}

}  // namespace skerry::platform
