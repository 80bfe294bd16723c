// SPDX-License-Identifier: Apache-2.0
//
// Adds validation rules to OpenAPI 3.0 schemas. Rules that have no keyword there are left out.
#pragma once

#include <boost/json/value.hpp>
#include <google/protobuf/descriptor.h>

namespace skerry::grpc::validation {

void add_rule_keywords(const google::protobuf::FieldDescriptor& field, boost::json::object& schema);
void add_required_fields(const google::protobuf::Descriptor& type, boost::json::object& schema);

}  // namespace skerry::grpc::validation
