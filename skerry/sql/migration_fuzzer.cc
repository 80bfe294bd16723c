// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the readers of migration files. The first line of the input is the file's name.
#include "skerry/base/check.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/migration/script.h"
#include "skerry/sql/migration/steps.h"

namespace skerry::sql::internal {
namespace {

void check_file(std::string_view input, Engine engine) {
  const std::string name(take_until(input, '\n'));
  const MigrationFile file{name, std::string(input)};
  const auto steps = migration_steps(engine, {}, {&file, 1});
  if (!steps || steps->empty()) return;
  const MigrationStep& step = steps->front();
  SKERRY_CHECK(MigrationVersion::parse(step.version.text()) == step.version, "a version changed in a round trip");
  std::ptrdiff_t line = 1;
  auto statements = split_script(step.script, engine).value_or(std::vector<ScriptStatement>());
  if (engine == Engine::kPostgres) scope_settings(statements, !step.forbids_transaction, "public");
  for (const ScriptStatement& statement : statements) {
    SKERRY_CHECK(!statement.sql.empty() && statement.line >= line, "a statement is empty or out of order");
    line = statement.line;
  }
}

}  // namespace
}  // namespace skerry::sql::internal

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using skerry::sql::Engine;
  for (const Engine engine : {Engine::kSqlite, Engine::kPostgres})
    skerry::sql::internal::check_file(std::string(data, data + size), engine);
  return 0;
}
