// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/service_map.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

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

Task<KnownServices> read_known_services(QueryProxy* query) {
  const std::vector<MetricSeries> found = co_await query_now(
      query, R"(group by (service) (up) or group by (service, span_name) (last_over_time()"
             R"(traces_spanmetrics_calls_total{span_kind="SPAN_KIND_SERVER", span_name=~"[^ /]+/.+"}[1h])))");
  KnownServices known;
  for (const MetricSeries& series : found) {
    const std::string service = series.label("service");
    const std::string method = series.label("span_name");
    known[method.empty() ? service : method.substr(0, method.find('/'))] = service;
  }
  co_return known;
}

}  // namespace

ServiceMap map_of(const std::vector<MetricSeries>& calls, const std::vector<MetricSeries>& failures,
                  KnownServices known) {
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

Task<ServiceMap> read_service_map(QueryProxy* query, std::chrono::seconds window) {
  constexpr std::string_view kByEdge = "sum by (client, server, connection_type, virtual_node)";
  const auto rates = [&](std::string_view metric) {
    return query_now(query, fmt::format("{} (rate({}[{}s])) > 0", kByEdge, metric, window.count()));
  };
  std::vector<MetricSeries> calls = co_await rates("traces_service_graph_request_total");
  std::vector<MetricSeries> failures = co_await rates("traces_service_graph_request_failed_total");
  const SeriesStarts starts =
      co_await query_starts(query, fmt::format("{} (traces_service_graph_request_total)", kByEdge), window);
  for (std::vector<MetricSeries>* list : {&calls, &failures}) {
    for (MetricSeries& edge : *list) {
      auto& [time, rate] = *edge.values.rbegin();
      if (const auto start = starts.find(edge.labels); start != starts.end()) {
        rate = rate_while_measured(rate, window, time - start->second);
      }
    }
  }
  KnownServices known = co_await read_known_services(query);
  co_return map_of(calls, failures, std::move(known));
}

}  // namespace skerry::platform::dashboard
