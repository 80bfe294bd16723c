// SPDX-License-Identifier: Apache-2.0
//
// DocumentAdmin is what `skerry ctl config` and the dashboard do with one configuration document beyond the calls of
// config::Store.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/config/store.h"

namespace skerry::platform {

/// "public/shop/order".
std::string document_name(const config::ConfigKey& key);

/// Two versions to compare. An unset one is the current text.
struct VersionPair {
  std::optional<std::int64_t> from = {};
  std::optional<std::int64_t> to = {};
};
BOOST_DESCRIBE_STRUCT(VersionPair, (), (from, to))

/// "version 3" or "current".
std::string version_label(std::optional<std::int64_t> version);
/// Returns a unified diff with its two header lines; empty if the texts are equal.
std::string labelled_diff(std::string_view before_label, std::string_view before, std::string_view after_label,
                          std::string_view after);
/// {"change":...,"status":...}; either may be null.
std::string change_json(const config::Store::Outcome& outcome, const Result<config::DocumentStatus>& status);

/// The store must outlive this object.
class DocumentAdmin {
 public:
  DocumentAdmin(config::Store& store, config::ConfigKey key) : store_(store), key_(std::move(key)) {}

  /// Unset if the document does not exist.
  Task<std::optional<config::StoredDocument>> current();
  /// Without a version, the current document, which is empty if it does not exist.
  Task<config::Document> content(std::optional<std::int64_t> version);
  /// If both are unset: the current text and the gray release, or else the previous version and the current text.
  Task<VersionPair> with_defaults(VersionPair versions);
  /// Without a version, restores the last one that all instances had before the current value.
  Task<config::Store::Outcome> rollback(std::optional<std::int64_t> version, config::WriteOptions options);
  /// Returns when every instance has processed the latest change, or after `timeout`.
  Task<config::DocumentStatus> settled_status(std::chrono::seconds timeout);
  /// Publishes the secrets again under the first key. Fails if a gray release would keep an old one.
  Task<config::Store::Outcome> reencrypt(config::DocumentInfo listed, config::KeyRing keys,
                                         config::WriteOptions options);
  /// Returns the enforced schemas as one JSON object, by name.
  Task<std::string> schemas_json();

 private:
  Task<std::int64_t> previous_version();

  config::Store& store_;
  const config::ConfigKey key_;
};

}  // namespace skerry::platform
