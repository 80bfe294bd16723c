// SPDX-License-Identifier: Apache-2.0
//
// Encodes and decodes google.rpc.Status, with ErrorInfo, BadRequest and RetryInfo inside google.protobuf.Any. It avoids
// generated classes, which would clash with a program's own copy of google/rpc/*.proto. The public interface is
// status.h.
//
//   google.rpc.Status    {int32 code = 1; string message = 2; repeated Any details = 3}
//   google.protobuf.Any  {string type_url = 1; bytes value = 2}
//   ErrorInfo            {string reason = 1; string domain = 2; map<string, string> metadata = 3}
//   BadRequest           {repeated FieldViolation {string field = 1; string description = 2} field_violations = 1}
//   RetryInfo            {google.protobuf.Duration retry_delay = 1}
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/error.h"

namespace skerry::grpc::internal {

/// The domain of ErrorInfo when the error itself has no detail "domain".
inline constexpr std::string_view kErrorDomain = "skerry";
/// Maximum number of details read from a peer.
inline constexpr std::size_t kStatusDetailsMax = 64;

/// A message in google.protobuf.Any: the name of its type, and its bytes.
struct StatusDetail {
  std::string_view type;
  std::string value;
};

/// The error's details become the metadata of one ErrorInfo, in order. "reason" and "domain" also fill the fields of
/// those names, which default to the code's name and kErrorDomain. The retry_after() delay is also emitted as a
/// RetryInfo, and a list of invalid fields as a BadRequest. Empty for an error without details.
std::vector<StatusDetail> status_details(const Error& error);
/// Serialises a google.rpc.Status with those details.
std::string serialize_status(const Error& error, std::string_view message);

/// The details in a google.rpc.Status from a peer: the metadata of an ErrorInfo, before them "reason" and "domain" when
/// the domain is not ours, and ("field", field) with ("description", text) for each violation of a BadRequest, and the
/// delay of a RetryInfo as retry_after() reads it. Other details, and whatever follows a malformed part, are left out.
std::vector<Error::Detail> parse_status_details(std::string_view bytes);

}  // namespace skerry::grpc::internal
