// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/config_arguments.h"

#include <CLI/CLI.hpp>

#include "skerry/base/internal/quantity.h"

namespace skerry::cmd {
namespace {

constexpr int kMaxWaitSeconds = 3'600;

// Leaves anything else to the check of the number.
std::string seconds_of_duration(const std::string& text) {
  const auto duration = parse_flag_duration(text, std::chrono::seconds(kMaxWaitSeconds));
  return duration ? std::to_string(std::chrono::ceil<std::chrono::seconds>(*duration).count()) : text;
}

class ConfigParser {
 public:
  ConfigParser(ConfigArguments& arguments, const std::function<void(CLI::App&)>& add_shared)
      : arguments_(arguments), add_shared_(add_shared) {}

  void add_reading(CLI::App& config) {
    add_many(config, "list", "List documents", ConfigAction::kList);
    CLI::App& get = add_one(config, "get", "Print a document as it was published", ConfigAction::kGet);
    CLI::Option* version = get.add_option("--version", arguments_.version, "An earlier version, or a gray release");
    get.add_flag("--served", arguments_.as_served, "Print the form that services read")->excludes(version);
    get.add_flag("--decrypt", arguments_.decrypt, "Print secrets in plain text");
    add_key_file(get);
    add_one(config, "history", "List the changes of a document, newest first", ConfigAction::kHistory);
    CLI::App& diff = add_one(config, "diff", "Compare versions; by default, show the gray release or the last change",
                             ConfigAction::kDiff);
    diff.add_option("FROM", arguments_.version, "The older version");
    CLI::Option* to = diff.add_option("TO", arguments_.to_version, "The newer version; default: the current one");
    diff.add_option("--file", arguments_.file, "Compare with this file, or - for standard input")->excludes(to);
    add_key_file(diff);
    add_wait(add_one(config, "status", "Show which instance runs which version", ConfigAction::kStatus));
  }

  void add_writing(CLI::App& config) {
    CLI::App& put = add_change(config, "put", "Replace a whole document, for all instances", ConfigAction::kPut);
    add_document(put);
    put.add_flag("--dry-run", arguments_.dry_run, "Check the document without publishing it");
    CLI::App& set =
        add_change(config, "set", "Change fields of a JSON document, and keep the others", ConfigAction::kPut);
    set.add_option("FIELD=VALUE", arguments_.assignments,
                   "Such as limits.burst=20. A value that is not JSON is text; null removes the field")
        ->required();
    add_checks(set);
    CLI::App& rollback = add_change(config, "rollback", "Publish an earlier version again", ConfigAction::kRollback);
    rollback.add_option("VERSION", arguments_.version, "Default: the version before the current one");
    add_checks(rollback);
    add_revision(add_change(config, "delete", "Delete a document and keep its history", ConfigAction::kDelete));
    add_one(config, "purge", "Delete the history of a document, except for the versions in use", ConfigAction::kPurge);
    CLI::App& schema = add_one(config, "schema", "Show or set the schemas of a document", ConfigAction::kSchema);
    CLI::Option* file = schema.add_option("--set", arguments_.file, "Also enforce the JSON Schema in this file");
    schema.add_flag("--clear", arguments_.clear, "Delete the schemas that no running instance uses")->excludes(file);
  }

  void add_gray(CLI::App& config) {
    CLI::App& gray = *config.add_subcommand("gray", "Try a version on some instances first (canary release)");
    gray.require_subcommand(1);
    CLI::App& start = add_change(gray, "start", "Give a document to the selected instances", ConfigAction::kGrayStart);
    add_document(start);
    CLI::App& set = add_change(gray, "set", "Change the selection or the rollback rule", ConfigAction::kGraySet);
    for (CLI::App* command : {&start, &set}) {
      command->add_option("--instance", arguments_.instances, "An instance's id; may be repeated")
          ->allow_extra_args(false);
      command->add_option("--tag", arguments_.tags, "A tag, zone=ZONE or version=VERSION; may be repeated")
          ->allow_extra_args(false);
      command->add_option("--percent", arguments_.percent, "This share of the instances")->check(CLI::Range(0, 100));
      command->add_option("--auto-rollback", arguments_.auto_rollback, "on (default) or off: abort if errors rise");
      command->add_option("--min-requests", arguments_.min_requests, "Requests needed on each side; default: 20")
          ->check(CLI::PositiveNumber);
      command->add_option("--max-error-increase", arguments_.max_error_increase, "In percentage points; default: 5");
    }
    add_change(gray, "promote", "Publish the gray release to all instances", ConfigAction::kGrayPromote)
        .add_flag("--force", arguments_.force, "Promote even if an instance has rejected the release");
    add_change(gray, "abort", "Return the selected instances to the current version", ConfigAction::kGrayAbort);
  }

  void add_secrets_and_archives(CLI::App& config) {
    add(config, "keygen", "Print a new key for secrets", ConfigAction::kKeygen);
    add_key_file(add(config, "encrypt", "Encrypt the secret on standard input", ConfigAction::kEncrypt));
    CLI::App& reencrypt =
        add_many(config, "reencrypt", "Publish all secrets again under the first key", ConfigAction::kReencrypt);
    add_key_file(reencrypt);
    add_note(reencrypt);
    add_many(config, "export", "Print the current documents as one JSON file", ConfigAction::kExport);
    CLI::App& from = add(config, "import", "Publish the documents of an export", ConfigAction::kImport);
    from.add_option("FILE", arguments_.file, "The export, or - for standard input")->required();
    from.add_option("--namespace", arguments_.namespace_, "Import into this namespace");
    from.add_option("--on-conflict", arguments_.on_conflict, "What to do if a document exists with other content")
        ->check(CLI::IsMember({"fail", "skip", "overwrite"}))
        ->capture_default_str();
    add_force(from);
    add_key_file(from);
    add_note(from);
  }

 private:
  CLI::App& add(CLI::App& parent, const char* name, const char* what, ConfigAction action) {
    CLI::App& command = *parent.add_subcommand(name, what);
    add_shared_(command);
    command.add_option("--centre,--center", arguments_.centre,
                       "URL of a configuration centre other than etcd (default: SKERRY_CONFIG)");
    command.preparse_callback([&arguments = arguments_, action](std::size_t) { arguments.action = action; });
    return command;
  }
  CLI::App& add_one(CLI::App& parent, const char* name, const char* what, ConfigAction action) {
    CLI::App& command = add(parent, name, what, action);
    command.add_option("NAME", arguments_.name, "[[NAMESPACE/]GROUP/]DATA_ID, by default in public/default")
        ->required();
    return command;
  }
  CLI::App& add_many(CLI::App& parent, const char* name, const char* what, ConfigAction action) {
    CLI::App& command = add(parent, name, what, action);
    command.add_option("SCOPE", arguments_.name, "NAMESPACE[/GROUP]; default: all documents");
    return command;
  }
  CLI::App& add_change(CLI::App& parent, const char* name, const char* what, ConfigAction action) {
    CLI::App& command = add_one(parent, name, what, action);
    add_note(command);
    command.add_option("--if-version", arguments_.if_version, "Fail unless this is the current version; 0: none");
    add_wait(command);
    return command;
  }
  void add_note(CLI::App& command) {
    command.add_option("--author", arguments_.author, "For the history; default: SKERRY_AUTHOR, then the user's name");
    command.add_option("-m,--comment", arguments_.comment, "The reason, for the history");
  }
  void add_wait(CLI::App& command) {
    CLI::Option* wait =
        command.add_flag("--wait", arguments_.wait, "Wait for the running instances, and fail if one rejects it");
    command.add_option("--timeout", arguments_.wait_seconds, "Seconds to wait, or a duration such as 2m")
        ->transform(seconds_of_duration, "", "")
        ->check(CLI::Range(1, kMaxWaitSeconds))
        ->capture_default_str()
        ->needs(wait);
  }
  void add_document(CLI::App& command) {
    command.add_option("FILE", arguments_.file, "The document, or - for standard input")->required();
    command.add_option("--format", arguments_.format, "Default: by the file's extension")
        ->check(CLI::IsMember({"json", "yaml", "toml", "properties", "text"}));
    add_checks(command);
  }
  void add_checks(CLI::App& command) {
    add_revision(command);
    add_force(command);
    add_key_file(command);
  }
  void add_revision(CLI::App& command) {
    command.add_option("--if-revision", arguments_.if_revision, "Fail unless the key has this revision");
  }
  void add_force(CLI::App& command) {
    command.add_flag("--force", arguments_.force, "Publish even if the schema does not match");
  }
  void add_key_file(CLI::App& command) {
    command.add_option("--key-file", arguments_.key_file,
                       "Keys for secrets; default: SKERRY_SECRET_KEY_FILE, then SKERRY_SECRET_KEYS");
  }

  ConfigArguments& arguments_;
  const std::function<void(CLI::App&)>& add_shared_;
};

}  // namespace

CLI::App* add_config_command(CLI::App& ctl, ConfigArguments& arguments,
                             const std::function<void(CLI::App&)>& add_shared) {
  CLI::App* config = ctl.add_subcommand("config", "Publish, inspect and roll back live configuration");
  config->require_subcommand(1);
  ConfigParser parser(arguments, add_shared);
  parser.add_reading(*config);
  parser.add_writing(*config);
  parser.add_gray(*config);
  parser.add_secrets_and_archives(*config);
  return config;
}

}  // namespace skerry::cmd
