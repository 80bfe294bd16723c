// SPDX-License-Identifier: Apache-2.0
//
// ApiDocument merges the OpenAPI documents of several services. It keeps only the paths and types that the gateway's
// routes expose, and adds the authentication of those routes and the errors of the gateway. Pure.
//
//   ApiDocument document(table);
//   document.add("order", text_of_its_openapi_json);
//   std::string text = std::move(document).text();
#pragma once

#include <boost/json/value.hpp>

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/listener_keys.h"
#include "platform/gateway/route_table.h"
#include "skerry/base/result.h"

namespace skerry::platform::gateway {

class ApiDocument {
 public:
  /// The table must outlive this. `host` selects among routes with hosts.
  explicit ApiDocument(const RouteTable& table, std::string host = {}, GatewayAuthKeys auth = {})
      : table_(table), request_{.authority = std::move(host)}, auth_(std::move(auth)) {}

  /// Leaves out the operations of other routes. `listener` selects among routes with listeners.
  void keep_to(std::string listener, std::function<bool(const Route&)> is_shown) {
    listener_ = std::move(listener);
    is_shown_ = std::move(is_shown);
  }

  /// Adds the operations routed to this service and the components they reference. Returns INVALID_ARGUMENT and adds
  /// nothing if `text` is not an OpenAPI document.
  Result<> add(std::string_view service, std::string_view text);
  /// Notes in the document that a service is missing.
  void miss(std::string_view service);

  std::string text() &&;

 private:
  void add_components(const boost::json::value& user, const boost::json::object& source);
  void add_component(std::string_view kind, std::string_view name, const boost::json::object& source);
  void add_authentication(boost::json::object& operation, const Route& route, const boost::json::object& source);
  void add_gateway_errors(boost::json::object& operation);
  void allow_gateway_error(boost::json::value& response);
  void make_id_unique(boost::json::object& operation, std::string_view service);

  const RouteTable& table_;
  const http::RequestHead request_;
  const GatewayAuthKeys auth_;
  std::string listener_{kMainListener};
  std::function<bool(const Route&)> is_shown_ = [](const Route&) { return true; };
  std::set<std::string> ids_;
  std::string missing_;
  boost::json::object paths_;
  boost::json::object components_;
};

}  // namespace skerry::platform::gateway
