// SPDX-License-Identifier: Apache-2.0
//
// A server cancels the handler of a client that hangs up. That suits reads, long polls and proxies, but it stops a
// writing handler between two of its effects. A service therefore runs its writing handlers through finish_write.
#pragma once

#include <chrono>

#include "skerry/http/message.h"

namespace skerry::http::internal {

/// Lets the handler go on for `grace` after a hang-up. Deadlines and the end of the server's stop still cancel it.
Task<Response> finish_write(std::chrono::milliseconds grace, Handler handler, Request request);

/// Undoes finish_write for the running task, whose request has turned out to be a read.
void cancel_on_hang_up();

/// Says that the client of the running request gives up after `timeout`. Its clock started before the server's, so its
/// reset tends to arrive first. A reset near that time then ends the handler as a deadline does.
void expect_timeout(std::chrono::nanoseconds timeout);

}  // namespace skerry::http::internal
