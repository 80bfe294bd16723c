// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/operation_groups.h"

#include <algorithm>

#include "platform/operations/config/config_routes.h"
#include "platform/operations/dead_letters/dead_letter_routes.h"
#include "platform/operations/events/event_routes.h"
#include "platform/operations/gateway/gateway_routes.h"
#include "platform/operations/jobs/job_routes.h"
#include "platform/operations/queues/queue_routes.h"
#include "platform/operations/sagas/saga_routes.h"
#include "platform/operations/waiting/waiting_routes.h"
#include "platform/project/project_file.h"
#include "skerry/http/json_client.h"

namespace skerry::platform {
namespace {

struct LabelValues {
  std::vector<std::string> data;
};
BOOST_DESCRIBE_STRUCT(LabelValues, (), (data))

// Every process that pushes to a queue or works on it has metrics with the queue's name.
Task<std::vector<std::string>> queues_in_metrics(std::string collector, std::string token) {
  http::ClientOptions options{.total_timeout = kOperatorBrokerTimeout};
  if (!token.empty()) co_await options.headers.set("authorization", "Bearer " + token);
  http::Client client(std::move(options));
  const std::string url =
      http::add_query(collector + "/api/v1/label/queue/values", {{"match[]", R"({__name__=~"skerry_queue_.+"})"}});
  Result<LabelValues> names = co_await http::get_json<LabelValues>(client, url).result();
  if (!names) co_return std::move(names).error().annotate("cannot read the names of the queues from the collector");
  std::ranges::sort(names->data);
  co_return std::move(names->data);
}

Task<std::shared_ptr<WorkQueues>> opened(Result<std::shared_ptr<WorkQueues>> queues) {
  co_return co_await std::move(queues);
}

}  // namespace

std::set<std::string> groups_scaled_to_zero(const ProjectFile& project) {
  std::set<std::string> groups;
  for (const ServiceEntry& service : project.services) {
    if (!service.scale || service.scale->min > 0) continue;
    groups.insert(service.scale->lag ? service.scale->lag->group : service.stored_name());
  }
  return groups;
}

void add_operation_groups(dashboard::DashboardOptions& options, const std::set<std::string>& scaled_to_zero,
                          const std::string& admin_token, const std::string& service_token,
                          const std::function<bool()>& has_topics) {
  const skerry::kafka::ConnectionOptions connection{options.kafka, "skerry-dashboard", options.kafka_properties};
  const auto broker = std::make_shared<BrokerAccess>(
      [connection, registry = options.read_registry] { return BrokerSession::open(connection, registry); });
  if (!options.kafka.empty()) {
    options.groups.push_back(std::make_shared<EventRoutes>(broker, scaled_to_zero, has_topics));
    options.groups.push_back(std::make_shared<DeadLetterRoutes>(broker));
  }
  if (!options.amqp.empty()) {
    const auto names = [collector = options.trace_query, token = options.query_token] {
      return queues_in_metrics(collector, token);
    };
    const auto open = [url = options.amqp, names] { return opened(rabbitmq_work_queues(url, names)); };
    options.groups.push_back(std::make_shared<QueueRoutes>(open, scaled_to_zero));
  } else if (!options.kafka.empty()) {
    const auto open = [broker, connection] { return opened(kafka_work_queues(broker, connection)); };
    options.groups.push_back(std::make_shared<QueueRoutes>(open, scaled_to_zero, has_topics));
  }
  options.groups.push_back(std::make_shared<SagaRoutes>(options.read_registry, service_token));
  options.groups.push_back(std::make_shared<JobRoutes>(options.read_registry, service_token));
  options.groups.push_back(std::make_shared<WaitingRoutes>(options.read_registry, service_token));
  if (options.etcd) options.groups.push_back(std::make_shared<ConfigRoutes>(options.etcd));
  if (!options.gateway_admin.empty())
    options.groups.push_back(std::make_shared<GatewayRoutes>(options.gateway_admin, admin_token));
}

}  // namespace skerry::platform
