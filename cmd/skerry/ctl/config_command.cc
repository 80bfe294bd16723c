// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/config_command.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cmd/skerry/ctl/centre_command.h"
#include "cmd/skerry/ctl/config_fields.h"
#include "cmd/skerry/ctl/config_input.h"
#include "cmd/skerry/ctl/config_text.h"

#include "platform/operations/document_admin.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/config/archive.h"
#include "skerry/config/internal/centre_url.h"
#include "skerry/config/internal/document_checks.h"
#include "skerry/process/options.h"

namespace skerry::cmd {
namespace {

Task<> run_offline(ConfigArguments arguments, std::string& output) {
  const bool is_key = arguments.action == ConfigAction::kKeygen;
  std::string text = config::KeyRing::generate_key();
  if (!is_key) {
    const config::KeyRing keys = co_await config::KeyRing::load(arguments.key_file);
    std::string plain = co_await decode_saved_text(co_await read_config_input("-"));
    while (plain.ends_with('\n')) plain.pop_back();
    if (plain.empty()) co_await Error::invalid_argument("expected the secret on standard input");
    text = co_await keys.encrypt(plain);
  }
  output += (arguments.json ? json_text(boost::json::object{{is_key ? "key" : "secret", text}}) : text) + '\n';
}

class ConfigCommand {
 public:
  ConfigCommand(ConfigArguments arguments, std::shared_ptr<etcd::Client> client, config::KeyRing keys,
                std::string& output)
      : arguments_(std::move(arguments)), keys_(std::move(keys)), store_(std::move(client), keys_), output_(output) {}

  Task<> run() {
    using enum ConfigAction;
    const ConfigAction action = arguments_.action;
    if (action == kList) {
      const std::vector<config::DocumentInfo> documents = co_await store_.list(co_await scope());
      co_return print("documents", to_json(documents), documents_text(documents));
    }
    if (action == kReencrypt) co_return co_await reencrypt();
    if (action == kExport) co_return co_await export_archive();
    if (action == kImport) co_return co_await import_archive();
    key_ = co_await parse_document_name(arguments_.name);
    if (action == kHistory) {
      const std::vector<config::Change> changes = co_await store_.history(key_);
      co_return print("changes", to_json(changes), history_text(changes));
    }
    if (action == kPurge) {
      const std::size_t purged = co_await store_.purge(key_);
      co_return print("purged", to_json(purged), fmt::format("deleted {} versions from the history\n", purged));
    }
    if (action == kGet) co_return co_await get();
    if (action == kDiff) co_return co_await diff();
    if (action == kStatus) co_return co_await status();
    if (action == kSchema) co_return co_await schema();
    if (arguments_.dry_run) {
      const std::string value = co_await store_.check(key_, co_await read_document(), arguments_.force);
      co_return print("value", to_json(value), "the document is valid\n");
    }
    co_await report(co_await change());
  }

 private:
  void print(std::string_view field, const std::string& json, const std::string& text) {
    output_ += arguments_.json ? fmt::format("{{\"{}\":{}}}\n", field, json) : text;
  }

  Result<std::string> scope() const { return parse_document_scope(arguments_.name); }

  config::WriteOptions write_options() const {
    std::string author = arguments_.author;
    for (const char* variable : {"SKERRY_AUTHOR", "SUDO_USER", "USER", "LOGNAME"}) {
      if (author.empty()) author = process_variable(variable).value_or("");
    }
    return {.author = author.empty() ? "unknown" : author,
            .comment = arguments_.comment,
            .if_version = arguments_.if_version,
            .if_revision = arguments_.if_revision,
            .force = arguments_.force};
  }

  platform::DocumentAdmin admin() { return {store_, key_}; }

  // The file, with its secrets encrypted.
  Task<config::Document> read_document() {
    const std::optional<config::StoredDocument> stored = co_await admin().current();
    std::optional<config::Document> current;
    if (stored) current = config::Document{stored->format, stored->text};
    config::Document document = co_await read_config_document(arguments_, keys_, current);
    read_revision_ = stored ? stored->revision : 0;
    const Result<std::string> served = co_await store_.check(key_, document, true).result();
    if (stored && served && arguments_.action != ConfigAction::kDiff && arguments_.assignments.empty())
      report_removed_fields(stored->value, *served);
    if (document.format != config::Format::kYaml) co_return document;
    for (const std::string& field : config::internal::respelled_keys(document, served.value_or(""))) {
      print_to(stderr, "warning: {} is read as a number, without its leading 0 or +; quote it if it is text\n", field);
    }
    co_return document;
  }

  Task<> get() {
    if (arguments_.version) {
      config::Document document = co_await store_.get_version(key_, *arguments_.version);
      if (arguments_.decrypt) document.text = co_await keys_.decrypt(document.text);
      output_ += arguments_.json ? to_json(document) + '\n' : document.text;
      co_return;
    }
    config::StoredDocument stored = co_await store_.get(key_);
    if (arguments_.decrypt) {
      stored.text = co_await keys_.decrypt(stored.text);
      stored.value = co_await keys_.decrypt(stored.value);
    }
    const bool is_converted = stored.format != config::Format::kJson && stored.format != config::Format::kText;
    output_ += arguments_.json        ? to_json(stored) + '\n'
               : arguments_.as_served ? stored.value + (is_converted ? "\n" : "")
                                      : stored.text;
  }

  Task<> diff() {
    platform::VersionPair versions{.from = arguments_.version, .to = arguments_.to_version};
    if (arguments_.file.empty()) versions = co_await admin().with_defaults(versions);
    const config::Document before = co_await admin().content(versions.from);
    config::Document after;
    if (arguments_.file.empty()) {
      after = co_await admin().content(versions.to);
    } else {
      after = co_await read_document();
      if (after.format != config::Format::kText) after.text = co_await decode_saved_text(after.text);
    }
    const std::string after_label = arguments_.file.empty() ? platform::version_label(versions.to) : arguments_.file;
    const std::string text =
        platform::labelled_diff(platform::version_label(versions.from), before.text, after_label, after.text);
    print("diff", to_json(text), text);
  }

  // With --wait, returns when every instance has processed the latest change, or at the timeout.
  Task<config::DocumentStatus> settled_status() {
    co_return co_await admin().settled_status(std::chrono::seconds(arguments_.wait ? arguments_.wait_seconds : 0));
  }

  Result<> verdict(const config::DocumentStatus& found) const {
    if (!arguments_.wait) return {};
    for (const config::InstanceStatus& instance : found.instances) {
      if (found.is_pending(instance)) {
        return fail(Error::deadline_exceeded("{} has not reported within {} s; the change stays in effect",
                                             instance.instance, arguments_.wait_seconds));
      }
      if (instance.rejected) {
        return fail(Error::failed_precondition(
            "{} rejected the document and keeps its last valid one; publish a correction or roll back",
            instance.instance));
      }
    }
    return {};
  }

  Task<> status() {
    const config::DocumentStatus found = co_await settled_status();
    output_ += arguments_.json ? to_json(found) + '\n' : config_status_text(found);
    co_await verdict(found);
  }

  Task<> schema() {
    if (arguments_.clear) co_await store_.remove_schemas(key_);
    if (!arguments_.file.empty()) co_await store_.set_schema(key_, co_await read_config_input(arguments_.file));
    std::string text;
    for (const auto& [name, stored] : co_await store_.schemas(key_)) text += stored + '\n';
    print("schemas", co_await admin().schemas_json(), text.empty() ? "no schema\n" : text);
  }

  config::GrayRelease with_arguments(config::GrayRelease gray) const {
    if (!arguments_.instances.empty() || !arguments_.tags.empty() || arguments_.percent) {
      gray.instances = arguments_.instances;
      gray.tags = arguments_.tags;
      gray.percent = arguments_.percent.value_or(0);
    }
    config::RollbackRule& rule = gray.rollback;
    rule.enabled = arguments_.auto_rollback.value_or(rule.enabled);
    if (arguments_.min_requests) rule.min_requests = static_cast<std::uint64_t>(*arguments_.min_requests);
    rule.max_error_increase = arguments_.max_error_increase.value_or(rule.max_error_increase);
    return gray;
  }

  Task<config::Store::Outcome> change() {
    using enum ConfigAction;
    const ConfigAction action = arguments_.action;
    config::WriteOptions options = write_options();
    if (action == kPut) {
      config::Document document = co_await read_document();
      // Otherwise the fields that `set` keeps could undo somebody else's change.
      if (!arguments_.assignments.empty() && !options.if_revision) options.if_revision = read_revision_;
      co_return co_await store_.publish(key_, std::move(document), options);
    }
    if (action == kDelete) co_return co_await store_.remove(key_, options);
    if (action == kGrayPromote) co_return co_await store_.promote_gray(key_, options);
    if (action == kGrayAbort) co_return co_await store_.abort_gray(key_, options);
    if (action == kGrayStart) {
      co_return co_await store_.start_gray(key_, co_await read_document(), with_arguments({}), options);
    }
    if (action == kGraySet) {
      const std::optional<config::GrayRelease> gray = (co_await store_.status(key_)).gray;
      if (!gray)
        co_return Error::failed_precondition("{} has no gray release; start one", platform::document_name(key_));
      config::GrayRelease changed = with_arguments(*gray);
      changed.version = options.if_version.value_or(gray->version);
      co_return co_await store_.change_gray(key_, std::move(changed), options);
    }
    co_return co_await admin().rollback(arguments_.version, options);
  }

  Task<> report(config::Store::Outcome outcome) {
    std::string text = platform::document_name(key_) + ": unchanged\n";
    if (outcome) {
      text = fmt::format("{}: version {} ({})\n", platform::document_name(key_), outcome->version,
                         config::action_name(outcome->action));
    }
    // The change has been made, so its record is printed whatever happens to the status.
    const Result<config::DocumentStatus> found = co_await settled_status().result();
    if (found) text += arguments_.wait ? config_status_text(*found) : gray_selection_text(*found);
    output_ += arguments_.json ? platform::change_json(outcome, found) + '\n' : text;
    if (!arguments_.wait) co_return;
    if (!found) co_await found.error();
    co_await verdict(*found);
  }

  Task<> reencrypt() {
    config::WriteOptions options = write_options();
    if (options.comment.empty()) options.comment = "re-encrypted";
    std::vector<config::Change> changes;
    std::string text;
    std::vector<std::string> failures;
    const std::vector<config::DocumentInfo> documents = co_await store_.list(co_await scope());
    if (documents.empty() && !arguments_.name.empty())
      co_await Error::not_found("keep the old keys: no documents in {}; see `skerry ctl config list`", arguments_.name);
    for (const config::DocumentInfo& document : documents) {
      const std::string name = platform::document_name(document.key());
      platform::DocumentAdmin one(store_, document.key());
      const Result<config::Store::Outcome> outcome = co_await one.reencrypt(document, keys_, options).result();
      if (!outcome) failures.push_back(name + ": " + outcome.error().message());
      if (!outcome || !*outcome) continue;
      changes.push_back(**outcome);
      text += fmt::format("{}: version {}\n", name, changes.back().version);
    }
    print("changes", to_json(changes), text.empty() ? "no document was changed\n" : text);
    if (!failures.empty()) co_await Error::failed_precondition("keep the old keys: {}", fmt::join(failures, "; "));
  }

  Task<> export_archive() {
    const config::Archive archive = co_await config::export_documents(store_, co_await scope());
    if (archive.documents.empty() && !arguments_.name.empty()) {
      co_await Error::not_found("no documents in {}; expected NAMESPACE or NAMESPACE/GROUP", arguments_.name);
    }
    output_ += archive_text(archive);
  }

  Task<> import_archive() {
    config::Archive archive = co_await read_config_archive(arguments_.file);
    config::ImportOptions options = import_options_of(arguments_);
    options.write = write_options();
    if (options.write.comment.empty()) options.write.comment = "imported";
    const config::ImportResult result = co_await config::import_documents(store_, std::move(archive), options);
    output_ += arguments_.json ? to_json(result) + '\n' : import_text(result);
  }

  const ConfigArguments arguments_;
  const config::KeyRing keys_;
  config::Store store_;
  std::string& output_;
  config::ConfigKey key_;
  /// Of the document that read_document() has started from.
  etcd::Revision read_revision_ = 0;
};

}  // namespace

Task<> run_config_command(ConfigArguments arguments, std::string& output) {
  if (arguments.action == ConfigAction::kKeygen || arguments.action == ConfigAction::kEncrypt) {
    co_return co_await run_offline(std::move(arguments), output);
  }
  config::KeyRing keys = co_await config::KeyRing::load(arguments.key_file);
  co_await platform::find_config_centre(arguments, arguments.centre);
  if (config::internal::is_other_centre(arguments.centre)) {
    co_return co_await run_centre_command(std::move(arguments), std::move(keys), output);
  }
  std::shared_ptr<etcd::Client> client = co_await platform::registry_of(arguments);
  ConfigCommand command(std::move(arguments), std::move(client), std::move(keys), output);
  co_await command.run();
}

}  // namespace skerry::cmd
