// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration/steps.h"

#include <algorithm>
#include <array>
#include <map>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"

namespace skerry::sql::internal {
namespace {

// Returns the letters and signs of a line comment in lower case, so that spacing and decoration do not matter.
std::string annotation_of(std::string_view line) {
  if (!trim(line).starts_with("--")) return {};
  std::string text = lower_case(line);
  std::erase_if(text,
                [](char c) { return static_cast<unsigned char>(c) >= 0x80 || std::string_view(" \t-=_").contains(c); });
  return text;
}

// Those of goose, sql-migrate, dbmate, Play, tern and MyBatis.
constexpr auto kUpAnnotations = std::to_array<std::string_view>({"+gooseup", "+migrateup", "migrate:up", "!ups"});
constexpr auto kDownAnnotations = std::to_array<std::string_view>(
    {"+goosedown", "+migratedown", "migrate:down", "!downs", "createabove/dropbelow", "//@undo"});

Result<> read_sections(std::string_view text, MigrationStep& step) {
  bool has_up = false;
  bool in_down = false;
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view line = take_until(text, '\n');
    const std::string note = annotation_of(line);
    const auto starts_note = [&note](std::string_view start) { return note.starts_with(start); };
    if (note == "up" || note == "upmigration" || std::ranges::any_of(kUpAnnotations, starts_note)) {
      has_up = true;
      in_down = false;
      if (note.ends_with("notransaction") || note.ends_with("transaction:false")) step.forbids_transaction = true;
    } else if (std::ranges::any_of(kDownAnnotations, starts_note)) {
      in_down = true;
    } else if (note == "down" || note == "downmigration") {
      if (!has_up && !in_down) {
        return fail(Error::invalid_argument(
            "line {}: if a down section starts here, put `-- Up` above the rest; otherwise reword the comment",
            number));
      }
      in_down = true;
    } else if (note == "notransaction" || note == "+goosenotransaction") {
      step.forbids_transaction = true;
    } else if (note == "+gooseenvsubon" && !in_down) {
      return fail(Error::invalid_argument("line {}: Skerry substitutes no variables; write the values out", number));
    } else if (!in_down) {
      if (note == "+goosestatementend") step.script += ';';
      step.script += line;
    }
    step.script += '\n';
  }
  return {};
}

Result<> add_file_steps(Engine engine, std::span<const MigrationFile> files, std::vector<MigrationStep>& steps) {
  // The files of a version: for all engines, for this one, and for the other.
  std::map<MigrationVersion, std::array<const MigrationFile*, 3>> versions;
  for (const MigrationFile& file : files) {
    const auto read = read_migration_name(file.name);
    if (!read) return fail(read.error());
    if (!*read) continue;
    const MigrationName& name = **read;
    const MigrationFile*& slot = versions[name.version][!name.engine ? 0 : name.engine == engine ? 1 : 2];
    if (slot != nullptr) {
      return fail(Error::invalid_argument(
          "{} and {} have the same version; renumber the newer one, or end the name of a down migration with .down.sql",
          slot->name, file.name));
    }
    slot = &file;
  }
  for (const auto& [version, found] : versions) {
    const auto [common, own, other] = found;
    const MigrationFile* file = own != nullptr ? own : common;
    if (file == nullptr) {
      return fail(
          Error::invalid_argument("{} is for another engine; add a .{}.sql file with that version, even if it is empty",
                                  other->name, engine == Engine::kSqlite ? "sqlite" : "postgres"));
    }
    const auto stem = [](std::string_view name) { return name.substr(0, name.find('.', name.find('_') + 1)); };
    if (own != nullptr && common != nullptr && stem(own->name) != stem(common->name)) {
      return fail(Error::invalid_argument("{} would replace {}; give them the same description or different versions",
                                          own->name, common->name));
    }
    if (!steps.empty() && version <= steps.back().version) {
      return fail(
          Error::invalid_argument("{} needs a higher version than the program's {}", file->name, steps.back().title()));
    }
    steps.push_back({version, file->name, {}, true});
    const Result<std::string> text = decode_saved_text(file->content);
    Result<> read = text ? read_sections(*text, steps.back()) : fail(text.error());
    if (!read) return fail(std::move(read).error().annotate(file->name));
  }
  return {};
}

}  // namespace

// Editors add and remove the last line break.
std::int64_t MigrationStep::checksum() const {
  return crc32c(is_file ? trim(script, " \t\n") : std::string_view(script));
}

bool MigrationStep::matches(std::int64_t applied_checksum) const {
  return applied_checksum == checksum() ||
         (is_file && (applied_checksum == crc32c(script) || applied_checksum == crc32c(trim_end(script, "\n"))));
}

std::string MigrationStep::title() const { return fmt::format("migration {} ({})", version.text(), name); }

Result<std::vector<MigrationStep>> migration_steps(Engine engine, std::span<const Migration> listed,
                                                   std::span<const MigrationFile> files) {
  std::vector<MigrationStep> steps;
  for (const Migration& step : listed) {
    if (step.version <= 0) {
      return fail(Error::invalid_argument("migration {} has the invalid version {}; versions start at 1", step.name,
                                          step.version));
    }
    const bool is_replaced = engine == Engine::kPostgres && !step.postgres_script.empty();
    steps.push_back({{{step.version}}, step.name, is_replaced ? step.postgres_script : step.script});
  }
  std::ranges::sort(steps, {}, &MigrationStep::version);
  if (const auto twice = std::ranges::adjacent_find(steps, {}, &MigrationStep::version); twice != steps.end()) {
    return fail(Error::invalid_argument("duplicate migration version {}", twice->version.text()));
  }
  if (Result<> added = add_file_steps(engine, files, steps); !added) return fail(std::move(added));
  return steps;
}

}  // namespace skerry::sql::internal
