// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/rules.h"

#include "skerry/base/internal/error_list.h"

namespace skerry {

Error invalid_fields(const std::vector<FieldError>& fields) {
  SKERRY_CHECK(!fields.empty(), "invalid_fields needs at least one field");
  return internal::error_list(fields, false);
}

}  // namespace skerry
