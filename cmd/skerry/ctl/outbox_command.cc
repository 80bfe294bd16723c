// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/outbox_command.h"

#include <CLI/CLI.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <fmt/core.h>

#include <filesystem>
#include <memory>
#include <optional>
#include <utility>

#include "cmd/skerry/ctl/conventions.h"
#include "cmd/skerry/ctl/text_table.h"

#include "platform/operations/printable_text.h"
#include "skerry/base/encoding.h"
#include "skerry/base/json.h"
#include "skerry/events/internal/unsent_events.h"

namespace skerry::cmd {
namespace {

using events::internal::UnsentEvent;

// Opening creates a missing file or schema, which a misspelt name must not do.
Task<std::unique_ptr<sql::Database>> open_service_database(OutboxArguments arguments) {
  sql::DatabaseOptions options{.path = {}, .url = arguments.database};
  if (sql::engine_of(options.url) == sql::Engine::kPostgres) {
    std::unique_ptr<sql::Database> database = co_await sql::Database::open(options);
    const auto found = co_await database->one<int>("select 1 from pg_namespace where nspname = ?", arguments.service);
    if (!found) co_return database;  // the URL may name another schema
    options.schema = arguments.service;
    co_return co_await sql::Database::open(std::move(options));
  }
  if (sql::engine_of(options.url) == sql::Engine::kMysql) {
    options.url += options.url.contains('?') ? "&create-database=false" : "?create-database=false";
    options.schema = arguments.service;
    co_return co_await sql::Database::open(std::move(options));
  }
  constexpr std::string_view kScheme = "sqlite:";
  options.path = std::exchange(options.url, {});
  if (options.path.starts_with(kScheme)) options.path.erase(0, kScheme.size());
  if (options.path.empty())
    options.path = arguments.data / "services" / arguments.service / (arguments.service + ".db");
  if (std::error_code ignored; !std::filesystem::is_regular_file(options.path, ignored)) {
    // A mistyped URL may hold a password.
    co_return Error::not_found("{} is not a database file: pass the service's --database",
                               arguments.database.contains("://") ? "the URL" : options.path);
  }
  co_return co_await sql::Database::open(std::move(options));
}

// With the whole record, so that the operator can keep what is discarded.
boost::json::array unsent_json(const std::vector<UnsentEvent>& events) {
  boost::json::array list;
  for (const UnsentEvent& event : events) {
    boost::json::object json{
        {"id", event.id}, {"created_at", platform::time_text(event.created_at)}, {"corrupt", !event.record}};
    if (event.record) {
      const kafka::Record& record = *event.record;
      boost::json::object headers;
      for (const kafka::Header& header : record.headers) headers[header.name] = platform::one_line(header.value);
      json["topic"] = record.topic;
      json["bytes"] = record.size_bytes();
      json["headers"] = std::move(headers);
      if (record.key && platform::is_plain_text(*record.key)) json["key"] = *record.key;
      if (record.key) json["key_base64"] = base64_encode(*record.key);
      if (record.value) json["value_base64"] = base64_encode(*record.value);
    }
    list.push_back(std::move(json));
  }
  return list;
}

std::string unsent_text(const std::vector<UnsentEvent>& events) {
  TextTable table({"ID", "CREATED", "TOPIC", "KEY", "TYPE", "BYTES"});
  for (const UnsentEvent& event : events) {
    const kafka::Record record = event.record.value_or(kafka::Record{.topic = "(corrupt)"});
    const std::string* type = record.header("ce_type");
    table.add({std::to_string(event.id), platform::time_text(event.created_at), record.topic,
               platform::escaped_bytes(record.key.value_or("")), type == nullptr ? "" : *type,
               event.record ? std::to_string(record.size_bytes()) : ""});
  }
  return table.empty() ? "" : table.text();
}

Task<> list_outbox(sql::Database& database, OutboxArguments arguments, std::string& output) {
  std::vector<UnsentEvent> events =
      co_await events::internal::list_unsent_events(database, static_cast<std::int64_t>(arguments.limit) + 1);
  const bool more = events.size() > arguments.limit;
  if (more) events.pop_back();
  if (arguments.json) {
    output += json_text(boost::json::object{{"events", unsent_json(events)}, {"more", more}}) + '\n';
    co_return;
  }
  output += events.empty() ? "no unsent events\n" : unsent_text(events);
  if (more) output += fmt::format("showing the first {}; raise --limit for more\n", arguments.limit);
}

Task<> discard_from_outbox(sql::Database& database, OutboxArguments arguments, std::string& output) {
  std::vector<UnsentEvent> discarded;
  Result<> ended;
  for (const std::int64_t id : arguments.ids) {
    Result<std::optional<UnsentEvent>> event = co_await events::internal::discard_unsent_event(database, id).result();
    if (!event) {
      ended = fail(std::move(event));
      break;
    }
    if (*event) {
      discarded.push_back(**std::move(event));
    } else {
      ended = fail(Error::not_found("there is no unsent event {}; it may have been sent meanwhile", id));
    }
  }
  output += arguments.json ? json_text(boost::json::object{{"discarded", unsent_json(discarded)}}) + '\n'
                           : fmt::format("{}discarded {} event{}\n", unsent_text(discarded), discarded.size(),
                                         discarded.size() == 1 ? "" : "s");
  co_await std::move(ended);
}

}  // namespace

CLI::App* add_outbox_command(CLI::App& ctl, OutboxArguments& arguments) {
  CLI::App* outbox = ctl.add_subcommand("outbox", "Manage the events that a service has not yet sent to the broker");
  outbox->require_subcommand(1);
  const auto add = [&](const char* name, const char* what) {
    CLI::App* command = outbox->add_subcommand(name, what);
    add_common_options(*command, arguments);
    command->add_option("SERVICE", arguments.service, "The service that published the events")->required();
    command->add_option("--database", arguments.database,
                        "The service's database; default: SKERRY_DATABASE, then its file in the data directory");
    return command;
  };
  add("list", "List the unsent events, oldest first")
      ->add_option("--limit", arguments.limit, "Maximum number of entries to show")
      ->check(CLI::Range(std::size_t{1}, platform::kMaxListed))
      ->capture_default_str();
  add("discard", "Delete unsent events, so that the later events of their keys are sent")
      ->add_option("ID", arguments.ids, "The event's ID, as `list` shows it")
      ->required();
  return outbox;
}

Task<> run_outbox_command(OutboxArguments arguments, std::string& output) {
  const std::unique_ptr<sql::Database> database = co_await open_service_database(arguments);
  const auto run = arguments.ids.empty() ? list_outbox : discard_from_outbox;
  co_await run(*database, std::move(arguments), output);
}

}  // namespace skerry::cmd
