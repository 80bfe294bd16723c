// SPDX-License-Identifier: Apache-2.0
//
// The protoc of the kit: one file, of the same version as the kit's libprotobuf. It writes C++ and runs plugins.
#include <google/protobuf/compiler/command_line_interface.h>
#include <google/protobuf/compiler/cpp/generator.h>

int main(int argc, char** argv) {
  google::protobuf::compiler::cpp::CppGenerator cpp;
  google::protobuf::compiler::CommandLineInterface command;
  command.AllowPlugins("protoc-");
  command.RegisterGenerator("--cpp_out", "--cpp_opt", &cpp, "Writes C++.");
  return command.Run(argc, argv);
}
