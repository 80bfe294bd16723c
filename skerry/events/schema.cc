// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/schema.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

namespace skerry::events {
namespace {

/// Sentences by field id; the empty id stands for the whole event.
using SchemaProblems = std::map<std::string, std::string>;

const SchemaField* field_with_id(const EventSchema& schema, const std::string& id) {
  const auto found = std::ranges::find(schema.fields, id, &SchemaField::id);
  return found == schema.fields.end() ? nullptr : &*found;
}

// JSON has no types of its own, so a reader takes whatever fits into its field.
bool fits_in_json(std::string_view written, std::string_view read) {
  constexpr std::array<std::string_view, 4> kSigned{"int8", "int16", "int32", "int64"};
  const auto width = [&kSigned](std::string_view type) {
    if (type.starts_with('u')) type.remove_prefix(1);
    return static_cast<std::size_t>(std::ranges::find(kSigned, type) - kSigned.begin());
  };
  if (read == "any" || (written == "enum" && read == "string")) return true;
  if ((written.ends_with(" string") && read == "string") || (written == "set" && read == "array")) return true;
  if (width(written) == kSigned.size()) return false;
  if (read == "number") return true;
  if (width(read) == kSigned.size() || (read.starts_with('u') && !written.starts_with('u'))) return false;
  return width(read) > width(written);
}

std::optional<std::string> field_problem(const SchemaField* written, const SchemaField& read, bool json) {
  if (written == nullptr) return read.required ? std::optional("is required but not sent") : std::nullopt;
  if (written->type != read.type && !(json && fits_in_json(written->type, read.type))) {
    return fmt::format("is sent as {} but read as {}", written->type, read.type);
  }
  if (read.required && written->optional) return "is required but not always sent";
  for (const std::string& value : written->values) {
    if (read.type != "enum" || std::ranges::find(read.values, value) != read.values.end()) continue;
    return fmt::format("can have the value \"{}\", which the reader does not know", value);
  }
  return std::nullopt;
}

/// With `before`, also reports the reader's fields that `before` has and `writer` has not.
SchemaProblems schema_problems(const EventSchema& writer, const EventSchema& reader, const EventSchema* before) {
  if (writer.format != reader.format) {
    return {{"", fmt::format("{} is sent as {} but read as {}", reader.type, writer.format, reader.format)}};
  }
  SchemaProblems problems;
  std::set<std::string> present{""};
  for (const SchemaField& read : reader.fields) {
    if (!present.contains(read.parent)) continue;
    const SchemaField* written = field_with_id(writer, read.id);
    std::optional<std::string> problem = field_problem(written, read, reader.format == "json");
    if (!problem && written == nullptr && before != nullptr && field_with_id(*before, read.id) != nullptr) {
      problem = "is no longer sent";
    }
    if (problem) {
      problems.emplace(read.id, fmt::format("{}.{} {}", reader.type, read.name, *problem));
    } else if (written != nullptr) {
      present.insert(read.id);
    }
  }
  return problems;
}

std::vector<std::string> sentences_of(SchemaProblems problems) {
  std::vector<std::string> sentences;
  for (auto& [id, sentence] : problems) sentences.push_back(std::move(sentence));
  return sentences;
}

}  // namespace

std::vector<std::string> incompatibilities(const EventSchema& writer, const EventSchema& reader) {
  return sentences_of(schema_problems(writer, reader, nullptr));
}

std::vector<std::string> breaking_changes(const EventSchema& before, const EventSchema& now,
                                          const EventSchema& reader) {
  SchemaProblems problems = schema_problems(now, reader, &before);
  for (const auto& [id, sentence] : schema_problems(before, reader, nullptr)) {
    if (const auto found = problems.find(id); found != problems.end() && found->second == sentence) {
      problems.erase(found);
    }
  }
  return sentences_of(std::move(problems));
}

std::vector<std::string> contract_violations(const std::vector<EventSchema>& before,
                                             const std::vector<EventSchema>& now) {
  std::vector<std::string> violations;
  for (const EventSchema& old : before) {
    const auto current = std::ranges::find(now, old.type, &EventSchema::type);
    if (current == now.end()) {
      violations.push_back(fmt::format("{} was removed or renamed; a struct keeps its name with kEventType", old.type));
      continue;
    }
    // A field can be both required and optional, which makes a type incompatible with itself.
    const SchemaProblems inherent = schema_problems(old, old, nullptr);
    SchemaProblems problems = schema_problems(*current, old, &old);
    for (const auto& [id, sentence] : schema_problems(old, *current, nullptr)) {
      problems.emplace(id, sentence + " in the events that are already published");
    }
    std::erase_if(problems, [&inherent](const auto& problem) {
      const auto found = inherent.find(problem.first);
      return found != inherent.end() && problem.second.starts_with(found->second);
    });
    for (std::string& sentence : sentences_of(std::move(problems))) violations.push_back(std::move(sentence));
  }
  return violations;
}

}  // namespace skerry::events
