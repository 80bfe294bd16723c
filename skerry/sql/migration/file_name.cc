// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration/file_name.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/text_format.h"

namespace skerry::sql::internal {
namespace {

std::string_view leading_digits(std::string_view text) { return text.substr(0, text.find_first_not_of("0123456789")); }

bool cut_suffix(std::string_view& text, std::initializer_list<std::string_view> suffixes) {
  for (const std::string_view suffix : suffixes) {
    if (!text.ends_with(suffix)) continue;
    text.remove_suffix(suffix.size());
    return true;
  }
  return false;
}

}  // namespace

std::optional<MigrationVersion> MigrationVersion::parse(std::string_view name) {
  const bool has_prefix = name.starts_with('V') || name.starts_with('v');
  if (has_prefix) name.remove_prefix(1);
  std::string_view digits = leading_digits(name);
  // In 003_2024_prices, the second number belongs to the description.
  const bool is_date = digits.starts_with("20") && (digits.size() == 4 || digits.size() == 8);
  const std::string_view separators = has_prefix || is_date ? "._-" : ".";
  MigrationVersion version;
  for (;;) {
    const auto part = parse_number<std::int64_t>(digits);
    if (!part) return std::nullopt;
    version.parts.push_back(*part);
    name.remove_prefix(digits.size());
    if (name.empty() || !separators.contains(name[0])) break;
    name.remove_prefix(1);
    digits = leading_digits(name);
    if (digits.empty() || digits != name.substr(0, name.find_first_of("._- "))) break;
  }
  while (version.parts.size() > 1 && version.parts.back() == 0) version.parts.pop_back();
  return version;
}

std::string MigrationVersion::text() const { return fmt::format("{}", fmt::join(parts, ".")); }

std::int64_t MigrationVersion::key() const {
  return parts.size() == 1 ? parts[0] : -std::int64_t{crc32c(text()) / 2} - 1;
}

Result<std::optional<MigrationName>> read_migration_name(std::string_view file) {
  const std::string lower = lower_case(file);
  std::string_view name = lower;
  if (name.starts_with('.') || name.contains("/.")) return std::nullopt;
  const auto version = MigrationVersion::parse(name);
  if (!cut_suffix(name, {".sql"})) {
    if (!version ||
        cut_suffix(name, {"~", ".bak", ".orig", ".rej", ".swp", ".tmp", ".md", ".conf", ":zone.identifier"}))
      return std::nullopt;
    return fail(Error::invalid_argument(
        "{} is named like a migration, but only .sql files can run; rename or remove it", file));
  }
  const bool is_down = name.contains(".undo.") || name.contains(".down.") ||
                       cut_suffix(name, {".down", ".undo", ".rollback"}) ||
                       (name.starts_with('u') && name.contains("__") && MigrationVersion::parse(name.substr(1)));
  if (is_down) return std::nullopt;
  if (name.contains('/'))
    return fail(Error::invalid_argument("{} is in a subfolder; keep all migrations in one folder", file));
  if (name.starts_with("r__")) {
    return fail(
        Error::invalid_argument("{} is a repeatable migration, which Skerry does not run; give it a version", file));
  }
  if (!version) {
    return fail(Error::invalid_argument(
        "{} has no version; start its name with a number of up to 18 digits, as in 0001_users.sql", file));
  }
  MigrationName read{*version, std::nullopt};
  cut_suffix(name, {".up"});
  if (cut_suffix(name, {".mssql", ".sqlserver", ".oracle", ".cockroach", ".h2"}))
    return fail(Error::invalid_argument("{} is for an engine that Skerry does not support; remove it", file));
  if (cut_suffix(name, {".postgres", ".postgresql", ".pg", ".pgsql", ".psql"})) read.engine = Engine::kPostgres;
  if (cut_suffix(name, {".sqlite", ".sqlite3"})) read.engine = Engine::kSqlite;
  if (cut_suffix(name, {".mysql", ".mariadb"})) read.engine = Engine::kMysql;
  return read;
}

}  // namespace skerry::sql::internal
