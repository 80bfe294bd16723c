// SPDX-License-Identifier: Apache-2.0
//
// Test fixture: runs an engine alongside a test body, in a runtime with two workers.
//
//   run_engine(disk, {}, [](Engine& engine) -> Task<> { co_await engine.put(...); });
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "platform/etcd/engine/engine.h"
#include "platform/etcd/testing/proto_text.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::etcd {

/// Opens an engine on the directory, runs it alongside body(engine), and stops it. Returns the body's error.
template <class Body>
Task<> use_engine(disk::Disk& disk, std::string directory, EngineOptions options, Body body) {
  auto engine = co_await Engine::open(disk, std::move(directory), options);
  Result<> outcome;
  std::ignore = co_await with_scope([&](Scope& scope) -> Task<> {
                  scope.go([&] { return engine->run(); });
                  outcome = co_await body(*engine).result();
                  scope.cancel();
                }).result();
  co_await std::move(outcome);
}

template <class Body>
Result<> run_engine(disk::Disk& disk, const std::string& directory, EngineOptions options, Body body) {
  Runtime runtime({.workers = 2});
  return runtime.run(
      [&] { return with_timeout(std::chrono::seconds(60), use_engine(disk, directory, options, std::move(body))); });
}

inline etcdserverpb::PutRequest put_request(const std::string& key, const std::string& value, LeaseId lease = 0) {
  etcdserverpb::PutRequest request;
  request.set_key(key);
  request.set_value(value);
  request.set_lease(lease);
  return request;
}

inline etcdserverpb::RangeRequest range_request(const std::string& key) {
  etcdserverpb::RangeRequest request;
  request.set_key(key);
  return request;
}

using skerry::testing::eventually;

}  // namespace skerry::platform::etcd
