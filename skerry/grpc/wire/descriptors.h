// SPDX-License-Identifier: Apache-2.0
//
// Looks up method properties that are only available from protobuf descriptors.
#pragma once

#include <google/protobuf/descriptor.h>

#include "skerry/grpc/method.h"

namespace skerry::grpc {

/// The method's descriptor; null for one whose .proto file is not in the program.
const google::protobuf::MethodDescriptor* descriptor_of(const Method& method);

/// The option idempotency_level = NO_SIDE_EFFECTS: the method only reads.
bool has_no_side_effects(const Method& method);

}  // namespace skerry::grpc
