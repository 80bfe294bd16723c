// SPDX-License-Identifier: Apache-2.0
//
// `skerry gateway` beside nginx, HAProxy, Traefik and Caddy as a reverse proxy: HTTP/1.1 with keep-alive on both sides,
// and each proxy adds X-Forwarded-For, -Host and -Proto and, except Traefik, a request id. The proxy has one CPU; wrk,
// the upstream and the trace collector share the other.
//
//   bench_gateway [SECONDS_EACH [REPETITIONS]]
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <list>
#include <sstream>
#include <stdexcept>

#include "bench/support/http_load.h"
#include "bench/support/nginx.h"

#include "skerry/auth/jwt.h"

namespace skerry::bench {
namespace {

constexpr int kConnections = 64;
constexpr int kTokens = 1'000;
constexpr int kMaxLoadsPerReload = 15;
constexpr std::string_view kIssuer = "bench";

std::string on_loopback(std::uint16_t port) { return fmt::format("127.0.0.1:{}", port); }

class Proxies {
 public:
  Proxies() { std::filesystem::create_directories(folder_); }

  std::string write(std::string_view text, std::string_view ending = "") {
    const std::string path = fmt::format("{}/{}{}", folder_, ++files_, ending);
    std::ofstream(path) << text;
    return path;
  }

  /// wrk options that cycle through `count` requests. `arguments` is Lua for the path and headers of request `i`.
  std::vector<std::string> script(int count, std::string_view arguments, std::string_view preamble = "") {
    return {"-s", write(fmt::format(R"({2}
local requests, at = {{}}, 0
function init() for i = 0, {0} - 1 do requests[i] = wrk.format("GET", {1}) end end
function request() at = (at + 7919) % {0}; return requests[at] end)",
                                    count, arguments, preamble))};
  }

  Contender nginx() {
    const std::uint16_t port = free_port();
    nginx_ = start_nginx(folder_, port,
                         fmt::format(R"(
upstream service {{ server {}; keepalive 128; keepalive_requests 1000000000; }}
server {{ listen {}; location / {{
  proxy_pass http://service; proxy_http_version 1.1; proxy_set_header Connection "";
  proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Host $host;
  proxy_set_header X-Forwarded-Proto $scheme; proxy_set_header X-Request-Id $request_id;
}} }})",
                                     on_loopback(upstream_.port()), on_loopback(port)));
    return contender("nginx", *nginx_);
  }

  Contender haproxy() {
    const std::uint16_t port = free_port();
    const std::string settings = write(fmt::format(R"(global
  nbthread 1
  maxconn 400
listen proxy
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 30s
  http-reuse always
  option forwardfor
  http-request set-header X-Forwarded-Host %[req.hdr(host)]
  http-request set-header X-Forwarded-Proto http
  http-request set-header X-Request-Id %[uuid]
  server service {}
  bind {}
)",
                                                   on_loopback(upstream_.port()), on_loopback(port)));
    return contender("HAProxy", start({"haproxy", "-db", "-f", settings}, kServerProcessor, port));
  }

  Contender traefik() {
    const std::uint16_t port = free_port();
    const std::string routes = write(fmt::format(R"(http:
  routers: {{all: {{rule: 'PathPrefix(`/`)', service: service}}}}
  services: {{service: {{loadBalancer: {{servers: [{{url: 'http://{}'}}]}}}}}}
)",
                                                 on_loopback(upstream_.port())),
                                     ".yaml");
    const Server& server =
        start({SKERRY_PEERS "/traefik/bin/traefik", "--global.checknewversion=false",
               "--entrypoints.web.address=" + on_loopback(port), "--providers.file.filename=" + routes},
              kServerProcessor, port);
    Contender traefik = contender("Traefik", server);
    // It listens before it has read its routes.
    run({"curl", "-fs", "--retry", "10", "--retry-all-errors", traefik.url}, kLoadProcessor);
    return traefik;
  }

  Contender caddy() {
    const std::uint16_t port = free_port();
    const std::string settings = write(fmt::format(R"({{
  admin off
  persist_config off
  storage file_system {}/caddy
  log {{
    level error
  }}
}}
http://:{} {{
  bind 127.0.0.1
  reverse_proxy {} {{
    header_up X-Request-Id {{http.request.uuid}}
    transport http {{
      keepalive_idle_conns_per_host 128
    }}
  }}
}}
)",
                                                   folder_, port, on_loopback(upstream_.port())));
    return contender("Caddy",
                     start({SKERRY_PEERS "/caddy/bin/caddy", "run", "--adapter", "caddyfile", "--config", settings},
                           kServerProcessor, port));
  }

  /// Starts a gateway with the routes /r0, /r1 and so on, and further `settings` of its section.
  Contender gateway(std::string name, int routes, std::string_view settings = "", std::string otlp = "none") {
    std::string yaml = fmt::format("gateway: {{{} routes: [", settings);
    for (int i = 0; i < routes; ++i) {
      yaml += fmt::format("\n  {{path_prefix: /r{}, url: 'http://{}'}},", i, on_loopback(upstream_.port()));
    }
    const std::uint16_t port = free_port();
    project_file_ = write(yaml + "\n]}\n");
    return contender(std::move(name), start({skerry_, "gateway", project_file_, "--listen", on_loopback(port), "--etcd",
                                             "none", "--otlp", std::move(otlp)},
                                            kServerProcessor, port));
  }

  /// Of the latest gateway.
  const std::string& project_file() const { return project_file_; }

  /// Returns the collector's URL.
  std::string collector() {
    const std::uint16_t port = free_port();
    std::filesystem::remove_all(folder_ + "/traces");
    start({skerry_, "collector", "--data", folder_ + "/traces", "--listen", on_loopback(port), "--listen-http",
           on_loopback(0), "--listen-query", on_loopback(0)},
          kLoadProcessor, port);
    return "http://" + on_loopback(port);
  }

 private:
  const Server& start(std::vector<std::string> command, int processor, std::uint16_t port) {
    return servers_.emplace_front(std::move(command), processor, port);
  }
  Contender contender(std::string name, const Server& server) {
    return {std::move(name), &server, "http://" + on_loopback(server.port()) + "/r0/a", script(1, "'/r0/a'")};
  }

  const std::string folder_ = std::filesystem::absolute("build/bench/gateway").string();
  const std::string skerry_ = program_folder() + "/skerry";
  const Server upstream_{{program_folder() + "/http_bench_bare"}, kLoadProcessor};
  std::unique_ptr<Server> nginx_;
  std::list<Server> servers_;
  int files_ = 0;
  std::string project_file_;
};

std::string rate_limit_by(std::string_view key) {
  return fmt::format("rate_limit: {{requests: 1000000, per: 1d, by: '{}'}}", key);
}

Contender secured_gateway(Proxies& proxies) {
  const auth::Key key = auth::Key::generate("RS256").value();
  std::string tokens;
  for (int i = 0; i < kTokens; ++i) {
    const auth::Identity user{.subject = fmt::format("user-{}", i)};
    tokens += fmt::format("'{}',", auth::sign_jwt(key, user, {.issuer = std::string(kIssuer)}).value());
  }
  const std::string settings =
      fmt::format("auth: {{main: {{jwt: {{issuer: {}, public_keys: ['file:{}']}}}}}}, defaults: {{auth: main, {}}},",
                  kIssuer, proxies.write(auth::Key::to_jwks({key})), rate_limit_by("subject"));
  Contender gateway = proxies.gateway("JWT, rate limit, tracing", 1, settings, proxies.collector());
  gateway.wrk_options = proxies.script(kTokens, "'/r0/a', {Authorization = 'Bearer ' .. tokens[i + 1]}",
                                       "local tokens = {" + tokens + "}");
  return gateway;
}

Contender gateway_with_routes(Proxies& proxies, int routes) {
  Contender gateway = proxies.gateway(fmt::format("{} routes", routes), routes);
  gateway.wrk_options = proxies.script(routes, "'/r' .. i .. '/a'");
  return gateway;
}

Contender gateway_with_clients(Proxies& proxies, int clients) {
  Contender gateway = proxies.gateway(fmt::format("{} limited clients", clients), 1,
                                      "defaults: {" + rate_limit_by("header:x-client") + "},");
  gateway.wrk_options = proxies.script(clients, "'/r0/a', {['X-Client'] = 'client-' .. i}");
  return gateway;
}

/// The slowest request of one client while the gateway applies a new route, in milliseconds, for each repetition.
std::vector<double> delays_of_reloads(Proxies& proxies, int routes, int repetitions) {
  const Contender gateway = proxies.gateway("reloading", routes - 1);
  std::ostringstream text;
  text << std::ifstream(proxies.project_file()).rdbuf();
  const std::string start = text.str().substr(0, text.str().rfind("]}"));
  const std::string script = proxies.write("function done(_, latency) print('slowest ' .. latency.max) end");
  std::vector<double> delays;
  for (int i = 0; i < repetitions; ++i) {
    // The gateway notices the change no sooner than 250 ms from now.
    std::ofstream(proxies.project_file()) << start << fmt::format("{{path: /new{}, respond: true}}]}}\n", i);
    const std::string added = fmt::format("http://{}/new{}", on_loopback(gateway.server->port()), i);
    double slowest = 0;
    int loads = 0;
    do {
      if (++loads > kMaxLoadsPerReload) throw std::runtime_error("the gateway has not applied the route " + added);
      const std::string output = run({"wrk", "-t1", "-c1", "-d4s", "-s", script, gateway.url}, kLoadProcessor);
      slowest = std::max(slowest, number_behind(output, "slowest ") / 1000);
    } while (!run({"curl", "-sS", "-o", "/dev/null", "-w", "%{http_code}", added}, kLoadProcessor).starts_with('2'));
    delays.push_back(slowest);
  }
  return delays;
}

std::vector<Measurement> measure_all(int seconds, int repetitions) {
  Proxies proxies;
  std::vector<Measurement> all;
  const auto compare = [&](auto comparison, std::vector<Contender> ours, std::vector<Contender> peers) {
    const Contest contest{{.name = "proxy", .connections = kConnections}, std::move(ours), std::move(peers)};
    for (Measurement& measurement : comparison(contest, seconds, repetitions)) all.push_back(std::move(measurement));
  };
  const Contender plain = proxies.gateway("plain", 1);
  const std::vector<Contender> peers{proxies.nginx(), proxies.haproxy(), proxies.traefik(), proxies.caddy()};
  compare(compare_rates, {plain, secured_gateway(proxies)}, peers);
  for (const Contender& peer : peers) compare(compare_latencies, {plain}, {peer});
  compare(compare_rates, {gateway_with_routes(proxies, 10'000)}, {gateway_with_routes(proxies, 10)});
  compare(compare_rates, {gateway_with_clients(proxies, 100'000)}, {gateway_with_clients(proxies, 100)});
  all.push_back({"slowest request during a reload of 10000 routes", "ms",
                 delays_of_reloads(proxies, 10'000, repetitions), delays_of_reloads(proxies, 10, repetitions),
                 "10 routes", true});
  return all;
}

}  // namespace
}  // namespace skerry::bench

int main(int argc, char** argv) {
  return skerry::bench::run_benchmark("gateway", argc, argv, &skerry::bench::measure_all);
}
