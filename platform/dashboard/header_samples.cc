// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers. A test compiles this file.
#include <chrono>
#include <memory>

#include "platform/dashboard/api_group.h"
#include "platform/dashboard/dashboard.h"
#include "platform/dashboard/dashboard_options.h"
#include "platform/dashboard/etcd_registry.h"
#include "platform/dashboard/find_page.h"
#include "skerry/async/sync.h"
#include "skerry/etcd/client.h"
#include "skerry/etcd/connect.h"

namespace skerry::platform::dashboard {

using namespace std::chrono_literals;

Task<> dashboard_sample(std::shared_ptr<etcd::Client> etcd, Event& shutdown) {
  std::unique_ptr<Dashboard> dashboard = co_await Dashboard::make({.page_directory = find_page("/usr/bin/skerry"),
                                                                   .read_registry = read_etcd(etcd),
                                                                   .trace_query = "http://127.0.0.1:16686"});
  net::Address address = co_await dashboard->listen(co_await net::Address::from_ip("127.0.0.1", 8000));
  co_await shutdown.wait();
  co_await dashboard->stop(5s);
}

Task<> etcd_registry_sample(DashboardOptions& options) {
  std::shared_ptr<etcd::Client> client = co_await etcd::connect({.endpoints = {"http://127.0.0.1:2379"}});
  options.read_registry = read_etcd(client);
}

class Mailboxes : public ApiGroup {
 public:
  void add_routes(http::Routes& routes) override {
    routes.post("/api/mailboxes/{name}/empty", [](http::Request request) -> Task<http::Response> {
      co_return describe_change(http::json("{}"), "emptied the mailbox " + request.param("name"));
    });
  }
  Task<std::vector<Problem>> problems() override {
    co_return std::vector<Problem>{{.id = "mailbox/full/sales", .title = "The mailbox sales is full"}};
  }
};

void dashboard_options_sample(std::shared_ptr<etcd::Client> etcd) {
  DashboardOptions options{.read_registry = read_etcd(etcd), .trace_query = "http://127.0.0.1:16686"};
  options.kafka = "127.0.0.1:9092";
}

}  // namespace skerry::platform::dashboard
