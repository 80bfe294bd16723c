// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/access_log.h"

#include <algorithm>
#include <chrono>
#include <exception>
#include <memory>

#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/internal/counted_body.h"
#include "skerry/http/internal/guard_collector.h"
#include "skerry/telemetry/log.h"

namespace skerry::http {
namespace {

/// The conventional status for a request that was cancelled before its response.
constexpr int kClientGone = 499;

bool is_request_id(std::string_view id) {
  return !id.empty() && id.size() <= kMaxRequestIdBytes && std::ranges::all_of(id, [](char character) {
    return internal::has_class(character, internal::kUnreservedCharacter) && character != '~';
  });
}

Task<Response> with_id(Request request, Next next) {
  std::string id(request.headers.get(kRequestIdField).value_or(""));
  if (!is_request_id(id)) {
    id = random_id();
    co_await request.headers.set(kRequestIdField, id);
  }
  Response response = co_await next.respond(std::move(request));
  co_await response.headers.set(kRequestIdField, id);
  co_return std::move(response);
}

/// One log line, written on destruction.
class Entry {
 public:
  explicit Entry(const Request& request)
      : method_(request.method),
        path_(request.path()),
        route_(request.route),
        request_id_(request.headers.get(kRequestIdField).value_or("")),
        peer_(request.connection ? request.connection->peer : "") {}
  Entry(const Entry&) = delete;
  Entry& operator=(const Entry&) = delete;
  ~Entry() {
    if (status_ == 0) status_ = std::uncaught_exceptions() > 0 ? 500 : kClientGone;
    const std::chrono::duration<double, std::milli> duration = steady_now() - start_;
    log::info("request", {{"method", method_},
                          {"path", path_},
                          {"route", route_},
                          {"status", status_},
                          {"bytes", bytes_},
                          {"duration_ms", duration.count()},
                          {"peer", peer_},
                          {"request_id", request_id_}});
  }

  void set_status(int status) { status_ = status; }
  std::uint64_t& bytes() { return bytes_; }

 private:
  const std::chrono::steady_clock::time_point start_ = steady_now();
  const std::string method_;
  const std::string path_;
  const std::string route_;
  const std::string request_id_;
  const std::string peer_;
  int status_ = 0;
  std::uint64_t bytes_ = 0;
};

Task<Response> logged(Request request, Next next) {
  const auto entry = std::make_shared<Entry>(request);
  Response response = co_await next.respond(std::move(request));
  entry->set_status(response.status);
  internal::count_body(response, {entry, &entry->bytes()});
  co_return std::move(response);
}

}  // namespace

Middleware request_id() { return internal::no_guard<internal::AdmitsAll>(with_id); }

Middleware access_log() { return internal::no_guard<internal::HttpOnly>(logged); }

}  // namespace skerry::http
