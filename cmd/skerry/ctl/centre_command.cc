// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/centre_command.h"

#include <boost/json/value.hpp>

#include "cmd/skerry/ctl/config_fields.h"
#include "cmd/skerry/ctl/config_input.h"
#include "cmd/skerry/ctl/config_text.h"

#include "platform/operations/centre_admin.h"
#include "platform/operations/document_admin.h"
#include "platform/operations/printable_text.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/config/internal/centre_url.h"
#include "skerry/config/internal/document_checks.h"
#include "skerry/process/options.h"

namespace skerry::cmd {
namespace {

using config::internal::CentreDocument;

// Empty if the arguments ask for nothing that only etcd has.
std::string_view etcd_feature(const ConfigArguments& arguments) {
  using enum ConfigAction;
  const ConfigAction action = arguments.action;
  if (action >= kGrayStart && action <= kGrayAbort) return "gray releases; those of Nacos are managed in its console";
  if (action == kSchema) return "schemas; each service checks a document when it reads it";
  if (action == kStatus || arguments.wait)
    return "reports of instances (status, --wait); see their logs or the metric skerry_config_stale";
  if (action == kHistory || action == kRollback || action == kPurge || arguments.version ||
      (action == kDiff && arguments.file.empty())) {
    return "history; use the centre's own, or keep the documents in version control";
  }
  if (!arguments.comment.empty() || !arguments.author.empty()) return "history; leave out --comment and --author";
  if (arguments.if_version || arguments.if_revision) return "version numbers; leave out --if-version and --if-revision";
  return {};
}

class CentreCommand {
 public:
  CentreCommand(ConfigArguments arguments, config::internal::CentreChoice choice, config::KeyRing keys,
                std::string& output)
      : arguments_(std::move(arguments)), choice_(std::move(choice)), keys_(std::move(keys)), output_(output) {}

  Task<> run() {
    using enum ConfigAction;
    const ConfigAction action = arguments_.action;
    if (const std::string_view feature = etcd_feature(arguments_); !feature.empty()) {
      co_await Error::make(Code::kUnimplemented, "with {}, this command has no {}", choice_.centre->title(), feature);
    }
    if (arguments_.centre.starts_with("spring") && action != kGet) {
      co_await Error(Code::kUnimplemented,
                     "Spring Cloud Config is read-only and allows only `get`; change the repository that it serves");
    }
    if (action == kImport) co_return co_await import_archive();
    if (action == kList || action == kExport || action == kReencrypt) co_return co_await visit_all();
    const config::ConfigKey key = co_await parse_document_name(arguments_.name);
    const CentreDocument stored = co_await admin_.current(key);
    if (action == kPut || action == kDiff) co_return co_await put_or_compare(key, stored);
    if (stored.name.empty()) co_await Error::not_found("{} does not exist in {}", arguments_.name, arguments_.centre);
    if (action == kDelete) {
      co_await choice_.centre->remove(key, stored);
      co_return print("deleted", to_json(stored.name), stored.name + ": deleted\n");
    }
    config::Document document = stored.document;
    if (arguments_.as_served) document.text = co_await admin_.check(document);
    if (arguments_.decrypt) document.text = co_await keys_.decrypt(document.text);
    output_ += arguments_.json ? to_json(document) + '\n' : document.text;
  }

 private:
  void print(std::string_view field, const std::string& json, const std::string& text) {
    output_ += arguments_.json ? fmt::format("{{\"{}\":{}}}\n", field, json) : text;
  }

  Task<> put_or_compare(config::ConfigKey key, CentreDocument stored) {
    std::optional<config::Document> before;
    if (const auto format = config::internal::format_by_extension(key.data_id)) before = config::Document{*format, ""};
    if (!stored.name.empty()) before = stored.document;
    config::Document document = co_await read_config_document(arguments_, keys_, before);
    if (!keys_.empty()) document.text = co_await keys_.reencrypt(document.text, stored.document.text);
    const std::string value = co_await admin_.check(document);
    if (arguments_.action == ConfigAction::kDiff) {
      const std::string text = platform::labelled_diff("current", stored.document.text, arguments_.file, document.text);
      co_return print("diff", to_json(text), text);
    }
    co_await platform::check_replacement(stored, document);
    if (!stored.name.empty() && arguments_.assignments.empty()) {
      config::Document replaced = stored.document;
      report_removed_fields(admin_.check(replaced).value_or(""), value);
    }
    if (arguments_.dry_run) co_return print("value", to_json(value), "the syntax is valid\n");
    if (!stored.name.empty() && stored.document == document)
      co_return print("published", "null", stored.name + ": unchanged\n");
    stored.document = std::move(document);
    const std::string name = co_await choice_.centre->write(std::move(key), std::move(stored));
    print("published", to_json(name), name + ": published\n");
  }

  Task<> visit_all() {
    const std::string scope = co_await parse_document_scope(arguments_.name);
    if (arguments_.action == ConfigAction::kExport) {
      const auto [archive, warnings] = co_await admin_.export_documents(scope);
      for (const std::string& warning : warnings) print_to(stderr, "warning: {}\n", platform::one_line(warning));
      if (archive.documents.empty() && !scope.empty()) co_await Error::not_found("no documents in {}", arguments_.name);
      output_ += archive_text(archive);
      co_return;
    }
    Task<std::vector<std::string>> naming =
        arguments_.action == ConfigAction::kList ? admin_.names(scope) : admin_.reencrypt(scope, keys_);
    const std::vector<std::string> names = co_await std::move(naming);
    std::string lines;
    for (const std::string& name : names) lines += platform::one_line(name) + '\n';
    print("names", to_json(names), lines);
  }

  Task<> import_archive() {
    config::Archive archive = co_await read_config_archive(arguments_.file);
    const config::ImportResult result =
        co_await admin_.import_documents(std::move(archive), import_options_of(arguments_));
    output_ += arguments_.json ? to_json(result) + '\n' : import_text(result);
  }

  const ConfigArguments arguments_;
  const config::internal::CentreChoice choice_;
  platform::CentreAdmin admin_{*choice_.centre, choice_.reader.is_spring};
  const config::KeyRing keys_;
  std::string& output_;
};

}  // namespace

Task<> run_centre_command(ConfigArguments arguments, config::KeyRing keys, std::string& output) {
  auto choice = config::internal::choose_centre(arguments.centre, "application", process_variable);
  if (!choice) co_await Error(choice.error()).annotate("--centre");
  CentreCommand command(std::move(arguments), *std::move(choice), std::move(keys), output);
  co_await command.run();
}

}  // namespace skerry::cmd
