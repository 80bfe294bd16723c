// SPDX-License-Identifier: Apache-2.0
//
// The service of docs/queues.md.
#include "skerry/queue/queue.h"
#include "skerry/service/service.h"

using namespace skerry;

struct SendEmail {
  std::string to, subject;
};
BOOST_DESCRIBE_STRUCT(SendEmail, (), (to, subject))

int main(int argc, char** argv) {
  Service app("mailer", argc, argv);
  auto emails = app.queue<SendEmail>("email");

  app.post("/welcome/{address}", [&](http::Request request) -> Task<http::Response> {
    co_await emails.push({.to = request.param("address"), .subject = "Welcome"});
    co_return http::text("queued");
  });
  app.work(emails, [](SendEmail email) -> Task<> {
    log::info("sending email", {{"subject", email.subject}});
    co_return;
  });
  return app.run();
}
