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

/// Returns the breaking changes from `baseline` to `now`, each as a sentence with the location and the remedy,
/// if any. Both sets come from protoc and include JSON names. File boundaries are ignored, so a type may move
/// between files.
std::vector<std::string> breaking_changes(const google::protobuf::FileDescriptorSet& baseline,
                                          const google::protobuf::FileDescriptorSet& now);

}  // namespace skerry::protoc_gen
