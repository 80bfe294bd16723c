// SPDX-License-Identifier: Apache-2.0
//
// ForeignKeys lets a transaction rebuild a table (https://www.sqlite.org/lang_altertable.html#otheralter). While the
// keys are on, DROP TABLE deletes the table's rows first, and with them those of its children. Inside a transaction,
// where every write of a Database runs, SQLite ignores the pragma that turns them off.
//
// So this class carries out the pragma, and turns the keys off for a DROP TABLE in a schema change. In either case the
// transaction may commit only if it leaves no new row without its parent.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "skerry/base/result.h"

namespace skerry::sql::internal {

class Connection;

class ForeignKeys {
 public:
  explicit ForeignKeys(Connection& connection) : connection_(connection) {}

  void begin(bool changes_schema) { changes_schema_ = changes_schema; }
  /// Carries out `pragma foreign_keys = value`.
  void set(const std::string& value);
  /// Turns the keys off if the table's children must be spared. Call after_drop() when the statement has run.
  Result<> before_drop(const std::string& table);
  void after_drop();
  /// Whether the last pragma of this transaction turned the keys off.
  bool is_off() const { return is_off_; }

  /// Whether the keys have been off in this transaction, so that check() has to read the tables.
  bool needs_check() const { return orphans_before_.has_value(); }
  Result<> check();
  /// Turns the keys on for the next transaction.
  void end();

 private:
  void turn_off();
  Result<> note_cascades(const std::string& table);

  Connection& connection_;
  // By table. A file that another program has written may have some, which are not this transaction's fault.
  std::optional<std::map<std::string, std::int64_t>> orphans_before_;
  bool changes_schema_ = false;
  bool is_off_ = false;
  // A program that sends the pragma as a statement of its own expects it to protect a later DROP TABLE.
  bool was_ever_off_ = false;
};

}  // namespace skerry::sql::internal
