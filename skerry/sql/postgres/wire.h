// SPDX-License-Identifier: Apache-2.0
//
// The messages of PostgreSQL's protocol 3.0 that follow the login
// (https://www.postgresql.org/docs/current/protocol-message-formats.html). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/sql/listener.h"
#include "skerry/sql/row.h"
#include "skerry/sql/types.h"

namespace skerry::sql::internal::postgres {

enum class ReplyType : char {
  kParseComplete = '1',
  kBindComplete = '2',
  kNotification = 'A',
  kCommandComplete = 'C',
  kCopyDone = 'c',
  kDataRow = 'D',
  kCopyData = 'd',
  kError = 'E',
  kCopyIn = 'G',
  kCopyOut = 'H',
  kEmptyQuery = 'I',
  kNotice = 'N',
  kNoData = 'n',
  kParameterStatus = 'S',
  kRowDescription = 'T',
  kParameterDescription = 't',
  kReadyForQuery = 'Z',
  /// Not in the protocol: a message with an impossible length.
  kMalformed = '\0',
};

struct Reply {
  ReplyType type;
  std::string_view body;

  /// Whether the server may send it at any time.
  bool is_unsolicited() const {
    return type == ReplyType::kNotice || type == ReplyType::kNotification || type == ReplyType::kParameterStatus;
  }
};

/// Turns received bytes into replies. It grows with the bytes that arrive, not with the lengths that they announce.
class ReplyBuffer {
 public:
  /// Where to put the next bytes. Never empty.
  std::span<char> space();
  void add(std::size_t size) { end_ += size; }
  /// The first reply, if all of it has arrived. Its body is valid until the next call of space() or shrink().
  std::optional<Reply> peek() const;
  /// Like peek(), and removes the reply.
  std::optional<Reply> next();
  /// Frees the memory that a large reply took.
  void shrink();

 private:
  std::string bytes_;
  std::size_t begin_ = 0, end_ = 0;
};

/// The columns of a result.
struct ResultShape {
  enum class Binary : std::uint8_t { kNone, kBool, kInt2, kInt4, kInt8, kFloat8, kBytes };
  struct Column {
    unsigned type = 0;
    TextKind kind = TextKind::kText;
    /// Set for the types whose binary form gives the same Value as their text.
    Binary binary = Binary::kNone;
  };
  Columns names;
  std::vector<Column> columns;
};

// The readers return nothing or false for a malformed body.

std::optional<ResultShape> read_row_description(std::string_view body);
std::optional<std::vector<unsigned>> read_parameter_description(std::string_view body);
/// Overwrites `values`, reusing their memory. `is_binary` says whether append_bind() was given the shape.
bool read_data_row(std::string_view body, const ResultShape& shape, bool is_binary, std::vector<Value>& values);
std::optional<Notification> read_notification(std::string_view body);
/// The number of rows that a command has inserted, updated, deleted or copied.
std::int64_t read_changed_rows(std::string_view body);
/// The field of an error with this code, such as 'C' for the SQLSTATE. Empty if there is none.
std::string_view read_error_field(std::string_view body, char code);

// An empty name stands for the unnamed statement. The server infers the types that are missing or zero.

void append_parse(std::string& out, std::string_view name, std::string_view sql, std::span<const unsigned> types);
void append_describe_statement(std::string& out, std::string_view name);
/// With a shape, asks for the binary form of the columns that have one. Precondition: at most 65,535 arguments.
void append_bind(std::string& out, std::string_view name, std::span<const Value> arguments, const ResultShape* shape);
void append_describe_portal(std::string& out);
void append_execute(std::string& out);
void append_sync(std::string& out);
void append_query(std::string& out, std::string_view sql);
void append_copy_data(std::string& out, std::string_view data);
void append_copy_done(std::string& out);
void append_copy_fail(std::string& out, std::string_view reason);
/// The only message on a connection of its own.
void append_cancel_request(std::string& out, std::int32_t process, std::int32_t key);

}  // namespace skerry::sql::internal::postgres
