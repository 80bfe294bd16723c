// SPDX-License-Identifier: Apache-2.0
//
// Embeds .proto comments in the generated code, so that a server can include them in its API documentation.
#pragma once

#include <google/protobuf/descriptor.h>

#include <string>

namespace skerry::protoc_gen {

/// Statements that give `definition` the comments on the service, its methods and all messages that they use; empty
/// without comments.
std::string comment_table(const google::protobuf::ServiceDescriptor& service);

}  // namespace skerry::protoc_gen
