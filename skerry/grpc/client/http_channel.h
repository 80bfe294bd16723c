// SPDX-License-Identifier: Apache-2.0
//
// The HTTP/2 channel that Channel::create returns.
#pragma once

#include <memory>
#include <string>

#include "skerry/grpc/client.h"
#include "skerry/grpc/client/stream.h"
#include "skerry/grpc/internal/call_record.h"
#include "skerry/http/client.h"

namespace skerry::grpc {

class HttpChannel final : public Channel {
 public:
  HttpChannel(std::string target, ChannelOptions options);
  Task<ChannelInfo> describe() override;

 private:
  Task<> transmit(ClientCall& call) override;
  Task<> attempt(ClientCall& call, CallAttempt& attempt);
  /// Retries as long as the rules and the deadline allow. `config` owns `attempt.rules`, or is null.
  Task<> attempt_until_final(ClientCall& call, CallAttempt& attempt, std::shared_ptr<const ServiceConfig> config,
                             bool wait_for_ready);
  /// For methods with a single request, which is sent together with the headers.
  Task<> call_with_request(ClientCall& call, CallAttempt& attempt, http::RequestHead head);
  /// Methods with a stream of requests.
  Task<> call_with_stream(ClientCall& call, CallAttempt& attempt, http::RequestHead head);
  http::RequestHead request_head(const ClientCall& call, const CallAttempt& attempt) const;
  std::size_t response_bytes_max(const CallAttempt& attempt) const;

  const std::string target_;
  const std::string scheme_;
  const std::size_t receive_message_bytes_max_;
  const std::optional<Live<ServiceConfig>> service_config_;
  const std::shared_ptr<http::Client> client_;
  ClientMetrics metrics_;
};

}  // namespace skerry::grpc
