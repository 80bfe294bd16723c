// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/service_map.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "platform/dashboard/api_group.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::dashboard {
namespace {

MapNode service_node(const std::string& name) { return {"service/" + name, name}; }

// The graph calls the origin of requests without a caller "user", which is also a common name for a service.
bool is_from_outside(const MetricSeries& edge) {
  return edge.label("client") == "user" && edge.label("connection_type") == "virtual_node" &&
         edge.label("virtual_node") != "server";
}

MapNode caller_of(const MetricSeries& edge) {
  return is_from_outside(edge) ? MapNode{"clients", "Clients", NodeKind::kClients} : service_node(edge.label("client"));
}

MapNode callee_of(const MetricSeries& edge, const KnownServices& known) {
  const std::string name = edge.label("server");
  const std::string type = edge.label("connection_type");
  if (type == "database") return {"database/" + name, name, NodeKind::kDatabase};
  if (type != "virtual_node" || is_from_outside(edge)) return service_node(name);
  if (const auto found = known.find(name); found != known.end()) return service_node(found->second);
  return {"external/" + name, name, NodeKind::kExternal};
}

// The library's calls to the registry, and the questions that tools ask of any gRPC server.
bool is_housekeeping(const MetricSeries& edge) {
  const std::string server = edge.label("server");
  return edge.label("connection_type") == "virtual_node" &&
         (server.starts_with("etcdserverpb.") || server.starts_with("grpc.health.") ||
          server.starts_with("grpc.reflection."));
}

void mark_cycles(std::vector<MapEdge>& edges) {
  std::map<std::string_view, std::vector<std::string_view>> callees;
  for (const MapEdge& edge : edges) {
    if (!edge.events) callees[edge.from].push_back(edge.to);
  }
  std::map<std::string_view, std::set<std::string_view>> reachable;
  for (MapEdge& edge : edges) {
    if (edge.events) continue;
    std::set<std::string_view>& reached = reachable[edge.to];
    std::vector<std::string_view> open;
    if (reached.insert(edge.to).second) open.push_back(edge.to);
    while (!open.empty()) {
      const std::string_view node = open.back();
      open.pop_back();
      for (const std::string_view callee : callees[node]) {
        if (reached.insert(callee).second) open.push_back(callee);
      }
    }
    edge.cycle = reached.contains(edge.from);
  }
}

// A name that several namespaces use becomes "namespace/name".
std::vector<MetricSeries> with_distinct_names(std::vector<MetricSeries> edges, const std::vector<MetricSeries>& all) {
  std::map<std::string, std::set<std::string>> spaces;
  for (const MetricSeries& edge : all) {
    for (const std::string side : {"client", "server"}) {
      if (const std::string space = edge.label(side + "_service_namespace"); !space.empty())
        spaces[edge.label(side)].insert(space);
    }
  }
  for (MetricSeries& edge : edges) {
    for (const std::string side : {"client", "server"}) {
      const std::string space = edge.label(side + "_service_namespace");
      if (!space.empty() && spaces[edge.label(side)].size() > 1) edge.labels[side] = space + "/" + edge.label(side);
    }
  }
  return edges;
}

Task<KnownServices> read_known_services(QueryProxy* query, std::chrono::sys_seconds time) {
  const std::vector<MetricSeries> found = co_await query_at(
      query,
      R"(group by (service) (up) or group by (service, span_name) (last_over_time()"
      R"(traces_spanmetrics_calls_total{span_kind="SPAN_KIND_SERVER", span_name=~"/?[^ /]+/.+"}[1h])))",
      time);
  KnownServices known;
  for (const MetricSeries& series : found) {
    const std::string service = series.label("service");
    const std::string method(trim(series.label("span_name"), "/"));
    known[method.empty() ? service : method.substr(0, method.find('/'))] = service;
  }
  co_return known;
}

// A database or an external peer has no spans, so its time is what its callers saw.
Task<> add_latency(QueryProxy* query, Period period, double quantile, std::optional<double> MapNode::* field,
                   ServiceMap* map) {
  for (const bool is_service : {true, false}) {
    const std::string expression = quantile_expression(
        quantile,
        is_service ? "traces_service_graph_request_server_seconds" : "traces_service_graph_request_client_seconds",
        is_service ? R"(connection_type!="database")" : R"(connection_type=~"database|virtual_node")",
        "server, server_service_namespace", period.length());
    const std::vector<MetricSeries> found = co_await query_at(query, expression, period.to);
    std::map<std::string, double> seconds;
    for (const MetricSeries& series : found) {
      seconds[series.label("server")] = std::max(seconds[series.label("server")], series.last());
      seconds[series.label("server_service_namespace") + "/" + series.label("server")] = series.last();
    }
    for (MapNode& node : map->nodes) {
      const auto own = seconds.find(node.name);
      if (own != seconds.end() && is_service == (node.kind == NodeKind::kService)) node.*field = own->second;
    }
  }
}

}  // namespace

ServiceMap map_of(const std::vector<MetricSeries>& all_calls, const std::vector<MetricSeries>& all_failures,
                  KnownServices known) {
  const std::vector<MetricSeries> calls = with_distinct_names(all_calls, all_calls);
  const std::vector<MetricSeries> failures = with_distinct_names(all_failures, all_calls);
  const auto add_known = [&known](const std::string& name) { known[name] = name; };
  for (const MetricSeries& edge : calls) {
    if (!is_from_outside(edge)) add_known(edge.label("client"));
    const std::string type = edge.label("connection_type");
    if (type.empty() || type == "messaging_system" || is_from_outside(edge)) add_known(edge.label("server"));
  }
  std::map<std::map<std::string, std::string>, double> failed;
  for (const MetricSeries& edge : failures) failed[edge.labels] = edge.last();

  std::map<std::string, MapNode> nodes;
  std::map<std::tuple<std::string, std::string, bool>, MapEdge> edges;
  for (const MetricSeries& series : calls) {
    if (series.last() <= 0 || is_housekeeping(series)) continue;
    const MapNode from = caller_of(series);
    const MapNode to = callee_of(series, known);
    const bool events = series.label("connection_type") == "messaging_system";
    const double error_rate = std::min(failed[series.labels], series.last());
    nodes.emplace(from.id, from);
    MapNode& callee = nodes.emplace(to.id, to).first->second;
    callee.rate += series.last();
    callee.error_rate += error_rate;
    MapEdge& edge = edges.emplace(std::tuple(from.id, to.id, events), MapEdge{from.id, to.id, events}).first->second;
    edge.rate += series.last();
    edge.error_rate += error_rate;
  }
  ServiceMap map;
  for (auto& entry : nodes) map.nodes.push_back(std::move(entry.second));
  for (auto& entry : edges) map.edges.push_back(std::move(entry.second));
  mark_cycles(map.edges);
  return map;
}

Task<ServiceMap> read_service_map(QueryProxy* query, Period period) {
  const std::chrono::seconds window = period.length();
  constexpr std::string_view kByEdge =
      "sum by (client, server, connection_type, virtual_node, client_service_namespace, server_service_namespace)";
  const auto rates = [&](std::string_view metric) {
    return query_at(query, fmt::format("{} (rate({}[{}s])) > 0", kByEdge, metric, window.count()), period.to);
  };
  std::vector<MetricSeries> calls = co_await rates("traces_service_graph_request_total");
  std::vector<MetricSeries> failures = co_await rates("traces_service_graph_request_failed_total");
  // The same time for all edges, so that what enters a node and what leaves it agree.
  const SeriesStarts starts =
      co_await query_starts(query, R"(count(traces_service_graph_request_total{server!~"etcdserverpb[.].*"}))", period);
  const std::chrono::seconds age = starts.empty() ? window : period.to - starts.begin()->second;
  for (std::vector<MetricSeries>* list : {&calls, &failures}) {
    for (MetricSeries& edge : *list) edge.values.rbegin()->second = rate_while_measured(edge.last(), window, age);
  }
  KnownServices known = co_await read_known_services(query, period.to);
  ServiceMap map = map_of(calls, failures, std::move(known));
  map.from = format_time(period.from);
  map.to = format_time(period.to);
  co_return map;
}

Task<> add_latencies(QueryProxy* query, Period period, ServiceMap* map) {
  co_await add_latency(query, period, 0.5, &MapNode::p50_seconds, map);
  co_await add_latency(query, period, 0.99, &MapNode::p99_seconds, map);
}

}  // namespace skerry::platform::dashboard
