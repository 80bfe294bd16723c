// SPDX-License-Identifier: Apache-2.0
//
// Classifies etcd errors. Server errors keep their code and message, because both are part of the protocol. These
// functions recognise the errors that a client can act on.
//
//   if (etcd::is_lease_lost(error)) co_await register_again();
#pragma once

#include "skerry/base/error.h"

namespace skerry::etcd {

/// True if the requested revision has been compacted, so that it can be neither watched nor read.
bool is_compacted(const Error& error);
/// True if the store has not reached the requested revision yet.
bool is_future_revision(const Error& error);
/// True if the lease does not exist, or may have expired because it was not renewed in time.
bool is_lease_lost(const Error& error);
/// True if a watch cannot resume because its history was compacted or the store was replaced.
bool is_history_lost(const Error& error);
/// True if the auth token is missing or was rejected. Logging in again may help.
bool is_token_refused(const Error& error);
/// True if authentication is not enabled on the server.
bool is_auth_disabled(const Error& error);
/// True if the request is not at fault and a retry, possibly on another member, may succeed.
bool is_transient(const Error& error);

/// Converts the reason for a cancelled watch, which arrives as plain text, to an error with the server's code.
/// `compact_revision` comes from the response and is 0 unless compaction was the cause.
Error watch_canceled(std::string_view reason, std::int64_t compact_revision);
/// The error for a renewal that returned a TTL of 0.
Error lease_not_found();
/// The error for a lease with no confirmed renewal for a whole TTL.
Error lease_not_renewed(std::int64_t lease);
/// The error for a store whose revision is lower than one seen earlier.
Error history_went_back(std::int64_t seen_revision, std::int64_t revision);

}  // namespace skerry::etcd
