// SPDX-License-Identifier: Apache-2.0
#include "platform/control/broker_access.h"

#include <chrono>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/producer.h"

namespace skerry::platform {

Task<> run_on_broker(CtlOptions options, std::function<Task<>(skerry::kafka::ConnectionOptions)> command) {
  const std::string broker = co_await broker_of(options);
  skerry::kafka::ConnectionOptions connection{.brokers = broker, .client_id = "skerry-ctl"};
  connection.properties = co_await blocking([&options] { return broker_properties_of(options); });
  Result<> ended = co_await command(std::move(connection)).result();
  if (ended) co_return;
  const Code code = ended.error().code();
  const bool unreachable = code == Code::kUnavailable || code == Code::kDeadlineExceeded;
  if (unreachable) ended = fail(std::move(ended).error().annotate("broker " + broker));
  co_await std::move(ended);
}

Task<> run_with_clients(CtlOptions options,
                        std::function<Task<>(skerry::kafka::Producer&, skerry::kafka::Admin&)> command) {
  co_await run_on_broker(std::move(options), [&command](skerry::kafka::ConnectionOptions connection) -> Task<> {
    constexpr std::chrono::seconds kTimeout{5};
    const skerry::kafka::AdminOptions reading{.connection = connection, .timeout = kTimeout};
    const skerry::kafka::ProducerOptions writing{
        .connection = connection, .delivery_timeout = kTimeout, .open_on_first_use = true};
    const auto admin = co_await skerry::kafka::Admin::create(reading);
    const auto producer = co_await skerry::kafka::Producer::create(writing);
    co_await command(*producer, *admin);
  });
}

}  // namespace skerry::platform
