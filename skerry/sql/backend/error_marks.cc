// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/error_marks.h"

namespace skerry::sql::internal {

Error marked(Error error) {
  if (error.detail("sqlstate") == "P0001" || error.detail("sqlite") == "SQLITE_CONSTRAINT_TRIGGER") return error;
  if (error.detail("mysql") == "1644") return error;  // SIGNAL
  switch (error.code()) {
    case Code::kAlreadyExists:
    case Code::kFailedPrecondition:
    case Code::kInvalidArgument:
    case Code::kAborted:
    case Code::kDeadlineExceeded:
    case Code::kCancelled:
      return std::move(error).with_private_message();
    default:
      return std::move(error).as_server_fault();
  }
}

}  // namespace skerry::sql::internal
