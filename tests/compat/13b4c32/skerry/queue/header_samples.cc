// SPDX-License-Identifier: Apache-2.0
//
// The samples of this module's public headers, with the context they need. Compiled by a test, never linked.
#include "skerry/queue/queue.h"

namespace skerry::queue::samples {

struct SendEmail {
  std::string to;
};
BOOST_DESCRIBE_STRUCT(SendEmail, (), (to))

Task<> send(SendEmail email);

Task<> push_and_work(std::string url) {
  auto broker = co_await queue::Broker::make({.amqp = url});
  const queue::Queue<SendEmail> emails(broker, "email");

  co_await emails.push({.to = "buyer@example.com"});
  co_await emails.work([](SendEmail email) { return send(std::move(email)); });
}

}  // namespace skerry::queue::samples
