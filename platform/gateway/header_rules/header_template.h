// SPDX-License-Identifier: Apache-2.0
//
// HeaderTemplate is the value in a header rule: text with variables such as {client_address} or {claim:tenant}. Braces
// that do not start with a lower-case letter, as in JSON, are text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform::gateway {

struct RequestContext;

class HeaderTemplate {
 public:
  /// Fails with INVALID_ARGUMENT for an unknown variable or a control character. The text may be a secret, so the error
  /// does not quote it.
  static Result<HeaderTemplate> parse(std::string_view text);

  /// A variable without a value is empty. The result may contain characters that a header cannot have.
  std::string expand(const RequestContext& context) const;

 private:
  struct Variable {
    std::string text_before;
    std::string name;
    std::string argument;
  };
  std::vector<Variable> variables_;
  std::string text_after_;
};

}  // namespace skerry::platform::gateway
