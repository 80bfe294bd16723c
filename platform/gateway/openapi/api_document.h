// SPDX-License-Identifier: Apache-2.0
//
// ApiDocument merges the OpenAPI documents of several services. It keeps only the paths and types that the gateway's
// routes expose. Pure.
//
//   ApiDocument document(table);
//   document.add("order", text_of_its_openapi_json);
//   std::string text = std::move(document).text();
#pragma once

#include <boost/json/value.hpp>

#include <string>
#include <string_view>

#include "platform/gateway/route_table.h"
#include "skerry/base/result.h"

namespace skerry::platform::gateway {

class ApiDocument {
 public:
  /// The table must outlive this. `host` selects among routes with hosts.
  explicit ApiDocument(const RouteTable& table, std::string host = {})
      : table_(table), request_{.authority = std::move(host)} {}

  /// Adds the operations routed to this service and the components they reference. Returns INVALID_ARGUMENT and adds
  /// nothing if `text` is not an OpenAPI document.
  Result<> add(std::string_view service, std::string_view text);
  /// Notes in the document that a service is missing.
  void miss(std::string_view service);

  std::string text() &&;

 private:
  void add_components(const boost::json::value& user, const boost::json::object& source);

  const RouteTable& table_;
  const http::RequestHead request_;
  std::string missing_;
  boost::json::object paths_;
  boost::json::object components_;
};

}  // namespace skerry::platform::gateway
