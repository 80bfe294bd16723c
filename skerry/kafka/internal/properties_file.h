// SPDX-License-Identifier: Apache-2.0
//
// Leads from a client's properties back to the file that load_properties took their credentials from: the properties
// that start with "sasl." or "ssl.". The file is recognized by those values, because programs pass properties on to
// clients that refuse unknown names. Thread-safe.
#pragma once

#include "skerry/kafka/properties.h"

namespace skerry::kafka::internal {

/// Like parse_properties, for a broker's users: a name may have any characters but blanks, controls and "=".
Result<Properties> parse_passwords(std::string_view text);

bool has_credentials_from_file(const Properties& properties);

/// Replaces the credentials with those that their file has now. While the file is unreadable or lacks one of them, the
/// last complete ones are used and the problem is returned. Blocks.
Result<> update_credentials(Properties& properties);

}  // namespace skerry::kafka::internal
