// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/schemas_command.h"

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include <utility>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/control/broker_access.h"
#include "skerry/base/json.h"
#include "skerry/events/schemas.h"

namespace skerry::cmd {
namespace {

std::string schemas_text(const std::vector<events::SchemaEntry>& entries) {
  TextTable table({"TOPIC", "TYPE", "ROLE", "NAME", "FIELDS"});
  for (const events::SchemaEntry& entry : entries) {
    std::vector<std::string> fields;
    for (const events::SchemaField& field : entry.schema.fields) {
      if (field.parent.empty()) fields.push_back(field.name + ": " + field.type);
    }
    table.add({entry.topic, entry.schema.type,
               entry.role == events::SchemaRole::kPublisher ? "publisher" : "subscriber", entry.owner,
               fmt::format("{}", fmt::join(fields, ", "))});
  }
  return table.empty() ? "no schemas\n" : table.text();
}

}  // namespace

CLI::App* add_schemas_command(CLI::App& ctl, SchemasArguments& arguments,
                              const std::function<void(CLI::App&)>& add_options) {
  CLI::App* schemas = ctl.add_subcommand("schemas", "Show and change the record of event schemas");
  schemas->require_subcommand(1);
  const auto add = [&](const char* name, const char* what, SchemasAction action) {
    CLI::App* command = schemas->add_subcommand(name, what);
    add_options(*command);
    command->preparse_callback([&arguments, action](std::size_t) { arguments.action = action; });
    command->add_option("TOPIC", arguments.topic, "The topic of the events")->required(action != SchemasAction::kList);
    if (action != SchemasAction::kList) command->add_option("NAME", arguments.subscriber, "The subscriber")->required();
  };
  add("list", "List the schemas of publishers and subscribers, oldest first", SchemasAction::kList);
  add("pin", "Protect a consumer that does not use Skerry from changes to today's schemas", SchemasAction::kPin);
  add("forget", "Remove a retired subscriber, so that it blocks no change", SchemasAction::kForget);
  return schemas;
}

Task<> run_schemas_command(SchemasArguments arguments, std::string& output) {
  const platform::CtlOptions& options = arguments;
  co_await platform::run_with_clients(options, [&](kafka::Producer& producer, kafka::Admin& admin) -> Task<> {
    events::Schemas schemas(producer, admin);
    if (arguments.action == SchemasAction::kList) {
      std::vector<events::SchemaEntry> entries = co_await schemas.list();
      if (!arguments.topic.empty())
        std::erase_if(entries, [&](const auto& one) { return one.topic != arguments.topic; });
      output += arguments.json ? fmt::format("{{\"schemas\":{}}}\n", to_json(entries)) : schemas_text(entries);
      co_return;
    }
    const bool pin = arguments.action == SchemasAction::kPin;
    Task<std::size_t> change = pin ? schemas.pin(arguments.topic, arguments.subscriber)
                                   : schemas.forget(arguments.topic, arguments.subscriber);
    const std::size_t count = co_await std::move(change);
    output += arguments.json ? fmt::format("{{\"{}\":{}}}\n", pin ? "pinned" : "forgotten", count)
                             : fmt::format("{} {} schema{} of {} for {}\n", pin ? "pinned" : "forgot", count,
                                           count == 1 ? "" : "s", arguments.topic, arguments.subscriber);
  });
}

}  // namespace skerry::cmd
