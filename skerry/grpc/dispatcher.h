// SPDX-License-Identifier: Apache-2.0
//
// Dispatcher: the services of a process and what surrounds each of their calls: interceptors, the boundary where a
// panic becomes INTERNAL, and the context that `grpc::call()` finds. It knows no network: the server (server.h) and the
// channel for calls within the process (local.h) both go through it, which is why a call is the same either way.
#pragma once

#include <cstdint>
#include <cstring>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "skerry/grpc/call.h"
#include "skerry/grpc/definition.h"
#include "skerry/grpc/internal/call_record.h"
#include "skerry/grpc/service.h"

namespace skerry::grpc {

class ServerNext;

/// Runs around every call, local or remote, in the order of registration. It may look at the metadata, refuse the call
/// by failing instead of calling `next`, and map the failure of `next`:
///
///   server.add_interceptor([](ServerCall& call, ServerNext next) -> Task<> {
///     if (!call.metadata().find("authorization")) co_await Error::unauthenticated("no token");
///     co_await next();
///   });
using ServerInterceptor = std::function<Task<>(ServerCall& call, ServerNext next)>;

/// The rest of a call's way to its method. `co_await next()` goes it, once; its failure is the call's.
class ServerNext {
 public:
  ServerNext(std::span<const ServerInterceptor> rest, ServerCall& call, Task<>& method)
      : rest_(rest), call_(&call), method_(&method) {}
  Task<> operator()();

 private:
  std::span<const ServerInterceptor> rest_;
  ServerCall* call_;
  Task<>* method_;
};

/// What a caller may see of an error: not its cause, which is about the inside of the service, nor what it says of a
/// connection of this process.
Error visible_error(const Error& error);
/// What a caller learns of a panic.
Error panic_error();

class Dispatcher {
 public:
  Dispatcher() = default;
  Dispatcher(const Dispatcher&) = delete;
  Dispatcher& operator=(const Dispatcher&) = delete;

  /// Adds a service before the first call. Precondition: no service of that name is there.
  void add(ServiceDefinition definition);
  void add_interceptor(ServerInterceptor interceptor);
  bool has_interceptors() const { return !interceptors_.empty(); }

  using Entry = ServedMethod;
  /// The method of "/pkg.Service/Method", or an entry of nulls.
  Entry find(std::string_view path) const {
    const Entry* entry = find_entry(path);
    return entry != nullptr ? *entry : Entry{};
  }
  /// The same or null, valid as long as the dispatcher.
  const Entry* find_entry(std::string_view path) const {
    for (std::size_t slot = slot_of(path); by_address_[slot] != nullptr; slot = next_slot(slot)) {
      // Paths are whole literals, so that no two begin at one place.
      if (by_address_[slot]->definition->method.path.data() == path.data()) return by_address_[slot];
    }
    return find_by_text(path);
  }
  /// All methods, sorted by their paths.
  std::vector<Entry> methods() const;
  /// The comments of all services' .proto files, by what they describe. Valid as long as the program.
  std::unordered_map<std::string_view, std::string_view> comments() const;
  /// What a call to a path fails with that find() does not know: UNIMPLEMENTED, saying whether the service is unknown
  /// or the method.
  Error unknown_method(std::string_view path) const;
  bool has_service(std::string_view full_name) const { return services_.contains(full_name); }
  /// The full names of all services, sorted.
  std::vector<std::string> service_names() const;
  /// How the calls of each method went, those within the process too.
  std::vector<MethodCalls> calls() const;

  /// Runs a call of a method that find() gave: `method` inside the interceptors, with `call` as what grpc::call()
  /// gives, in a span of its own. A panic is recorded and becomes INTERNAL; causes of errors are dropped, since they
  /// are not for the caller. Ends with the running task's cancellation like any task.
  Task<> run(Entry entry, std::shared_ptr<ServerCall> call, Task<> method) const;

 private:
  /// The ends of paths tell methods apart, and this is looked up for every call.
  struct HashPathEnd {
    std::size_t operator()(std::string_view path) const {
      std::uint64_t end = path.size();
      if (path.size() >= sizeof end) std::memcpy(&end, path.data() + path.size() - sizeof end, sizeof end);
      return end;
    }
  };

  std::size_t slot_of(std::string_view path) const {
    return (reinterpret_cast<std::uintptr_t>(path.data()) / 8) & (by_address_.size() - 1);
  }
  std::size_t next_slot(std::size_t slot) const { return (slot + 1) & (by_address_.size() - 1); }
  void index_addresses();
  const Entry* find_by_text(std::string_view path) const;

  std::unordered_map<std::string_view, std::unique_ptr<ServiceDefinition>> services_;
  std::unordered_map<std::string_view, Entry, HashPathEnd> methods_;
  /// The same by where their paths stand in memory, which costs a client in this process no hash: at their slot or the
  /// next free one. Their number is a power of two, and most are empty.
  std::vector<const Entry*> by_address_ = {nullptr};
  std::vector<std::unique_ptr<MethodMetrics>> metrics_;
  std::vector<ServerInterceptor> interceptors_;
};

}  // namespace skerry::grpc
