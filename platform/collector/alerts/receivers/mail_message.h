// SPDX-License-Identifier: Apache-2.0
//
// Writes mail in the Internet Message Format (RFC 5322) with MIME.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/alert_settings.h"
#include "platform/collector/metrics/series_storage.h"

namespace skerry::platform::collector::alerts {

/// Returns the bare addresses in lists such as "Ops <ops@example.org>, b@example.org", or nullopt if one is invalid or
/// there are none.
std::optional<std::vector<std::string>> mail_addresses(const std::vector<std::string>& lists);

/// Returns the headers and the body, with `html` as an alternative to the text. Lines end in CRLF, and none begins with
/// a dot. Precondition: the settings are valid, and the texts are UTF-8.
std::string mail_message(const EmailSettings& settings, std::string_view subject, std::string_view text, Timestamp now,
                         std::string_view html = {});

}  // namespace skerry::platform::collector::alerts
