// SPDX-License-Identifier: Apache-2.0
//
// Store publishes configuration documents on any etcd v3 server, with schema checks, history, rollback and gray
// releases; it is the library behind `skerry ctl config`. Each change is one transaction, and it takes effect exactly
// once even if the registry fails over meanwhile. Link skerry::config_store. See docs/build/configuration.md.
//
//   config::Store store(client);
//   config::ConfigKey key{.group = "shop", .data_id = "order"};
//   co_await store.publish(key, {.format = config::Format::kYaml, .text = "max_items: 5"}, {.author = "ada"});
//   co_await store.rollback(key, 1, {.author = "ada", .comment = "too low"});
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/config/document.h"
#include "skerry/config/gray_release.h"
#include "skerry/config/history.h"
#include "skerry/config/secrets.h"

namespace skerry::config {

namespace internal {
struct DocumentState;
struct Edit;
}  // namespace internal

/// The size limit of an author and of a comment.
inline constexpr std::size_t kMaxCommentBytes = 1'024;

struct WriteOptions {
  std::string author = {};
  std::string comment = {};
  /// Compare-and-set: the change fails with ABORTED unless the document has this version. 0: it must not exist.
  std::optional<std::int64_t> if_version = {};
  /// The same for StoredDocument::revision, which also covers a value that was written directly to the key.
  std::optional<etcd::Revision> if_revision = {};
  /// Accepts a document that violates the schema, and promotes a gray release that an instance has rejected. A secret
  /// field must still be encrypted.
  bool force = false;
};

struct DocumentInfo {
  std::string namespace_;
  std::string group;
  std::string data_id;
  /// 0 if the value was written directly to the key, or if the document exists only as a gray release.
  std::int64_t version = 0;
  /// The mod_revision of the key; 0 if the key does not exist.
  etcd::Revision revision = 0;
  Format format = Format::kJson;
  std::string author;
  std::int64_t time_ms = 0;
  std::optional<GrayRelease> gray;

  ConfigKey key() const { return {.namespace_ = namespace_, .group = group, .data_id = data_id}; }
};
BOOST_DESCRIBE_STRUCT(DocumentInfo, (), (namespace_, group, data_id, version, revision, format, author, time_ms, gray))

struct StoredDocument : DocumentInfo {
  /// As it was published, and as readers get it. Secrets are encrypted in both.
  std::string text;
  std::string value;
};
BOOST_DESCRIBE_STRUCT(StoredDocument, (DocumentInfo), (text, value))

struct DocumentStatus {
  std::int64_t version = 0;
  /// Of the document's key and of its release record.
  etcd::Revision revision = 0;
  etcd::Revision release_revision = 0;
  std::optional<GrayRelease> gray;
  std::vector<InstanceStatus> instances;

  /// Whether the instance has yet to apply or reject the latest change.
  bool is_pending(const InstanceStatus& instance) const {
    return instance.revision < revision || instance.release_revision < release_revision;
  }
};
BOOST_DESCRIBE_STRUCT(DocumentStatus, (), (version, revision, release_revision, gray, instances))

/// Thread-safe. Must outlive its tasks.
///
/// Changes return their record, or nullopt if there was nothing to change. They fail with INVALID_ARGUMENT for an
/// invalid document, FAILED_PRECONDITION during a gray release, and UNKNOWN if the registry stayed unreachable after it
/// may have made the change. A value that was written directly to the key is added to the history before it is lost.
class Store {
 public:
  using Outcome = std::optional<Change>;

  /// With keys, each secret in a new version is verified and is encrypted with the first key.
  explicit Store(std::shared_ptr<etcd::Client> client, KeyRing keys = {});

  const KeyRing& keys() const { return keys_; }

  /// Lists the documents whose name (namespace/group/data_id) starts with `prefix`, sorted by name.
  Task<std::vector<DocumentInfo>> list(std::string prefix = {});
  /// Returns the current document, or NOT_FOUND.
  Task<StoredDocument> get(ConfigKey key);
  /// Returns the content of a version, or NOT_FOUND.
  Task<Document> get_version(ConfigKey key, std::int64_t version);
  /// Newest first.
  Task<std::vector<Change>> history(ConfigKey key);
  /// Returns which version each running instance has.
  Task<DocumentStatus> status(ConfigKey key);

  /// Validates as publish() does, and returns the form that readers would get.
  Task<std::string> check(ConfigKey key, Document document, bool force = false);
  Task<Outcome> publish(ConfigKey key, Document document, WriteOptions options);
  /// Publishes the content of an earlier version as a new version.
  Task<Outcome> rollback(ConfigKey key, std::int64_t version, WriteOptions options);
  /// Publishes the current document with its secrets encrypted by the first key.
  Task<Outcome> reencrypt(ConfigKey key, WriteOptions options);
  /// Deletes the document and keeps its history.
  Task<Outcome> remove(ConfigKey key, WriteOptions options);
  /// Deletes the history, except for the current version and a gray release. Returns the number of deleted versions.
  Task<std::size_t> purge(ConfigKey key);

  /// Gives the document to the selected instances only.
  Task<Outcome> start_gray(ConfigKey key, Document document, GrayRelease gray, WriteOptions options);
  /// Replaces the selection and the rollback rule. Fails with ABORTED if `gray.version` is neither 0 nor current.
  Task<Outcome> change_gray(ConfigKey key, GrayRelease gray, WriteOptions options);
  /// For these two, WriteOptions::if_version refers to the version of the gray release.
  Task<Outcome> promote_gray(ConfigKey key, WriteOptions options);
  Task<Outcome> abort_gray(ConfigKey key, WriteOptions options);

  /// Returns the enforced schemas by name: the operator's, and those of the running instances or, without any, of the
  /// instance that started last.
  Task<std::map<std::string, std::string>> schemas(ConfigKey key);
  /// Stores a JSON Schema. Fails with INVALID_ARGUMENT if it has a keyword that would not be enforced.
  Task<> set_schema(ConfigKey key, std::string schema, std::string name = std::string(kOperatorSchema));
  /// Deletes the schemas that no running instance uses.
  Task<> remove_schemas(ConfigKey key);

 private:
  Task<Outcome> write(ConfigKey key, internal::Edit edit, WriteOptions options);
  Task<internal::Edit> prepare(ConfigKey key, internal::Edit edit, bool force);
  Task<std::optional<internal::Edit>> adoption(ConfigKey key, internal::DocumentState state);

  const std::shared_ptr<etcd::Client> client_;
  const KeyRing keys_;
};

}  // namespace skerry::config
