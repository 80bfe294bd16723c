// SPDX-License-Identifier: Apache-2.0
//
// Reply reads the packets that answer one command. Pure.
#pragma once

#include <memory>

#include "skerry/sql/backend/statement_shape.h"
#include "skerry/sql/executor.h"
#include "skerry/sql/mysql/argument_forms.h"
#include "skerry/sql/mysql/statement_text.h"
#include "skerry/sql/mysql/stored_times.h"

namespace skerry::sql::internal::mysql {

/// What a session knows of a statement. Replies keep it up to date.
struct KnownStatement {
  StatementText text;
  /// Zero unless it is prepared.
  std::uint32_t id = 0;
  /// The turn that prepared it, and the types that the server inferred then.
  std::uint64_t prepared_in = 0;
  std::vector<ColumnType> parameters = {};
  /// For each argument, the kind of value that it has had since then, or zero.
  std::vector<std::size_t> argument_kinds = {};
  Columns names = nullptr;
  std::vector<ColumnType> types = {};
  bool has_open_cursor = false;
  bool is_on_mariadb = false;
  const StoredTimes* stored_times = nullptr;
  /// One for each parameter, or none while no argument has needed them.
  std::vector<ParameterUse> targets = {};
  std::chrono::steady_clock::time_point targets_found_at = {};
  bool has_warned = false;
  /// If set, a preparation adds the columns of the result.
  std::optional<StatementShape> shape = std::nullopt;
};
using StatementPtr = std::shared_ptr<KnownStatement>;

class Reply {
 public:
  Reply(Command command, StatementPtr statement, std::size_t max_rows)
      : command_(command),
        expected_(command == Command::kFetch ? Part::kRow : Part::kStart),
        statement_(std::move(statement)),
        max_rows_(max_rows) {}

  /// Fails with RESOURCE_EXHAUSTED for too many rows. After any other failure, the connection is unusable.
  Result<> take(std::string_view packet);
  void discard_rows() { keeps_rows_ = false; }
  /// A failed conversion in this execution may be due to an argument.
  void suspect_arguments() { suspects_arguments_ = true; }
  bool suspects_arguments() const { return suspects_arguments_; }

  bool is_complete() const { return expected_ == Part::kNothing; }
  const std::optional<Error>& error() const { return error_; }
  bool has_warnings() const { return has_warnings_; }
  StatementResult& result() { return result_; }
  std::uint64_t generated_key() const { return generated_key_; }
  const StatementPtr& statement() const { return statement_; }

 private:
  enum class Part : std::uint8_t { kStart, kPreparedDefinition, kColumn, kEndOfColumns, kRow, kNothing };

  void take_preparation(FieldReader& fields);
  void take_ok(FieldReader& fields);
  void take_column(FieldReader& fields);
  void take_eof(FieldReader& fields);
  Result<> take_row(FieldReader& fields);

  Command command_;
  Part expected_;
  StatementPtr statement_;
  std::size_t max_rows_;
  bool keeps_rows_ = true;
  bool suspects_arguments_ = false;
  bool has_warnings_ = false;
  bool has_result_set_ = false;
  bool has_out_values_ = false;
  std::uint64_t definitions_left_ = 0;
  std::size_t next_parameter_ = 0;
  // Set once a name differs from that of the statement's last result.
  std::shared_ptr<std::vector<std::string>> new_names_;
  StatementResult result_;
  std::uint64_t generated_key_ = 0;
  std::optional<Error> error_;
};

}  // namespace skerry::sql::internal::mysql
