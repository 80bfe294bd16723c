// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/keys_command.h"

#include "cmd/skerry/ctl/text_table.h"

#include "platform/control/change_note.h"
#include "platform/operations/printable_text.h"
#include "skerry/auth/api_keys.h"
#include "skerry/auth/internal/text.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {
namespace {

using auth::internal::join_words;

std::string api_key_path(const std::string& id) { return std::string(auth::kApiKeyPrefix) + id; }

std::string key_time_text(std::int64_t seconds) {
  return platform::time_text(std::chrono::sys_seconds(std::chrono::seconds(seconds)));
}

Task<> issue_key(std::shared_ptr<etcd::Client> registry, KeysArguments arguments, std::string& output) {
  auth::ApiKeyRecord record{.subject = arguments.subject, .scopes = arguments.scopes, .roles = arguments.roles};
  if (record.subject.empty() || !platform::is_plain_text(to_json(record)))
    co_await Error::invalid_argument("SUBJECT must not be empty, and all values must be UTF-8 text");
  const std::string key = auth::issue_api_key(record);
  if (arguments.valid_days > 0)
    record.expires_at = record.created_at + std::chrono::seconds(std::chrono::days(arguments.valid_days)).count();
  co_await registry->put(api_key_path(record.id), to_json(record));
  if (arguments.json) {
    output += to_json(std::map<std::string, std::string>{{"id", record.id}, {"key", key}}) + '\n';
  } else {
    print_to(stderr, "issued key {}; store it now, because it cannot be shown again\n", record.id);
    output += key + '\n';
  }
  co_await platform::note_change(registry,
                                 {"config", fmt::format("issued the API key {} for {}", record.id, record.subject)});
}

Task<> list_keys(std::shared_ptr<etcd::Client> registry, KeysArguments arguments, std::string& output) {
  const etcd::RangeResult stored = co_await registry->list(etcd::KeyRange::prefix(api_key_path("")));
  std::vector<auth::ApiKeyRecord> records;
  TextTable table({"ID", "SUBJECT", "SCOPES", "ROLES", "CREATED", "EXPIRES"});
  for (const etcd::KeyValue& entry : stored.key_values) {
    Result<auth::ApiKeyRecord> record = parse_json<auth::ApiKeyRecord>(entry.value);
    if (!record) print_to(stderr, "skipping the invalid record {}\n", platform::one_line(entry.key));
    if (!record || (!arguments.subject.empty() && record->subject != arguments.subject)) continue;
    table.add({record->id, record->subject, join_words(record->scopes), join_words(record->roles),
               key_time_text(record->created_at), record->expires_at ? key_time_text(*record->expires_at) : "never"});
    records.push_back(*std::move(record));
  }
  output += arguments.json ? to_json(records) + '\n' : table.empty() ? "no API keys\n" : table.text();
}

Task<> revoke_keys(std::shared_ptr<etcd::Client> registry, KeysArguments arguments, std::string& output) {
  std::vector<std::string> revoked;
  for (const std::string& id : arguments.ids) {
    const etcd::DeleteResult result = co_await registry->remove(api_key_path(id));
    if (result.deleted == 0) continue;
    revoked.push_back(id);
    if (!arguments.json) output += "revoked " + id + '\n';
    co_await platform::note_change(registry, {"config", "revoked the API key " + id});
  }
  if (arguments.json) output += to_json(revoked) + '\n';
  // The argument is not quoted, because it may be a key instead of an ID.
  if (revoked.size() < arguments.ids.size()) {
    co_await Error::not_found("found {} of {} key IDs; see `skerry ctl keys list`", revoked.size(),
                              arguments.ids.size());
  }
}

}  // namespace

Task<> run_keys_command(KeysArguments arguments, std::string& output) {
  const std::shared_ptr<etcd::Client> registry = co_await platform::registry_of(arguments);
  const auto run = arguments.action == KeysAction::kIssue  ? issue_key
                   : arguments.action == KeysAction::kList ? list_keys
                                                           : revoke_keys;
  co_await run(registry, std::move(arguments), output);
}

}  // namespace skerry::cmd
