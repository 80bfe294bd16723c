// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/channel.h"

#include "skerry/grpc/channel_info.h"
#include "skerry/grpc/client/http_channel.h"

namespace skerry::grpc {

Task<> ClientNext::operator()() {
  if (rest_.empty()) return channel_->transmit(*call_);
  return rest_.front()(*call_, ClientNext(rest_.subspan(1), *call_, *channel_));
}

std::shared_ptr<Channel> Channel::create(std::string target) { return create(std::move(target), {}); }

std::shared_ptr<Channel> Channel::create(std::string target, ChannelOptions options) {
  return std::make_shared<HttpChannel>(std::move(target), std::move(options));
}

Task<ChannelInfo> Channel::describe() { co_return ChannelInfo(); }

Task<> Channel::call(ClientCall& call) {
  const internal::TaskCall* current = internal::current_call();
  if (current != nullptr && current->client() != nullptr) call.options = *current->client();
  return ClientNext(interceptors_, call, *this)();
}

}  // namespace skerry::grpc
