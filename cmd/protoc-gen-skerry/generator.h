// SPDX-License-Identifier: Apache-2.0
//
// The protoc plugin. For X.proto it writes X.skerry.h and X.skerry.cc, which belong next to the X.pb.h and X.pb.cc from
// --cpp_out. With the parameter "contract=FILE,target=NAME" it writes nothing, and fails if the files are incompatible
// with the descriptor set in FILE (contract.h). NAME is the build target that updates FILE.
#pragma once

#include <google/protobuf/compiler/code_generator.h>

#include <string>
#include <vector>

namespace skerry::protoc_gen {

class Generator final : public google::protobuf::compiler::CodeGenerator {
 public:
  /// Fails with a message in `error` for an unknown parameter and for a file whose generated names would clash.
  bool Generate(const google::protobuf::FileDescriptor* file, const std::string& parameter,
                google::protobuf::compiler::GeneratorContext* context, std::string* error) const override;

  /// All files of one run, which is what a contract is compared with.
  bool GenerateAll(const std::vector<const google::protobuf::FileDescriptor*>& files, const std::string& parameter,
                   google::protobuf::compiler::GeneratorContext* context, std::string* error) const override;

  std::uint64_t GetSupportedFeatures() const override { return FEATURE_PROTO3_OPTIONAL; }
};

}  // namespace skerry::protoc_gen
