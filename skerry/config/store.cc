// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "skerry/base/utf8.h"
#include "skerry/config/formats/compose.h"
#include "skerry/config/formats/convert.h"
#include "skerry/config/registry/journal.h"
#include "skerry/config/registry/keys.h"
#include "skerry/config/registry/reports.h"

namespace skerry::config {
namespace {

using internal::DocumentState;
using internal::Edit;
using internal::name_of;

constexpr std::size_t kMaxShownProblems = 10;

Error no_document(const ConfigKey& key) {
  return Error::not_found("{} does not exist; see `skerry ctl config list`", name_of(key));
}

// What a value that was written directly to the key is taken for.
Document document_of_value(const std::string& value) {
  const Result<Document> json = internal::normalize({.format = Format::kJson, .text = value});
  if (json && internal::served_form(*json, {})) return *json;
  return {.format = Format::kText, .text = value};
}

DocumentInfo info_of(const ConfigKey& key, const DocumentState& state) {
  DocumentInfo info;
  info.namespace_ = key.namespace_;
  info.group = key.group;
  info.data_id = key.data_id;
  info.version = state.version();
  info.revision = state.value_revision();
  info.gray = state.release.gray;
  if (info.version != 0) {
    info.format = state.release.format;
    info.author = state.release.author;
    info.time_ms = state.release.time_ms;
  } else if (state.value) {
    info.format = document_of_value(state.value->value).format;
  }
  return info;
}

Result<> check_note(const WriteOptions& options) {
  for (const std::string* text : {&options.author, &options.comment}) {
    if (text->size() > kMaxCommentBytes || !is_utf8(*text)) {
      return fail(Error::invalid_argument("the author and the comment must each be UTF-8 text of at most {} bytes",
                                          kMaxCommentBytes));
    }
  }
  return {};
}

Result<> check_conditions(const ConfigKey& key, const DocumentState& state, const WriteOptions& options) {
  if (options.if_revision && *options.if_revision != state.value_revision()) {
    return fail(Error::aborted("{} is at revision {}, not {}; read it again", name_of(key), state.value_revision(),
                               *options.if_revision));
  }
  if (options.if_version && state.value && state.version() == 0) {
    return fail(Error::aborted("{} was written directly and has no version; read it again and compare its revision",
                               name_of(key)));
  }
  if (options.if_version && *options.if_version != state.version()) {
    return fail(Error::aborted("{} is at version {}, not {}; read it again", name_of(key), state.version(),
                               *options.if_version));
  }
  return {};
}

Result<GrayRelease> gray_of(const ConfigKey& key, const DocumentState& state, std::optional<std::int64_t> version) {
  const std::optional<GrayRelease>& gray = state.release.gray;
  if (!gray) {
    return fail(
        Error::failed_precondition("{0} has no gray release; see `skerry ctl config history {0}`", name_of(key)));
  }
  if (version && *version != gray->version) {
    return fail(Error::aborted("the gray release of {} is version {}, not {}", name_of(key), gray->version, *version));
  }
  return *gray;
}

Edit edit_by(Action action, const WriteOptions& options, std::int64_t source_version = 0) {
  return {.action = action, .author = options.author, .comment = options.comment, .source_version = source_version};
}

Result<std::vector<boost::json::value>> parse_schemas(const std::map<std::string, std::string>& texts, bool force) {
  std::vector<boost::json::value> schemas;
  for (const auto& [name, text] : texts) {
    Result<boost::json::value> schema = internal::parse_schema(text);
    if (!schema && force) continue;
    if (!schema) {
      return fail(Error::failed_precondition("the schema {} is invalid ({}); see `skerry ctl config schema --help`",
                                             name, schema.error().message()));
    }
    schemas.push_back(*std::move(schema));
  }
  return schemas;
}

Result<> enforce(const std::vector<boost::json::value>& schemas, const std::string& value, bool force) {
  if (schemas.empty()) return {};
  const Result<boost::json::value> parsed = parse_json_value(value);
  internal::SchemaSet::Problems problems;
  if (parsed) {
    problems = internal::check_served_form(*parsed, schemas);
  } else {
    problems.invalid.emplace_back("expected json, yaml, toml or properties, got plain text");
  }
  if (!problems.exposed.empty()) {
    const std::string& field = problems.exposed.front();
    Error error = Error::invalid_argument(
        "{} is a secret; write ${{secret:VARIABLE}} or the output of `skerry ctl config encrypt` in its place", field);
    // The dashboard hides a document whose check has this detail.
    return fail(std::move(error).with_detail("exposed_secret", field));
  }
  if (force || problems.invalid.empty()) return {};
  problems.invalid.resize(std::min(problems.invalid.size(), kMaxShownProblems));
  return fail(Error::invalid_argument("the document does not match the schema: {}", fmt::join(problems.invalid, "; ")));
}

}  // namespace

Store::Store(std::shared_ptr<etcd::Client> client, KeyRing keys) : client_(std::move(client)), keys_(std::move(keys)) {}

Task<std::vector<DocumentInfo>> Store::list(std::string prefix) {
  etcd::RangeResult values = co_await client_->list(etcd::KeyRange::prefix(std::string(kConfigRoot) + prefix));
  const etcd::RangeResult releases =
      co_await client_->list(etcd::KeyRange::prefix(std::string(internal::kReleaseRoot) + prefix));
  std::map<std::string, DocumentState> states;
  for (etcd::KeyValue& value : values.key_values) {
    DocumentState& state = states[value.key];
    state.value = std::move(value);
  }
  for (const etcd::KeyValue& record : releases.key_values) {
    const std::string path = std::string(kConfigRoot) + record.key.substr(internal::kReleaseRoot.size());
    states[path].release = parse_json<internal::Release>(record.value).value_or(internal::Release());
  }
  std::vector<DocumentInfo> documents;
  for (const auto& [path, state] : states) {
    const Result<ConfigKey> key = ConfigKey::parse(path);
    if (key && (state.value || state.release.gray)) documents.push_back(info_of(*key, state));
  }
  co_return documents;
}

Task<StoredDocument> Store::get(ConfigKey key) {
  const DocumentState state = co_await internal::read_state(client_, key);
  if (!state.value) co_return no_document(key);
  StoredDocument stored{info_of(key, state), {}, state.value->value};
  Result<Document> published = fail(no_document(key));
  if (stored.version != 0) published = co_await get_version(key, stored.version).result();
  if (!published && published.error().code() != Code::kNotFound) co_return published.error();
  Document document = published ? *std::move(published) : document_of_value(stored.value);
  stored.format = document.format;
  stored.text = std::move(document.text);
  co_return stored;
}

Task<Document> Store::get_version(ConfigKey key, std::int64_t version) {
  co_await key.validate();
  const auto found = co_await client_->get(internal::numbered(internal::content_prefix(key), version));
  if (!found) {
    co_return Error::not_found("{0} has no content for version {1}; see `skerry ctl config history {0}`", name_of(key),
                               version);
  }
  co_return co_await parse_json<Document>(found->value);
}

Task<std::vector<Change>> Store::history(ConfigKey key) {
  co_await key.validate();
  auto changes =
      internal::parse_records<Change>(co_await client_->list(etcd::KeyRange::prefix(internal::history_prefix(key))));
  std::ranges::reverse(changes);
  co_return changes;
}

Task<DocumentStatus> Store::status(ConfigKey key) {
  const DocumentState state = co_await internal::read_state(client_, key);
  std::vector<InstanceStatus> instances = co_await internal::read_statuses(client_, key);
  co_return DocumentStatus{state.version(), state.value_revision(), state.release_revision, state.release.gray,
                           std::move(instances)};
}

Task<Edit> Store::prepare(ConfigKey key, Edit edit, bool force) {
  edit.document = co_await internal::normalize(*std::move(edit.document));
  if (!keys_.empty() && has_secret(edit.document->text)) {
    const Result<StoredDocument> current = co_await get(key).result();
    if (!current && current.error().code() != Code::kNotFound) co_return current.error();
    edit.document->text = co_await keys_.reencrypt(edit.document->text, current ? current->text : "");
  }
  const std::vector<boost::json::value> parsed = co_await parse_schemas(co_await schemas(key), force);
  const internal::SchemaSet set(parsed);
  edit.value = co_await internal::served_form(*edit.document, set);
  co_await enforce(parsed, edit.value, force);
  co_return edit;
}

Task<std::string> Store::check(ConfigKey key, Document document, bool force) {
  co_return (co_await prepare(std::move(key), {.document = std::move(document)}, force)).value;
}

Task<std::optional<Edit>> Store::adoption(ConfigKey key, DocumentState state) {
  if (!state.value || state.version() != 0) co_return std::optional<Edit>();
  const std::string& value = state.value->value;
  const Result<Document> document = internal::normalize(document_of_value(value));
  const std::vector<boost::json::value> parsed = co_await parse_schemas(co_await schemas(key), true);
  // The history holds neither what it cannot restore nor a secret in plain text.
  if (!document || !enforce(parsed, document->text, true)) co_return std::optional<Edit>();
  co_return std::optional(
      Edit{.action = Action::kAdopt, .comment = "written directly to the key", .document = *document, .value = value});
}

Task<Store::Outcome> Store::write(ConfigKey key, Edit edit, WriteOptions options) {
  co_await check_note(options);
  if (edit.document) edit = co_await prepare(key, std::move(edit), options.force);
  co_return co_await internal::edit_document(client_, key, [&](DocumentState state) -> Task<std::optional<Edit>> {
    if (state.release.gray) {
      co_return Error::failed_precondition("{} has a gray release (version {}); promote or abort it first",
                                           name_of(key), state.release.gray->version);
    }
    co_await check_conditions(key, state, options);
    if (edit.action == Action::kDelete && !state.value) co_return no_document(key);
    if (std::optional<Edit> adopted = co_await adoption(key, state)) co_return adopted;
    if (edit.gray) {
      edit.gray->salt = choose_salt(*edit.gray, std::nullopt, co_await internal::read_statuses(client_, key));
    } else if (edit.document && state.version() != 0 && state.value->value == edit.value) {
      if (co_await get_version(key, state.version()).result() == *edit.document) co_return std::optional<Edit>();
    }
    co_return std::optional(edit);
  });
}

Task<Store::Outcome> Store::publish(ConfigKey key, Document document, WriteOptions options) {
  Edit edit = edit_by(Action::kPublish, options);
  edit.document = std::move(document);
  return write(std::move(key), std::move(edit), std::move(options));
}

Task<Store::Outcome> Store::rollback(ConfigKey key, std::int64_t version, WriteOptions options) {
  Edit edit = edit_by(Action::kRollback, options, version);
  edit.document = co_await get_version(key, version);
  co_return co_await write(std::move(key), std::move(edit), std::move(options));
}

Task<Store::Outcome> Store::reencrypt(ConfigKey key, WriteOptions options) {
  const StoredDocument current = co_await get(key);
  if (co_await keys_.reencrypt(current.text) == current.text) co_return Outcome();
  if (!options.if_revision) options.if_revision = current.revision;
  // The content stays the same, so the schema has no say.
  options.force = true;
  Edit edit = edit_by(Action::kPublish, options, current.version);
  edit.document = Document{.format = current.format, .text = current.text};
  co_return co_await write(std::move(key), std::move(edit), std::move(options));
}

Task<Store::Outcome> Store::remove(ConfigKey key, WriteOptions options) {
  Edit edit = edit_by(Action::kDelete, options);
  return write(std::move(key), std::move(edit), std::move(options));
}

Task<std::size_t> Store::purge(ConfigKey key) {
  const std::vector<Change> changes = co_await history(key);
  // Read after the history, so that a version that is published meanwhile is not among the changes.
  const DocumentState state = co_await internal::read_state(client_, key);
  const std::optional<GrayRelease>& gray = state.release.gray;
  std::size_t purged = 0;
  for (const Change& change : changes) {
    if (change.version == state.release.version || (gray && change.version == gray->version)) continue;
    etcd::Txn txn;
    internal::forget(txn, change);
    co_await client_->commit(std::move(txn));
    ++purged;
  }
  co_return purged;
}

Task<Store::Outcome> Store::start_gray(ConfigKey key, Document document, GrayRelease gray, WriteOptions options) {
  co_await gray.validate();
  Edit edit = edit_by(Action::kGrayStart, options);
  edit.document = std::move(document);
  edit.gray = std::move(gray);
  co_return co_await write(std::move(key), std::move(edit), std::move(options));
}

Task<Store::Outcome> Store::change_gray(ConfigKey key, GrayRelease gray, WriteOptions options) {
  co_await gray.validate();
  co_await check_note(options);
  co_return co_await internal::edit_document(client_, key, [&](DocumentState state) -> Task<std::optional<Edit>> {
    const GrayRelease before = co_await gray_of(key, state, gray.version != 0 ? gray.version : options.if_version);
    gray.version = before.version;
    gray.salt = choose_salt(gray, before, co_await internal::read_statuses(client_, key));
    Edit edit = edit_by(Action::kGrayChange, options, before.version);
    edit.gray = gray;
    co_return std::optional(edit);
  });
}

Task<Store::Outcome> Store::promote_gray(ConfigKey key, WriteOptions options) {
  co_await check_note(options);
  co_return co_await internal::edit_document(client_, key, [&](DocumentState state) -> Task<std::optional<Edit>> {
    const GrayRelease gray = co_await gray_of(key, state, options.if_version);
    // Another attempt must not promote a later release.
    options.if_version = gray.version;
    for (const InstanceStatus& instance : co_await internal::read_statuses(client_, key)) {
      if (options.force || !instance.rejected || instance.rejected->version != gray.version) continue;
      co_return Error::failed_precondition("{} rejected version {} ({}); abort the gray release", instance.instance,
                                           gray.version, instance.rejected->reason);
    }
    if (std::optional<Edit> adopted = co_await adoption(key, state)) co_return adopted;
    Edit edit = edit_by(Action::kGrayPromote, options, gray.version);
    edit.document = co_await get_version(key, gray.version);
    edit.value = state.release.gray_value.value_or("");
    co_return std::optional(edit);
  });
}

Task<Store::Outcome> Store::abort_gray(ConfigKey key, WriteOptions options) {
  co_await check_note(options);
  co_return co_await internal::edit_document(client_, key, [&](DocumentState state) -> Task<std::optional<Edit>> {
    const GrayRelease gray = co_await gray_of(key, state, options.if_version);
    options.if_version = gray.version;
    co_return std::optional(edit_by(Action::kGrayAbort, options, gray.version));
  });
}

Task<std::map<std::string, std::string>> Store::schemas(ConfigKey key) {
  internal::StoredSchemas stored = co_await internal::read_schemas(client_, key);
  bool needs_latest = stored.in_use.empty();
  for (etcd::KeyValue& entry : stored.unused) {
    if (entry.key == internal::operator_schema_key(key) || std::exchange(needs_latest, false)) {
      stored.in_use.emplace(entry.key.substr(internal::schema_prefix(key).size()), std::move(entry.value));
    }
  }
  co_return std::move(stored.in_use);
}

Task<> Store::set_schema(ConfigKey key, std::string schema, std::string name) {
  co_await key.validate();
  const boost::json::value parsed = co_await internal::parse_schema(schema);
  co_await client_->put(internal::schema_prefix(key) + name, json_text(parsed));
}

Task<> Store::remove_schemas(ConfigKey key) { return internal::remove_unused_schemas(client_, std::move(key), 0); }

}  // namespace skerry::config
