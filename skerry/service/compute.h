// SPDX-License-Identifier: Apache-2.0
//
// Include this header for Service::pool, Service::resource and Service::submit, which serve existing C++ code: models,
// indexes and libraries with threads of their own (docs/build/existing-code.md).
#pragma once

#include <future>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "skerry/async/runtime.h"
#include "skerry/compute/callback.h"
#include "skerry/compute/pool.h"
#include "skerry/compute/resource.h"
#include "skerry/service/internal/submission.h"
#include "skerry/service/service.h"

namespace skerry::internal {

struct ServiceCompute {
  using PoolOptions = ComputePoolOptions;
  template <class T>
  using OptionsOf = ResourceOptions<T>;

  static ComputePool pool(ServiceState& state, const std::string& name, PoolOptions options);

  template <class T, class F>
  static Resource<T> resource(ServiceState& state, std::string name, F load, ResourceOptions<T> options) {
    Resource<T> made(std::move(name), std::move(load), std::move(options));
    add_resource(state, made.state_);
    return made;
  }

  template <class F>
  static auto submit(ServiceState& state, F f) {
    auto submission = std::make_unique<SubmissionOf<F>>(std::move(f));
    auto future = submission->future();
    add_submission(state, std::move(submission));
    return future;
  }

 private:
  static void add_resource(ServiceState& state, const std::shared_ptr<ResourceState>& resource);
  static void add_submission(ServiceState& state, std::unique_ptr<Submission> submission);
};

}  // namespace skerry::internal
