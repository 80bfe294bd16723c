// SPDX-License-Identifier: Apache-2.0
//
// C++ names for the services and methods of a .proto file; protobuf's own generator names the messages. A name that is
// a C++ keyword, or is otherwise invalid in the generated class, gets an underscore.
#pragma once

#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>
#include <vector>

namespace skerry::protoc_gen {

/// The nested namespaces of the file's package, outermost first; empty for a file without a package.
std::vector<std::string> namespaces(const google::protobuf::FileDescriptor& file);

/// How a message is written in the classes of a service: "GetUserRequest", or "::shop::v1::GetUserRequest" where it is
/// of another package or a method has its name.
std::string message_type(const google::protobuf::Descriptor& message, const google::protobuf::ServiceDescriptor& from);

/// The interface's name, unqualified: the service's own.
std::string interface_name(const google::protobuf::ServiceDescriptor& service);
/// The client's name, unqualified: "UserServiceClient".
std::string client_name(const google::protobuf::ServiceDescriptor& service);
/// The test fake's name, unqualified: "UserServiceFake".
std::string fake_name(const google::protobuf::ServiceDescriptor& service);
/// "::shop::v1::UserService".
std::string qualified_interface_name(const google::protobuf::ServiceDescriptor& service);
/// "::shop::v1::UserServiceClient".
std::string qualified_client_name(const google::protobuf::ServiceDescriptor& service);

/// The name of the member function.
std::string method_name(const google::protobuf::MethodDescriptor& method);

/// "shop/user" for "shop/user.proto".
std::string stem(const google::protobuf::FileDescriptor& file);

/// Reports a generated class whose name collides with another type in the file; empty if none does.
std::string name_conflict(const google::protobuf::FileDescriptor& file);

}  // namespace skerry::protoc_gen
