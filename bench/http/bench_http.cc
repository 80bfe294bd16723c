// SPDX-License-Identifier: Apache-2.0
//
// What services answer most, on one processor, loaded from another: a short text and 1 KB of JSON that is read into a
// struct and written again, against nginx and Go's net/http; a file of 1 MB, against nginx with sendfile; the same
// request among 10,000 routes, against ourselves with 10; latencies while requests begin at a steady rate; and the
// memory that connections take which wait for a request. Telemetry of our server is at its defaults; further figures
// are with tracing off.
//
//   bench_http [SECONDS_EACH [REPETITIONS]]
#include <fmt/format.h>

#include <filesystem>
#include <fstream>

#include "bench/http/idle_connections.h"
#include "bench/support/http_load.h"
#include "bench/support/nginx.h"
#include "bench/support/report.h"

namespace {

using skerry::bench::Contender;
using skerry::bench::Contest;
using skerry::bench::kServerProcessor;
using skerry::bench::Measurement;
using skerry::bench::Server;

constexpr std::size_t kFileBytes = 1 << 20;

/// The files of the run: what is served, and what the load sends.
struct Folder {
  std::string path = std::filesystem::absolute("build/bench/http").string();
  std::string order = path + "/order.json";

  Folder() {
    std::filesystem::create_directories(path);
    std::ofstream(path + "/static_1mb.bin") << std::string(kFileBytes, 'x');
    std::string items;
    for (int i = 0; i < 16; ++i) {
      items += fmt::format(R"({}{{"sku":"product-{:04}","quantity":{},"price_cents":{}}})", i == 0 ? "" : ",", i * 37,
                           i + 1, i * 1999);
    }
    std::ofstream(order) << fmt::format(
        R"({{"order_id":"order-17","user_id":"user-4711","note":"ring twice","items":[{}]}})", items);
  }
};

/// nginx 1.22 speaks one version of HTTP without TLS on a port, so it has two.
struct Nginx {
  std::uint16_t http1_port = skerry::bench::free_port();
  std::uint16_t http2_port = skerry::bench::free_port();
  std::unique_ptr<Server> server;

  explicit Nginx(const std::string& folder)
      : server(skerry::bench::start_nginx(folder, http1_port,
                                          fmt::format(R"(server {{
    listen 127.0.0.1:{}; listen 127.0.0.1:{} http2;
    location = /ok {{ return 200 "OK"; }}
    location /files/ {{ alias {}/; }}
  }})",
                                                      http1_port, http2_port, folder))) {}
};

std::vector<Measurement> measure_all(int seconds, int repetitions) {
  const Folder folder;
  const std::string programs = skerry::bench::program_folder();
  const auto with_routes = [&](const char* count) {
    return std::vector<std::string>{programs + "/http_bench_server", folder.path, count};
  };
  const std::vector<std::string> ours = with_routes("10");
  const std::vector<std::string> go{programs + "/http_bench_peer"};
  const Nginx nginx(folder.path);
  const Server traced_server(ours, kServerProcessor);
  const Server untraced_server({ours[0], ours[1], ours[2], "--no-tracing"}, kServerProcessor);
  const Server server_of_many(with_routes("10000"), kServerProcessor);
  const Server go_server(go, kServerProcessor);
  const Server bare_server({programs + "/http_bench_bare"}, kServerProcessor);
  const auto at = [](const char* name, const Server& server, std::uint16_t port, const char* path) {
    return Contender{name, &server, fmt::format("http://127.0.0.1:{}{}", port, path)};
  };
  const auto traced = [&](const char* path) { return at("", traced_server, traced_server.port(), path); };
  const auto untraced = [&](const char* path) {
    return at("tracing off", untraced_server, untraced_server.port(), path);
  };
  const Contender nginx1 = at("nginx return 200", *nginx.server, nginx.http1_port, "/ok");
  const Contender nginx2 = at("nginx return 200", *nginx.server, nginx.http2_port, "/ok");
  const Contender nginx_file = at("nginx sendfile", *nginx.server, nginx.http1_port, "/files/static_1mb.bin");

  const std::vector<Contest> rates{
      {{.name = "OK, HTTP/1.1", .connections = 64},
       {traced("/ok"), untraced("/ok")},
       {nginx1, at("Go net/http", go_server, go_server.port(), "/ok"),
        at("a program that parses nothing", bare_server, bare_server.port(), "/ok")}},
      {{.name = "OK, HTTP/2 8x1", .connections = 8, .streams = 1}, {traced("/ok"), untraced("/ok")}, {nginx2}},
      {{.name = "OK, HTTP/2 8x32", .connections = 8, .streams = 32}, {traced("/ok"), untraced("/ok")}, {nginx2}},
      {{.name = "JSON echo of 1 KB", .connections = 64, .json_file = folder.order},
       {traced("/echo")},
       {at("Go net/http", go_server, go_server.port(), "/echo")}},
      {{.name = "JSON echo of 1 KB with five rules", .connections = 64, .json_file = folder.order},
       {traced("/checked")},
       {at("without rules", traced_server, traced_server.port(), "/echo")}},
      {{.name = "file of 1 MB", .connections = 8}, {traced("/files/static_1mb.bin")}, {nginx_file}},
      {{.name = "one of 10,000 routes", .connections = 64},
       {at("", server_of_many, server_of_many.port(), "/api/group7/resource7/17")},
       {at("one of 10", traced_server, traced_server.port(), "/api/group7/resource7/17")}},
  };
  const std::vector<Contest> latencies{
      {{.name = "OK, HTTP/1.1", .connections = 256}, {traced("/ok")}, {nginx1}},
      {{.name = "OK, HTTP/2 8x32", .connections = 8, .streams = 32}, {traced("/ok")}, {nginx2}},
  };
  std::vector<Measurement> all;
  const auto add = [&](const std::vector<Measurement>& more) { all.insert(all.end(), more.begin(), more.end()); };
  for (const Contest& contest : rates) add(skerry::bench::compare_rates(contest, seconds, repetitions));
  for (const Contest& contest : latencies) add(skerry::bench::compare_latencies(contest, seconds, repetitions));
  add(skerry::bench::compare_idle_connections(ours, go));
  return all;
}

}  // namespace

int main(int argc, char** argv) { return skerry::bench::run_benchmark("http", argc, argv, &measure_all); }
