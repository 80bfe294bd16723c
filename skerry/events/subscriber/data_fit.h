// SPDX-License-Identifier: Apache-2.0
//
// Recognizes data that has nothing to do with its handler's type. Parsers skip unknown fields and give missing ones
// their defaults, so such data would reach the handler as an empty event.
#pragma once

#include "skerry/base/result.h"
#include "skerry/events/cloud_event.h"
#include "skerry/events/schema.h"

namespace skerry::events::internal {

/// Fails with INVALID_ARGUMENT and kUndecodableDetail if the data has fields and the type knows none of them. With
/// `allows_new_fields`, an event that names its type passes if that type may be empty, unless it gives a declared
/// protobuf field another type. A `plain` record does not pass, and also fails if it is the envelope of a well-known
/// producer. Malformed data is left to the parser.
Result<> check_data_fits(const EventSchema& schema, const CloudEvent& event, bool plain, bool allows_new_fields);

/// True if the event, which names its type, fits only with `allows_new_fields`.
bool has_only_new_fields(const EventSchema& schema, const CloudEvent& event);

/// True if the event fits `writer`, and `writer` has all the fields of `reader`: the event then leaves them unset.
bool fits_extended_type(const EventSchema& writer, const EventSchema& reader, const CloudEvent& event);

}  // namespace skerry::events::internal
