// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration/steps.h"

#include <algorithm>
#include <array>
#include <map>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/tokens.h"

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

bool starts_like(std::string_view note, std::span<const std::string_view> annotations) {
  return std::ranges::any_of(annotations, [note](std::string_view start) { return note.starts_with(start); });
}

bool is_annotation(std::string_view note, std::span<const std::string_view> annotations) {
  for (const std::string_view option : {"notransaction", "transaction:false", "transaction:true"}) {
    if (note.ends_with(option)) note.remove_suffix(option.size());
  }
  return std::ranges::count(annotations, note) > 0;
}

// Whether the text ends inside a string, the body of a function or a block comment.
bool ends_in_quotes(std::string text, Engine engine) {
  text += "\n;";
  const std::vector<Token> tokens = tokenize(text, engine);
  return tokens.empty() || tokens.back().text.data() != &text.back();
}

// Such as `-- DOWN (rollback)`, `/* Undo */` or `-- +tool Down`.
bool reads_like_down_heading(std::string_view line) {
  if (!trim(line).starts_with("--") && !trim(line).starts_with("/*")) return false;
  const std::string note = annotation_of(line);
  if (note.starts_with("down:") || note.starts_with("down(") || note.starts_with("downmigration")) return true;
  if ((note.starts_with('+') && note.ends_with("down")) || note.ends_with(":down")) return true;
  std::string letters = lower_case(line);
  std::ranges::replace_if(letters, [](char c) { return c < 'a' || c > 'z'; }, ' ');
  bool undoes = false;
  for (const Token& word : tokenize(letters, Engine::kSqlite)) {
    if (word.is({"MIGRATE", "MIGRATION", "SCRIPT", "SECTION", "SQL", "GOOSE"})) continue;
    if (!word.is({"DOWN", "DOWNGRADE", "ROLLBACK", "UNDO", "REVERT"})) return false;
    undoes = true;
  }
  return undoes;
}

Error doubtful_section(std::ptrdiff_t line) {
  return Error::invalid_argument(
      "line {}: if a down section starts here, write `-- migrate:down` on a line of its own; otherwise reword the "
      "comment",
      line);
}

// A wrong guess would either undo the migration or skip a part of it. `script` is what would run.
Result<> check_no_down_section(std::string_view script, Engine engine) {
  const std::vector<Token> tokens = tokenize(script, engine);
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const char* const start = i == 0 ? script.data() : tokens[i - 1].text.data() + tokens[i - 1].text.size();
    const bool follows_statement = i > 0 && tokens[i - 1].text == ";";
    for (std::string_view comments(start, tokens[i].text.begin()); !comments.empty();) {
      const std::string_view line = take_until(comments, '\n');
      if (starts_like(annotation_of(line), kDownAnnotations) || (follows_statement && reads_like_down_heading(line)))
        return fail(doubtful_section(1 + std::count(script.begin(), line.begin(), '\n')));
    }
  }
  return {};
}

// Flyway fills in ${name}, also in strings. Left alone, '${password}' would become the password.
Result<> check_no_flyway_variable(std::string_view script, Engine engine) {
  for (const Token& token : tokenize(script, engine)) {
    // The text of $${1,2}$$ starts after the second dollar sign.
    const std::size_t start = token.text.starts_with('$') ? token.text.find('$', 1) + 1 : 0;
    const std::size_t at = token.text.find("${", start);
    if (at == std::string_view::npos) continue;
    return fail(Error::invalid_argument(
        "line {}: Skerry substitutes no variables; write the value out, or if this is plain text, name the file "
        "without Flyway's V, as in 1.2_users.sql",
        1 + std::count(script.begin(), token.text.begin() + at, '\n')));
  }
  return {};
}

Result<> read_sections(std::string_view text, Engine engine, MigrationStep& step) {
  bool has_plain_up = false;  // `-- Up` and `-- Down` count only as a pair, without a tool's annotations
  bool has_annotation = false;
  bool in_down = false;
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view line = take_until(text, '\n');
    const std::string note = annotation_of(line);
    const auto is_plain = [&](std::string_view word, std::string_view phrase) {
      return (note == word || note == phrase) && !ends_in_quotes(step.script, engine);
    };
    if (is_annotation(note, kUpAnnotations)) {
      has_annotation = true;
      in_down = false;
      if (note.ends_with("notransaction") || note.ends_with("transaction:false")) step.forbids_transaction = true;
    } else if (is_annotation(note, kDownAnnotations)) {
      has_annotation = in_down = true;
    } else if (in_down && starts_like(note, kUpAnnotations)) {
      return fail(Error::invalid_argument(
          "line {}: if the down section ends here, write `-- migrate:up`; otherwise reword the comment", number));
    } else if (!has_annotation && is_plain("up", "upmigration")) {
      has_plain_up = true;
      in_down = false;
    } else if (!in_down && is_plain("down", "downmigration")) {
      if (!has_plain_up || has_annotation) return fail(doubtful_section(number));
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
  return check_no_down_section(step.script, engine);
}

Result<> add_file_steps(Engine engine, std::span<const MigrationFile> files, std::vector<MigrationStep>& steps) {
  // The files of a version: one for each Engine, and then the one for all.
  constexpr std::array kSuffixes{"sqlite", "postgres", "mysql"};
  std::map<MigrationVersion, std::array<const MigrationFile*, kSuffixes.size() + 1>> versions;
  for (const MigrationFile& file : files) {
    const auto read = read_migration_name(file.name);
    if (!read) return fail(read.error());
    if (!*read) continue;
    const MigrationName& name = **read;
    const MigrationFile*& slot =
        versions[name.version][name.engine ? std::to_underlying(*name.engine) : kSuffixes.size()];
    if (slot != nullptr) {
      return fail(Error::invalid_argument(
          "{} and {} have the same version; renumber the newer one, or end the name of a down migration with .down.sql",
          slot->name, file.name));
    }
    slot = &file;
  }
  for (const auto& [version, found] : versions) {
    const MigrationFile* common = found.back();
    const MigrationFile* own = found[std::to_underlying(engine)];
    const MigrationFile* file = own != nullptr ? own : common;
    if (file == nullptr) {
      const MigrationFile* other =
          *std::ranges::find_if(found, [](const MigrationFile* one) { return one != nullptr; });
      return fail(
          Error::invalid_argument("{} is for another engine; add a .{}.sql file with that version, even if it is empty",
                                  other->name, kSuffixes[std::to_underlying(engine)]));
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
    steps.back().is_first_file = version == versions.begin()->first;
    const Result<std::string> text = decode_saved_text(file->content);
    Result<> read = text ? read_sections(*text, engine, steps.back()) : fail(text.error());
    if (read && file->name.starts_with('V')) read = check_no_flyway_variable(steps.back().script, engine);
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
    const std::string& own = engine == Engine::kMysql ? step.mysql_script : step.postgres_script;
    const bool is_replaced = engine != Engine::kSqlite && !own.empty();
    steps.push_back({{{step.version}}, step.name, is_replaced ? own : step.script});
  }
  std::ranges::sort(steps, {}, &MigrationStep::version);
  if (const auto twice = std::ranges::adjacent_find(steps, {}, &MigrationStep::version); twice != steps.end()) {
    return fail(Error::invalid_argument("duplicate migration version {}", twice->version.text()));
  }
  if (Result<> added = add_file_steps(engine, files, steps); !added) return fail(std::move(added));
  return steps;
}

}  // namespace skerry::sql::internal
