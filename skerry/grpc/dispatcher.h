// SPDX-License-Identifier: Apache-2.0
//
// The Dispatcher holds a process's services and wraps each call: it runs the interceptors, converts panics to INTERNAL
// and sets the context that `grpc::call()` returns. It does no networking. The server (server.h) and in-process
// channels (local.h) both use it, so local and remote calls behave the same.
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

/// Wraps every call, local or remote. Interceptors run in registration order. An interceptor may inspect the metadata,
/// reject the call by failing instead of calling `next`, or translate the error from `next`:
///
///   server.add_interceptor([](grpc::ServerCall& call, grpc::ServerNext next) -> Task<> {
///     if (!call.metadata().find("authorization")) co_await Error::unauthenticated("missing token");
///     co_await next();
///   });
using ServerInterceptor = std::function<Task<>(ServerCall& call, ServerNext next)>;

/// `co_await next()` runs the remaining interceptors and the method, and fails if they do. Call it at most once.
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

/// Returns the error as a caller may see it: without its cause, which is internal to the service, and without details
/// about this process's connections.
Error visible_error(const Error& error);
/// Returns the error that a caller receives when a method panics.
Error panic_error();

class Dispatcher {
 public:
  Dispatcher() = default;
  Dispatcher(const Dispatcher&) = delete;
  Dispatcher& operator=(const Dispatcher&) = delete;

  /// Adds a service, whose name must be unique. Add services and interceptors before the first call.
  void add(ServiceDefinition definition);
  void add_interceptor(ServerInterceptor interceptor);
  bool has_interceptors() const { return !interceptors_.empty(); }

  using Entry = ServedMethod;
  /// Looks up "/pkg.Service/Method". Returns an entry of null pointers if the method is unknown.
  Entry find(std::string_view path) const {
    const Entry* entry = find_entry(path);
    return entry != nullptr ? *entry : Entry{};
  }
  /// Like find(), but returns null for an unknown method. The entry is valid for the lifetime of the dispatcher.
  const Entry* find_entry(std::string_view path) const {
    for (std::size_t slot = slot_of(path); by_address_[slot] != nullptr; slot = next_slot(slot)) {
      // Paths are complete string literals, so no two start at the same address.
      if (by_address_[slot]->definition->method.path.data() == path.data()) return by_address_[slot];
    }
    return find_by_text(path);
  }
  /// Returns all methods, sorted by path.
  std::vector<Entry> methods() const;
  /// Returns the .proto comments of all services, keyed by element name. The views have static storage duration.
  std::unordered_map<std::string_view, std::string_view> comments() const;
  /// Returns the UNIMPLEMENTED error for an unknown path. The message says whether the service or the method is
  /// unknown.
  Error unknown_method(std::string_view path) const;
  bool has_service(std::string_view full_name) const { return services_.contains(full_name); }
  /// Returns the full names of all services, sorted.
  std::vector<std::string> service_names() const;
  /// Returns the call counts of each method, including in-process calls.
  std::vector<MethodCalls> calls() const;

  /// Runs `method`, the task for an entry from find(), inside the interceptors and a new span. grpc::call() returns
  /// `call` meanwhile. A panic is recorded and becomes INTERNAL. Error causes are removed, because they are not meant
  /// for the caller. Cancelling the task cancels the call.
  Task<> run(Entry entry, std::shared_ptr<ServerCall> call, Task<> method) const;

 private:
  /// Hashes only the end of a path, which distinguishes methods, because every call needs a lookup.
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
  /// The methods indexed by the memory address of their path, which saves in-process clients a hash. Uses linear
  /// probing; the size is a power of two, and most slots are empty.
  std::vector<const Entry*> by_address_ = {nullptr};
  std::vector<std::unique_ptr<MethodMetrics>> metrics_;
  std::vector<ServerInterceptor> interceptors_;
};

}  // namespace skerry::grpc
