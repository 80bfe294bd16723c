// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/message_types.h"

#include <algorithm>

#include "platform/operations/message_view.h"
#include "platform/operations/replies.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/http/client.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::seconds kTypeRequestTimeout{2};
// A service may be rebuilt with another definition.
constexpr std::chrono::seconds kTypeLifetime{30};
constexpr std::size_t kMaxKnownTypes = 128;

}  // namespace

Task<std::shared_ptr<const grpc::RemoteType>> MessageTypes::of(const skerry::kafka::Record* record) {
  std::shared_ptr<const grpc::RemoteType> none;
  if (!header_or_empty(*record, "content-type").contains("protobuf")) co_return none;
  const std::pair name(header_or_empty(*record, "ce_source"), header_or_empty(*record, "ce_type"));
  const Mutex::Guard guard = co_await mutex_.lock();
  std::erase_if(known_, [now = steady_now()](const auto& entry) { return entry.second.expires <= now; });
  if (const auto found = known_.find(name); found != known_.end()) co_return found->second.type;
  if (known_.size() >= kMaxKnownTypes) co_return none;
  Result<grpc::RemoteType> type =
      co_await with_timeout(kTypeRequestTimeout, ask_publisher(name.first, name.second)).result();
  Known& known = known_[name];
  if (type) known.type = std::make_shared<const grpc::RemoteType>(*std::move(type));
  known.expires = steady_now() + kTypeLifetime;
  co_return known.type;
}

Task<grpc::RemoteType> MessageTypes::ask_publisher(std::string service, std::string type) {
  const std::vector<discovery::Instance> instances = co_await registered_instances(read_registry_);
  const auto publisher = std::ranges::find(instances, service, &discovery::Instance::service);
  if (publisher == instances.end()) co_return Error::not_found("{} is not running", service);
  const net::HostPort endpoint = co_await net::HostPort::parse(publisher->address);
  http::Client client({.protocol = http::Protocol::kHttp2});
  http::Handler upstream = [&](http::Request&& request) {
    request.authority = publisher->address;
    return client.send(std::move(request), endpoint);
  };
  co_return co_await grpc::RemoteType::load(std::move(upstream), std::move(type));
}

}  // namespace skerry::platform
