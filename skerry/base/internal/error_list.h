// SPDX-License-Identifier: Apache-2.0
//
// Builds the errors that skerry/base/internal/field_errors.h reads.
#pragma once

#include <span>

#include "skerry/base/internal/field_errors.h"

namespace skerry::internal {

/// Problems with the same field are joined. Precondition: `fields` is not empty.
Error error_list(std::span<const FieldError> fields, bool is_cut_short);
bool is_error_list(const Error& error);
/// Adds the details of `source` that `target` lacks, except those about fields.
Error with_other_details(Error target, const Error& source);

}  // namespace skerry::internal
