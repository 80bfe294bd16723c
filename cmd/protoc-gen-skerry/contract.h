// SPDX-License-Identifier: Apache-2.0
//
// Detects breaking changes in .proto files. Clients built from an earlier version, the baseline, keep running after the
// files change. Existing elements must therefore keep their number, type and JSON name, and services must keep their
// methods. Adding messages, fields, enum values and methods is safe.
#pragma once

#include <google/protobuf/descriptor.pb.h>

#include <string>
#include <vector>

namespace skerry::protoc_gen {

/// The changes from `baseline` to `now` that break callers, each as a sentence that names the place and, where there is
/// one, the way out. Both sets come from protoc, with the names for JSON; files are not told apart, so that a type may
/// move from one to another.
std::vector<std::string> breaking_changes(const google::protobuf::FileDescriptorSet& baseline,
                                          const google::protobuf::FileDescriptorSet& now);

}  // namespace skerry::protoc_gen
