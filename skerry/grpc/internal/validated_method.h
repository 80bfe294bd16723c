// SPDX-License-Identifier: Apache-2.0
//
// Puts a check of the requests in front of a service method, for grpc::validated.
#pragma once

#include <google/protobuf/message.h>

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "skerry/grpc/stream.h"

namespace skerry::grpc::internal {

using RequestCheck = std::function<Result<>(const google::protobuf::Message&)>;

/// Fails, naming the field, if the generated type has a rule that cannot be checked.
Result<> check_rules_of(const google::protobuf::Descriptor& type);

/// For such a type, the check fails every request.
RequestCheck request_check(const google::protobuf::Descriptor& type);

template <class Q>
class ValidatedReceiver final : public ReceiverEnd<Q> {
 public:
  ValidatedReceiver(Receiver<Q> requests, RequestCheck check)
      : requests_(std::move(requests)), check_(std::move(check)) {}

  Task<std::optional<Q>> receive() override {
    if (!state_) co_return state_.error();
    std::optional<Q> request = co_await requests_->receive();
    if (request) state_ = check_(*request);
    if (!state_) co_return state_.error();
    co_return std::move(request);
  }
  void drop() override { requests_.reset(); }

 private:
  std::optional<Receiver<Q>> requests_;
  RequestCheck check_;
  Result<> state_;
};

/// The task holds the sender of the responses, if any, as the method's task would.
template <class R, class... Responses>
Task<R> refused_request(Error error, Responses... /*responses*/) {
  co_await std::move(error);
  std::unreachable();
}

template <class S, class R, class Q, class... Responses>
auto validated_method(std::shared_ptr<S> service, Task<R> (S::*method)(Q, Responses...)) {
  return [service = std::move(service), method, check = request_check(*Q::descriptor())](Q request,
                                                                                         Responses... responses) {
    if (const Result<> valid = check(request); !valid)
      return refused_request<R>(valid.error(), std::move(responses)...);
    return (*service.*method)(std::move(request), std::move(responses)...);
  };
}

template <class S, class R, class Q, class... Responses>
auto validated_method(std::shared_ptr<S> service, Task<R> (S::*method)(Receiver<Q>, Responses...)) {
  return [service = std::move(service), method, check = request_check(*Q::descriptor())](Receiver<Q> requests,
                                                                                         Responses... responses) {
    return (*service.*method)(Receiver<Q>(std::make_shared<ValidatedReceiver<Q>>(std::move(requests), check)),
                              std::move(responses)...);
  };
}

}  // namespace skerry::grpc::internal
