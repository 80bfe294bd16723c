// SPDX-License-Identifier: Apache-2.0
//
// An SMTP client (RFC 5321) with STARTTLS (RFC 3207), implicit TLS, and the mechanisms PLAIN and LOGIN (RFC 4954).
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "platform/collector/alert_settings.h"
#include "skerry/async/task.h"
#include "skerry/net/tls.h"

namespace skerry::platform::collector::alerts {

inline constexpr std::size_t kMaxSmtpReplyBytes = 64 * 1024;

struct SmtpReply {
  int code = 0;
  /// The lines without their codes, each ending in a line feed.
  std::string text;
  /// The size of the reply in the input.
  std::size_t size = 0;
};

/// Returns the reply at the start of `input`, or nullopt if it is incomplete. Fails with FAILED_PRECONDITION.
Result<std::optional<SmtpReply>> parse_smtp_reply(std::string_view input);

/// Sends a message from mail_message() over a new connection. Fails with UNAVAILABLE for a network error or a 4xx
/// reply, and with FAILED_PRECONDITION for a 5xx reply. A recipient that the server refuses or defers fails the
/// call, after the others have got the message. Skips the
/// recipients in `reached`, and adds those that get the message. There is no built-in timeout.
Task<> send_mail(EmailSettings settings, std::shared_ptr<net::TlsClient> tls, std::string message,
                 std::set<std::string>* reached);

}  // namespace skerry::platform::collector::alerts
