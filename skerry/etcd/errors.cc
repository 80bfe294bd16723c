// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/errors.h"

#include <string_view>
#include <utility>

#include "skerry/etcd/client/failover.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/unsent.h"

namespace skerry::etcd {
namespace {

// Error messages defined by the protocol.
constexpr std::string_view kCompacted = "etcdserver: mvcc: required revision has been compacted";
constexpr std::string_view kFutureRevision = "etcdserver: mvcc: required revision is a future revision";
constexpr std::string_view kLeaseNotFound = "etcdserver: requested lease not found";
constexpr std::string_view kNoLeader = "etcdserver: no leader";
constexpr std::string_view kPermissionDenied = "etcdserver: permission denied";
constexpr std::string_view kInvalidToken = "etcdserver: invalid auth token";
constexpr std::string_view kOldAuthRevision = "etcdserver: revision of auth store is old";
constexpr std::string_view kNoUserName = "etcdserver: user name is empty";
constexpr std::string_view kAuthDisabled = "etcdserver: authentication is not enabled";
constexpr std::string_view kLearner = "etcdserver: rpc not supported for learner";
constexpr std::string_view kNotCapable = "etcdserver: not capable";
constexpr std::string_view kProposalDropped = "raft proposal dropped";
// Precedes the error message in a watch's cancel reason: "rpc error: code = PermissionDenied desc = ...".
constexpr std::string_view kDescription = " desc = ";
// Detail key and values that identify errors created here.
constexpr std::string_view kReason = "etcd_reason";
constexpr std::string_view kNotRenewed = "lease_not_renewed";
constexpr std::string_view kWentBack = "history_went_back";

// The member is a learner, is starting, has no leader, or is handing over its leadership. The codes of these errors
// differ between versions of etcd; the texts do not.
bool is_rejected_by_member(const Error& error) {
  const std::string_view text = error.message();
  return text == kLearner || text == kNotCapable || text == kNoLeader || text == kProposalDropped;
}

}  // namespace

bool is_endpoints_fault(const Error& error) {
  // etcd has a code for what can be wrong with a request. UNKNOWN is a member's internal error, such as "not a primary
  // lessor" during a leader change.
  return error.code() == Code::kUnavailable || error.code() == Code::kDeadlineExceeded ||
         error.code() == Code::kUnknown || is_rejected_by_member(error);
}

bool was_not_executed(const Error& error) {
  return http::is_retry_safe(error) || http::internal::was_cancelled_unsent(error) || is_rejected_by_member(error);
}

Error history_differs(std::int64_t revision) {
  return Error::data_loss("etcd has other data at revision {} than before: the store was restored or replaced",
                          revision)
      .with_detail(std::string(kReason), std::string(kWentBack))
      .as_server_fault();
}

bool is_compacted(const Error& error) { return error.code() == Code::kOutOfRange && error.message() == kCompacted; }

bool is_future_revision(const Error& error) {
  return error.code() == Code::kOutOfRange && error.message() == kFutureRevision;
}

bool is_lease_lost(const Error& error) {
  return (error.code() == Code::kNotFound && error.message() == kLeaseNotFound) || error.detail(kReason) == kNotRenewed;
}

bool is_history_lost(const Error& error) { return is_compacted(error) || error.detail(kReason) == kWentBack; }

bool is_token_refused(const Error& error) {
  return error.message() == kInvalidToken || error.message() == kOldAuthRevision || error.message() == kNoUserName;
}

bool is_auth_disabled(const Error& error) { return error.message() == kAuthDisabled; }

bool is_transient(const Error& error) {
  if (error.detail(kReason) == kNotRenewed) return false;
  if (is_rejected_by_member(error)) return true;
  switch (error.code()) {
    case Code::kUnavailable:
    case Code::kDeadlineExceeded:
    case Code::kCancelled:
    case Code::kUnknown:
    case Code::kInternal:
    case Code::kAborted:
    case Code::kResourceExhausted:
      return true;
    default:
      return false;
  }
}

Error watch_canceled(std::string_view reason, std::int64_t compact_revision) {
  if (const std::size_t at = reason.find(kDescription); at != std::string_view::npos)
    reason.remove_prefix(at + kDescription.size());
  if (compact_revision > 0 || reason == kCompacted) {
    return Error(Code::kOutOfRange, std::string(kCompacted))
        .with_detail("compact_revision", fmt::format("{}", compact_revision));
  }
  if (reason == kNoLeader) return Error(Code::kUnavailable, std::string(reason));
  if (reason == kPermissionDenied) return Error(Code::kPermissionDenied, std::string(reason));
  if (reason == kInvalidToken) return Error(Code::kUnauthenticated, std::string(reason));
  if (reason == kOldAuthRevision || reason == kNoUserName) return Error(Code::kInvalidArgument, std::string(reason));
  if (reason == kFutureRevision) return Error(Code::kOutOfRange, std::string(reason));
  // Any other reason is a permanent rejection; retrying would not help.
  return Error::failed_precondition("{}", reason.empty() ? "etcdserver: watch canceled" : reason);
}

Error lease_not_found() { return Error(Code::kNotFound, std::string(kLeaseNotFound)).as_server_fault(); }

Error lease_not_renewed(std::int64_t lease) {
  return Error::unavailable("the lease {:x} was not renewed within its time to live", lease)
      .with_detail(std::string(kReason), std::string(kNotRenewed))
      .as_server_fault();
}

Error history_went_back(std::int64_t seen_revision, std::int64_t revision) {
  return Error::data_loss("etcd went back to revision {} from {}: the store was replaced or lost data", revision,
                          seen_revision)
      .with_detail(std::string(kReason), std::string(kWentBack))
      .as_server_fault();
}

}  // namespace skerry::etcd
