// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/archive.h"

#include <set>

#include "skerry/base/utf8.h"
#include "skerry/config/formats/schema_set.h"
#include "skerry/config/registry/keys.h"

namespace skerry::config {
namespace {

struct PendingImport {
  ConfigKey key;
  ArchivedDocument archived;
  etcd::Revision revision = 0;
};

// Returns the revision to replace, or nullopt after it has added the document to `result`.
Task<std::optional<etcd::Revision>> plan_import(Store& store, PendingImport pending, ImportOptions options,
                                                ImportResult& result) {
  const ConfigKey& key = pending.key;
  const Document document{.format = pending.archived.format, .text = pending.archived.text};
  const Result<StoredDocument> current = co_await store.get(key).result();
  if (!current && current.error().code() != Code::kNotFound) co_return current.error();
  const bool is_same =
      current && current->format == document.format &&
      (current->text == document.text || store.keys().reencrypt(document.text, current->text) == current->text);
  if (is_same || (current && options.on_conflict == OnConflict::kSkip)) {
    (is_same ? result.unchanged : result.skipped).push_back(internal::name_of(key));
    co_return std::optional<etcd::Revision>();
  }
  if (current && options.on_conflict == OnConflict::kFail) {
    co_return Error::already_exists("it exists with other content; choose to skip or overwrite such documents");
  }
  if ((co_await store.status(key)).gray) {
    co_return Error::failed_precondition("it has a gray release; promote or abort that first");
  }
  for (const auto& [name, schema] : pending.archived.schemas) co_await internal::parse_schema(schema);
  co_await store.check(key, document, options.write.force);
  co_return std::optional(current ? current->revision : 0);
}

Task<Store::Outcome> run_import(Store& store, PendingImport pending, WriteOptions options) {
  if ((co_await store.schemas(pending.key)).empty()) {
    for (const auto& [name, schema] : pending.archived.schemas) co_await store.set_schema(pending.key, schema, name);
    // The document was in use beside these schemas, whether or not it satisfies them.
    options.force = true;
  }
  options.if_version.reset();
  options.if_revision = pending.revision;
  co_return co_await store.publish(pending.key, {.format = pending.archived.format, .text = pending.archived.text},
                                   std::move(options));
}

}  // namespace

Task<Archive> export_documents(Store& store, std::string prefix) {
  Archive archive;
  for (const DocumentInfo& info : co_await store.list(std::move(prefix))) {
    if (info.revision == 0) continue;
    StoredDocument stored = co_await store.get(info.key());
    if (!is_utf8(stored.text)) {
      co_return Error::failed_precondition("{} is not UTF-8 text; publish it as text or export a narrower prefix",
                                           internal::name_of(info.key()));
    }
    std::map<std::string, std::string> schemas = co_await store.schemas(info.key());
    archive.documents.push_back(
        {info.namespace_, info.group, info.data_id, stored.format, std::move(stored.text), std::move(schemas)});
  }
  co_return archive;
}

Task<ImportResult> import_documents(Store& store, Archive archive, ImportOptions options) {
  ImportResult result;
  std::vector<PendingImport> planned;
  std::set<std::string> names;
  for (ArchivedDocument& archived : archive.documents) {
    if (!options.namespace_.empty()) archived.namespace_ = options.namespace_;
    PendingImport pending{.key = {archived.namespace_, archived.group, archived.data_id}, .archived = archived};
    co_await pending.key.validate();
    const std::string name = internal::name_of(pending.key);
    if (!names.insert(name).second) co_return Error::invalid_argument("{} occurs twice; nothing was imported", name);
    auto revision = co_await plan_import(store, pending, options, result).result();
    if (!revision) co_return std::move(revision).error().annotate(name).annotate("nothing was imported");
    if (!*revision) continue;
    pending.revision = **revision;
    planned.push_back(std::move(pending));
  }
  for (PendingImport& pending : planned) {
    const std::string name = internal::name_of(pending.key);
    auto outcome = co_await run_import(store, std::move(pending), options.write).result();
    if (!outcome) {
      co_return std::move(outcome).error().annotate(
          fmt::format("imported {} of {} documents, then {}", result.published.size(), planned.size(), name));
    }
    (*outcome ? result.published : result.unchanged).push_back(name);
  }
  co_return result;
}

}  // namespace skerry::config
