// SPDX-License-Identifier: Apache-2.0
//
// The gRPC interoperability test cases for Skerry's client, under their upstream names.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/grpc/channel.h"

namespace skerry::conformance {

struct InteropCase {
  std::string_view name;
  /// Fails with a description of the server's unexpected behaviour.
  Task<> (*run)(std::shared_ptr<grpc::Channel> channel);
};

const std::vector<InteropCase>& interop_cases();

}  // namespace skerry::conformance
