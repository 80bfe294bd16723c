// SPDX-License-Identifier: Apache-2.0
//
// Splits a handler's error between its two readers: the log gets the cause and the trace id, and the client gets the
// code and only a message that the service wrote for it. HTTP and gRPC servers share this.
#pragma once

#include "skerry/base/error.h"
#include "skerry/http/middleware.h"

namespace skerry::http::internal {

/// The reason of a refusal by the policies, which is about the calling service.
inline constexpr std::string_view kCallerDeniedReason = "CALLER_DENIED";

/// For the error that another service has answered with. It is this server's fault if it is about this server's
/// credentials, its permission to call, or the amount of its calls.
Error blame_for_answer(Error answered);

/// Logs the error if the client will not see all of it, or if it points to a bug. Each worker writes at most ten such
/// lines a second per level, after a burst of a hundred, and the next line counts those that were left out.
void log_failure(const Error& error);

/// Logs the error and returns what the client may know. A private message becomes a general one, and a server's fault
/// gets a code that does not blame the client. The details remain, for the service's own error format.
Error error_for_client(const Error& error);

/// For a client that may know the cause: returns the error with its message made public. A server's fault still gets a
/// code that does not blame the client.
Error with_message_shown(const Error& error);

/// For routes whose callers are operators, who need the cause: keeps private messages in the response.
Middleware show_private_messages();

}  // namespace skerry::http::internal
