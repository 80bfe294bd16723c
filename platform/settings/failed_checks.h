// SPDX-License-Identifier: Apache-2.0
//
// FailedChecks lets a validate() go on after a mistake, so that Fields can report all of them.
#pragma once

#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform {

class FailedChecks {
 public:
  void check(Result<> outcome);
  void refuse(std::string_view key, std::string_view problem);
  /// Returns the first failure, with the others in its details.
  Result<> result() const;

  /// The failures in an error from result(). Any other error is its own only failure.
  static std::vector<Error> listed_in(const Error& error);

 private:
  std::vector<Error> errors_;
};

}  // namespace skerry::platform
