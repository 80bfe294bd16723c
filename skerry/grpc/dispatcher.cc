// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/dispatcher.h"

#include <algorithm>
#include <bit>

#include "skerry/async/internal/request_label.h"
#include "skerry/async/panic.h"
#include "skerry/base/check.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/internal/refused_calls.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::grpc {
namespace {

constexpr std::size_t kSlotsPerMethod = 4;
const std::string kGrpcLabel = "(gRPC)";

// Hop-by-hop details describe a connection of this process; if forwarded, they would refer to the wrong one.
bool is_hop_detail(const Error::Detail& detail) {
  return detail.first == http::kRetryDetail || detail.first == http::kStatusDetail;
}

// The details of a private error name tables and constraints, like its message.
bool is_private_detail(const Error::Detail& detail) {
  return detail.first != kRetryAfterDetail && detail.first != "field" && detail.first != "reason";
}

}  // namespace

// Not inlined, so that their locals do not enlarge the frame of every call.
[[gnu::noinline]] Error visible_error(const Error& error) {
  Error told = http::internal::error_for_client(error);
  const auto is_withheld = error.has_private_message() ? is_private_detail : is_hop_detail;
  if (told.cause() == nullptr && std::ranges::none_of(told.details(), is_withheld)) return told;
  Error visible(told.code(), told.message());
  for (const auto& detail : told.details()) {
    if (!is_withheld(detail)) visible = std::move(visible).with_detail(detail.first, detail.second);
  }
  return visible;
}

[[gnu::noinline]] Error panic_error() { return Error::internal("internal error in the service method"); }

Task<> ServerNext::operator()() {
  if (rest_.empty()) return std::move(*method_);
  return rest_.front()(*call_, ServerNext(rest_.subspan(1), *call_, *method_));
}

void Dispatcher::add(ServiceDefinition definition) {
  auto service = std::make_unique<ServiceDefinition>(std::move(definition));
  SKERRY_CHECK(!services_.contains(service->full_name()), "duplicate gRPC service; add each service only once");
  for (const MethodDefinition& method : service->methods()) {
    metrics_.push_back(std::make_unique<MethodMetrics>(method.method, CallSide::kServer));
    methods_.emplace(method.method.path, Entry{&method, service->implementation(), metrics_.back().get()});
  }
  index_addresses();
  const std::string_view name = service->full_name();
  services_.emplace(name, std::move(service));
}

void Dispatcher::index_addresses() {
  by_address_.assign(std::bit_ceil(kSlotsPerMethod * methods_.size() + 1), nullptr);
  for (const auto& [path, entry] : methods_) {
    std::size_t slot = slot_of(path);
    while (by_address_[slot] != nullptr) slot = next_slot(slot);
    by_address_[slot] = &entry;
  }
}

void Dispatcher::add_interceptor(ServerInterceptor interceptor) { interceptors_.push_back(std::move(interceptor)); }

const Dispatcher::Entry* Dispatcher::find_by_text(std::string_view path) const {
  const auto found = methods_.find(path);
  return found != methods_.end() ? &found->second : nullptr;
}

std::vector<Dispatcher::Entry> Dispatcher::methods() const {
  std::vector<Entry> entries;
  for (const auto& [path, entry] : methods_) entries.push_back(entry);
  std::ranges::sort(entries, {}, [](const Entry& entry) { return entry.definition->method.path; });
  return entries;
}

std::unordered_map<std::string_view, std::string_view> Dispatcher::comments() const {
  std::unordered_map<std::string_view, std::string_view> comments;
  for (const auto& [name, service] : services_) {
    for (const Comment& comment : service->comments()) comments.emplace(comment.name, comment.text);
  }
  return comments;
}

Error Dispatcher::unknown_method(std::string_view path) const {
  const auto parts = parse_method_path(path);
  if (!parts) return Error::unimplemented("malformed method name: \"{}\"", path);
  if (!has_service(parts->service)) return Error::unimplemented("unknown service {}", parts->service);
  return Error::unimplemented("unknown method {} of service {}", parts->method, parts->service);
}

std::vector<std::string> Dispatcher::service_names() const {
  std::vector<std::string> names;
  for (const auto& [name, service] : services_) names.emplace_back(name);
  std::ranges::sort(names);
  return names;
}

std::vector<MethodCalls> Dispatcher::calls() const {
  std::vector<MethodCalls> calls;
  for (const auto& metrics : metrics_) calls.push_back(metrics->calls());
  return calls;
}

Task<> Dispatcher::run(Entry entry, std::shared_ptr<ServerCall> call, Task<> method) const {
  ServerCall& served = *call;
  const internal::CallValue value(std::move(call));
  std::optional<telemetry::BaggageGuard> baggage;
  if (!served.remote_baggage().empty()) {
    if (auto received = telemetry::Baggage::parse(served.remote_baggage())) baggage.emplace(std::move(*received));
  }
  const skerry::internal::RequestLabel label(entry.definition->method.path, &kGrpcLabel);
  CallRecord record(*entry.metrics, served);
  std::exception_ptr panic;
  Result<> result;
  try {
    Task<> inner = ServerNext(interceptors_, served, method)();
    result = co_await inner.result();
  } catch (...) {
    panic = std::current_exception();
  }
  if (panic) {
    record.record_panic(panic);
    result = fail(panic_error());
  }
  record.finish(result);
  if (!result && served.is_local()) http::internal::RefusedCalls::note(http_status(result.error().code()));
  // A panic is logged already.
  if (!result && panic) co_await result.error();
  if (!result) co_await visible_error(result.error());
}

}  // namespace skerry::grpc
