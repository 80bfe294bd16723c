// SPDX-License-Identifier: Apache-2.0
#include "cmd/protoc-gen-skerry/generator.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/zero_copy_stream.h>

#include <fstream>
#include <memory>
#include <optional>

#include "cmd/protoc-gen-skerry/contract.h"
#include "cmd/protoc-gen-skerry/names.h"
#include "cmd/protoc-gen-skerry/writer.h"

namespace skerry::protoc_gen {
namespace {

bool write_file(google::protobuf::compiler::GeneratorContext& context, const std::string& name, std::string_view text) {
  const std::unique_ptr<google::protobuf::io::ZeroCopyOutputStream> stream(context.Open(name));
  while (!text.empty()) {
    void* data = nullptr;
    int size = 0;
    if (!stream->Next(&data, &size)) return false;
    const std::size_t count = std::min(text.size(), static_cast<std::size_t>(size));
    text.copy(static_cast<char*>(data), count);
    if (static_cast<int>(count) < size) stream->BackUp(size - static_cast<int>(count));
    text.remove_prefix(count);
  }
  return true;
}

/// A contract and the build target that regenerates it.
struct Contract {
  std::string path;
  std::string target;
};

std::optional<Contract> contract_of(const std::string& parameter) {
  std::vector<std::pair<std::string, std::string>> pairs;
  google::protobuf::compiler::ParseGeneratorParameter(parameter, &pairs);
  if (pairs.size() != 2 || pairs[0].first != "contract" || pairs[1].first != "target") return std::nullopt;
  return Contract{pairs[0].second, pairs[1].second};
}

/// Describes how the files violate the contract and how to fix it; empty if they comply.
std::string contract_problem(const Contract& contract,
                             const std::vector<const google::protobuf::FileDescriptor*>& files) {
  google::protobuf::FileDescriptorSet baseline;
  std::ifstream input(contract.path, std::ios::binary);  // tidy: allow(read) the generator does not link the library
  if (!input) {
    return fmt::format("there is no contract {} yet: build the target {} to create it, then commit the file",
                       contract.path, contract.target);
  }
  if (!baseline.ParseFromIstream(&input)) return fmt::format("{} is not a descriptor set", contract.path);
  google::protobuf::FileDescriptorSet now;
  for (const auto* file : files) {
    google::protobuf::FileDescriptorProto& proto = *now.add_file();
    file->CopyTo(&proto);
    file->CopyJsonNameTo(&proto);
  }
  const std::vector<std::string> changes = breaking_changes(baseline, now);
  if (changes.empty()) return {};
  return fmt::format(
      "these changes break clients built against {}:\n  {}\nRevert them, or add new definitions alongside the old "
      "ones. Once no such clients remain, build the target {} to update the contract, then commit the file.",
      contract.path, fmt::join(changes, "\n  "), contract.target);
}

}  // namespace

bool Generator::GenerateAll(const std::vector<const google::protobuf::FileDescriptor*>& files,
                            const std::string& parameter, google::protobuf::compiler::GeneratorContext* context,
                            std::string* error) const {
  const std::optional<Contract> contract = contract_of(parameter);
  if (!contract) return CodeGenerator::GenerateAll(files, parameter, context, error);
  *error = contract_problem(*contract, files);
  return error->empty();
}

bool Generator::Generate(const google::protobuf::FileDescriptor* file, const std::string& parameter,
                         google::protobuf::compiler::GeneratorContext* context, std::string* error) const {
  if (!parameter.empty()) {
    *error =
        fmt::format("unknown parameter '{}': protoc-gen-skerry takes contract=FILE,target=NAME or nothing", parameter);
    return false;
  }
  *error = name_conflict(*file);
  if (!error->empty()) return false;
  if (write_file(*context, stem(*file) + ".skerry.h", write_header(*file)) &&
      write_file(*context, stem(*file) + ".skerry.cc", write_source(*file))) {
    return true;
  }
  *error = fmt::format("cannot write the output for {}", file->name());
  return false;
}

}  // namespace skerry::protoc_gen
