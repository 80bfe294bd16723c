// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/contract.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>
#include <fstream>

#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/json.h"

namespace skerry::events::internal {

Result<> write_contract(const std::string& path, std::vector<EventSchema> schemas) {
  std::ranges::sort(schemas, {}, &EventSchema::type);
  std::vector<std::string> types;
  for (const EventSchema& schema : schemas) {
    std::vector<std::string> fields;
    for (const SchemaField& field : schema.fields) fields.push_back("\n    " + to_json(field));
    types.push_back(fmt::format("\n  {{\"type\":{},\"format\":{},\"fields\":[{}\n  ]}}", to_json(schema.type),
                                to_json(schema.format), fmt::join(fields, ",")));
  }
  std::ofstream file(path, std::ios::binary);
  file << fmt::format("[{}\n]\n", fmt::join(types, ","));
  file.close();
  if (!file) return fail(Error::internal("cannot write {}: check that its directory exists and is writable", path));
  return {};
}

Result<> check_contract(const std::string& path, const std::string& target, const std::vector<EventSchema>& schemas) {
  const Result<std::string> bytes = read_file(path, kMaxJsonBytes);
  if (!bytes && bytes.error().code() == Code::kNotFound) {
    return fail(Error::not_found("cannot read {}: build the target {} to write it, then commit it", path, target));
  }
  if (!bytes) return fail(bytes.error());
  const Result<std::string> text = decode_saved_text(*bytes);
  auto contract = text ? parse_json<std::vector<EventSchema>>(*text) : fail(text.error());
  if (!contract) {
    return fail(Error::invalid_argument("{} is not an event contract ({}): restore it, or build the target {}", path,
                                        contract.error().message(), target));
  }
  const std::vector<std::string> violations = contract_violations(*contract, schemas);
  if (violations.empty()) return {};
  return fail(Error::failed_precondition(
      "these changes break the events in {}:\n  {}\nRevert them, and add a new field or event type instead. Once no "
      "subscriber or topic has the old form, build the target {} to update the contract, then commit the file.",
      path, fmt::join(violations, "\n  "), target));
}

int contract_main(int argc, char** argv, const std::vector<EventSchema>& schemas) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  Result<> done = fail(Error::invalid_argument("expected the arguments: write PATH, or check PATH TARGET"));
  if (words.size() == 2 && words[0] == "write") done = write_contract(words[1], schemas);
  if (words.size() == 3 && words[0] == "check") done = check_contract(words[1], words[2], schemas);
  if (!done) print_to(stderr, "{}\n", done.error().message());
  return done ? 0 : 1;
}

}  // namespace skerry::events::internal
