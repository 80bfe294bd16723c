// SPDX-License-Identifier: Apache-2.0
//
// Load over HTTP/1.1: one request at a time on each connection, until as many were made, over bare sockets. A request
// costs it less than it costs wrk, which is used up before a quick server is.
//
//   bench_http1_load PORT CONNECTIONS REQUESTS BODY_FILE PATH
//
// POSTs the file, which is JSON, or with "-" in its place asks by GET. Only the first response of a connection is read
// in full: the others have to begin as it does and to be as long. Writes "RATE req/s, 0 failed".
#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "bench/support/load_connection.h"

#include "skerry/http/http1_parser.h"

namespace skerry::bench {
namespace {

constexpr std::string_view kGoodStatus = "HTTP/1.1 200 ";

struct Plan {
  std::string request;
  long left = 0;
  long unfinished = 0;
};

class Connection final : public LoadConnection {
 public:
  Connection(std::uint16_t port, Plan& plan) : LoadConnection(port), plan_(plan) {}

  void ask() {
    if (plan_.left == 0) return;
    --plan_.left;
    send(plan_.request);
  }

  void read() override {
    const std::string_view bytes = receive();
    if (received_ == 0 && !bytes.starts_with(kGoodStatus)) {
      throw std::runtime_error(fmt::format("unexpected response \"{}\"", bytes.substr(0, bytes.find('\r'))));
    }
    if (response_bytes_ == 0) measure_first(bytes);
    received_ += bytes.size();
    if (response_bytes_ == 0 || received_ < response_bytes_) return;
    if (received_ > response_bytes_) throw std::runtime_error("one response is longer than the others");
    received_ = 0;
    --plan_.unfinished;
    ask();
  }

 private:
  void measure_first(std::string_view bytes) {
    const Result<http::Http1Step> step = parser_.next(first_.append(bytes));
    if (!step || (step->event == http::Http1Event::kHead && !parser_.content_length())) {
      throw std::runtime_error("the response has no Content-Length");
    }
    first_.erase(0, step->consumed);
    head_bytes_ += step->consumed;
    if (step->event == http::Http1Event::kHead) response_bytes_ = head_bytes_ + *parser_.content_length();
  }

  Plan& plan_;
  http::ResponseParser parser_;
  std::string first_;
  std::size_t head_bytes_ = 0;
  std::size_t response_bytes_ = 0;
  std::size_t received_ = 0;
};

std::string request_for(std::string_view path, const std::string& body_file) {
  if (body_file == "-") return fmt::format("GET {} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", path);
  const std::string body = read_file(body_file);
  return fmt::format(
      "POST {} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n{}", path,
      body.size(), body);
}

void run(std::uint16_t port, int connections, Plan plan) {
  const long requests = plan.unfinished = plan.left;
  std::vector<std::unique_ptr<Connection>> all;
  Poller poller;
  for (int i = 0; i < connections; ++i) poller.add(*all.emplace_back(std::make_unique<Connection>(port, plan)));
  const auto start = std::chrono::steady_clock::now();
  for (const std::unique_ptr<Connection>& connection : all) connection->ask();
  while (plan.unfinished > 0) poller.poll(std::chrono::nanoseconds(-1));
  const std::chrono::duration<double> seconds = std::chrono::steady_clock::now() - start;
  fmt::print("{:.0f} req/s, 0 failed\n", static_cast<double>(requests) / seconds.count());
}

}  // namespace
}  // namespace skerry::bench

int main(int argc, char** argv) {
  using namespace skerry::bench;
  try {
    if (argc != 6) {
      throw std::runtime_error("usage: bench_http1_load PORT CONNECTIONS REQUESTS BODY_FILE PATH");
    }
    run(static_cast<std::uint16_t>(std::stoi(argv[1])), std::stoi(argv[2]),
        {.request = request_for(argv[5], argv[4]), .left = std::stol(argv[3])});
    return 0;
  } catch (const std::exception& error) {
    fmt::print(stderr, "bench_http1_load: {}\n", error.what());
    return 1;
  }
}
