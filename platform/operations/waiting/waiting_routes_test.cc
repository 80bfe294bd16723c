// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/waiting/waiting_routes.h"

#include <gtest/gtest.h>

#include "skerry/async/runtime.h"
#include "skerry/discovery/internal/activator_metadata.h"
#include "skerry/http/server.h"

namespace skerry::platform {
namespace {

Task<std::vector<std::string>> waiting_problem_ids(WaitingRoutes& routes) {
  std::vector<std::string> ids;
  const Problems found = co_await routes.problems();
  for (const dashboard::Problem& problem : found) ids.push_back(problem.id);
  co_return ids;
}

TEST(WaitingProblems, last_while_the_service_sleeps_and_end_with_it) {
  Runtime runtime({.workers = 1});
  const Result<> ended = runtime.run([]() -> Task<> {
    events::internal::EventGaps report{.gaps = {{"pay", "orders", 0, 1, 4}}, .outbox_oldest_seconds = 59};
    http::Server admin([&report](http::Request) -> Task<http::Response> { co_return http::json(to_json(report)); });
    discovery::Instance instance;
    instance.service = instance.id = "pay";
    instance.address = instance.admin_address =
        (co_await admin.listen(*net::Address::from_ip("127.0.0.1", 0))).to_string();
    WaitingRoutes routes([&instance]() -> Task<std::vector<dashboard::RegistryEntry>> {
      std::vector<dashboard::RegistryEntry> entries{{discovery::instance_key(instance), to_json(instance)}};
      co_return entries;
    });
    std::vector<std::string> expected{"events/missing/pay/pay/orders"};
    std::vector<std::string> found = co_await waiting_problem_ids(routes);
    EXPECT_EQ(found, expected);

    report.outbox_oldest_seconds = 60;
    expected.emplace_back("events/outbox/pay");
    found = co_await waiting_problem_ids(routes);
    EXPECT_EQ(found, expected);

    instance.admin_address.clear();
    instance.metadata[discovery::kActivatorMetadata] = "yes";
    found = co_await waiting_problem_ids(routes);
    EXPECT_EQ(found, expected);

    instance.service = "other";
    found = co_await waiting_problem_ids(routes);
    EXPECT_TRUE(found.empty());
    co_await admin.stop(std::chrono::seconds(1));
  });
  EXPECT_TRUE(ended) << ended.error().to_string();
}

}  // namespace
}  // namespace skerry::platform
