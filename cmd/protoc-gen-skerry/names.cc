// SPDX-License-Identifier: Apache-2.0
#include "cmd/protoc-gen-skerry/names.h"

#include <fmt/format.h>
#include <google/protobuf/compiler/cpp/names.h>
#include <google/protobuf/descriptor.pb.h>

#include <set>

namespace skerry::protoc_gen {
namespace {

namespace cpp = google::protobuf::compiler::cpp;
using google::protobuf::FileDescriptor;
using google::protobuf::MethodDescriptor;
using google::protobuf::ServiceDescriptor;

// The type of an empty message `name` in `package`, as protobuf's own generator writes it. This is how its treatment of
// keywords is known: it has no public function for that, and namespaces must agree with those in X.pb.h.
std::string generated_type(const std::string& package, const std::string& name) {
  google::protobuf::FileDescriptorProto file;
  file.set_name("names.proto");
  file.set_package(package);
  file.add_message_type()->set_name(name);
  google::protobuf::DescriptorPool pool;
  return cpp::QualifiedClassName(pool.BuildFile(file)->message_type(0));
}

// The name, or with an underscore when it is a keyword.
std::string identifier(const std::string& name) { return generated_type("", name).substr(2); }

std::string qualified(const FileDescriptor& file, const std::string& name) {
  std::string out;
  for (const std::string& part : namespaces(file)) out += "::" + part;
  return out + "::" + name;
}

}  // namespace

std::vector<std::string> namespaces(const FileDescriptor& file) {
  std::vector<std::string> parts;
  if (file.package().empty()) return parts;
  const std::string type = generated_type(std::string(file.package()), "M");
  for (std::size_t begin = 2, end = 0; (end = type.find("::", begin)) != std::string::npos; begin = end + 2) {
    parts.push_back(type.substr(begin, end - begin));
  }
  return parts;
}

std::string message_type(const google::protobuf::Descriptor& message, const ServiceDescriptor& from) {
  const std::string name = cpp::ClassName(&message);
  bool hidden = message.file()->package() != from.file()->package();
  for (int i = 0; i < from.method_count(); ++i) hidden = hidden || method_name(*from.method(i)) == name;
  return hidden ? cpp::QualifiedClassName(&message) : name;
}

std::string interface_name(const ServiceDescriptor& service) {
  // With this option, which brpc needs, protoc itself generates a class with the service's name.
  const auto& options = service.file()->options();
  return identifier(std::string(service.name()) + (options.cc_generic_services() ? "Interface" : ""));
}

std::string client_name(const ServiceDescriptor& service) { return std::string(service.name()) + "Client"; }

std::string fake_name(const ServiceDescriptor& service) { return std::string(service.name()) + "Fake"; }

std::string qualified_interface_name(const ServiceDescriptor& service) {
  return qualified(*service.file(), interface_name(service));
}

std::string qualified_client_name(const ServiceDescriptor& service) {
  return qualified(*service.file(), client_name(service));
}

std::string method_name(const MethodDescriptor& method) {
  // A member named like its class would be a constructor, and the client has one member of its own.
  const std::string name = identifier(std::string(method.name()));
  const ServiceDescriptor& service = *method.service();
  const bool taken = name == interface_name(service) || name == client_name(service) || name == fake_name(service) ||
                     name == "channel_";
  return taken ? name + "_" : name;
}

std::string stem(const FileDescriptor& file) { return cpp::StripProto(file.name()); }

std::string name_conflict(const FileDescriptor& file) {
  std::set<std::string> taken;
  for (int i = 0; i < file.message_type_count(); ++i) taken.insert(cpp::ClassName(file.message_type(i)));
  for (int i = 0; i < file.enum_type_count(); ++i) taken.insert(cpp::ClassName(file.enum_type(i)));
  for (int i = 0; i < file.service_count(); ++i) taken.insert(interface_name(*file.service(i)));
  for (int i = 0; i < file.service_count(); ++i) {
    const ServiceDescriptor& service = *file.service(i);
    for (const std::string& name : {client_name(service), fake_name(service)}) {
      if (!taken.contains(name)) continue;
      return fmt::format(
          "{}: a class generated for service {} would be called {}, which conflicts with another type; rename one of "
          "them",
          file.name(), service.name(), name);
    }
  }
  return {};
}

}  // namespace skerry::protoc_gen
