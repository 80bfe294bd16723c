// SPDX-License-Identifier: Apache-2.0
//
// The panic of to_json for a value that could not be read back, and of a Decimal that overflows. It stands for an error
// that the call cannot return: data can cause it, and it leaves nothing half changed. So it ends a detached task, and
// not the process.
#pragma once

#include <stdexcept>

namespace skerry::internal {

class ValuePanic final : public std::logic_error {
 public:
  using std::logic_error::logic_error;
};

}  // namespace skerry::internal
