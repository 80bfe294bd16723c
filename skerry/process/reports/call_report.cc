// SPDX-License-Identifier: Apache-2.0
#include "skerry/process/reports/call_report.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

namespace skerry::internal {
namespace {

boost::json::array methods_json(const std::vector<grpc::MethodCalls>& methods) {
  boost::json::array list;
  for (const grpc::MethodCalls& calls : methods) {
    list.push_back(boost::json::object{
        {"method", calls.path}, {"started", calls.started}, {"succeeded", calls.succeeded}, {"failed", calls.failed}});
  }
  return list;
}

boost::json::object endpoint_json(const http::ClientEndpoint& endpoint) {
  boost::json::object json{{"address", endpoint.address},
                           {"worker", endpoint.worker},
                           {"connections", endpoint.connections},
                           {"in_flight", endpoint.in_flight},
                           {"waiting", endpoint.waiting}};
  if (!endpoint.failure.empty()) json.emplace("failure", endpoint.failure);
  return json;
}

}  // namespace

std::string calls_json(const std::vector<grpc::MethodCalls>& served, const std::vector<grpc::ChannelInfo>& channels) {
  boost::json::array list;
  for (const grpc::ChannelInfo& channel : channels) {
    boost::json::array endpoints;
    for (const http::ClientEndpoint& endpoint : channel.endpoints) endpoints.push_back(endpoint_json(endpoint));
    list.push_back(boost::json::object{
        {"target", channel.target}, {"calls", methods_json(channel.calls)}, {"endpoints", std::move(endpoints)}});
  }
  return boost::json::serialize(boost::json::object{{"served", methods_json(served)}, {"channels", std::move(list)}});
}

}  // namespace skerry::internal
