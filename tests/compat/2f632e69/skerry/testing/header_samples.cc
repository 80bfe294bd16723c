// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers. A test compiles this file; nothing runs it.
#include <vector>

#include "skerry/testing/certificate_authority.h"
#include "skerry/testing/eventually.h"
#include "skerry/testing/http.h"
#include "skerry/testing/signed_in.h"
#include "skerry/testing/test_queue.h"
#include "skerry/testing/test_service.h"

namespace skerry {
namespace {

void certificate_authority_sample() {
  const skerry::testing::CertificateAuthority authority;
  auto server = net::TlsServer::make({.certificates = {authority.issue({.names = {"localhost"}})}});
  auto client = net::TlsClient::make({.ca = authority.certificate()});
}

Task<> eventually_sample(std::vector<int> received) {
  co_await skerry::testing::eventually([&] { return received.size() == 3; });
}

void http_sample(const http::Routes& routes) {
  http::Response response = skerry::testing::send_request(routes, "GET", "/users/7", {{"accept", "text/plain"}});
  std::string type = skerry::testing::header(response, "content-type");
}

struct SendEmail {
  std::string to;
};
BOOST_DESCRIBE_STRUCT(SendEmail, (), (to))

void test_queue_sample(skerry::testing::TestService& mailer) {
  skerry::testing::TestQueue<SendEmail> emails(mailer, "email");
  mailer.post("/welcome/buyer@example.com");
  std::vector<SendEmail> sent = emails.handled();
}

struct Paid {
  std::string todo_id;
};
BOOST_DESCRIBE_STRUCT(Paid, (), (todo_id))
using Done = Paid;

void test_service_sample(void (*set_up_todo)(Service&)) {
  skerry::testing::TestService todo("todo", set_up_todo);
  http::Response created = todo.post("/todos", R"({"title":"buy milk"})");
  Result<> handled = todo.deliver("payments", Paid{.todo_id = "t1"});
  std::vector<Done> done = todo.wait_for_events<Done>("todos", 1);
}

}  // namespace
}  // namespace skerry

void signed_in_sample() {
  const skerry::testing::TestHeaders owner = skerry::testing::signed_in({.subject = "u1", .roles = {"admin"}});
}
