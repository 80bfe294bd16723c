// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/internal/descriptors.h"

#include <sys/resource.h>

#include <algorithm>

namespace skerry::net::internal {
namespace {

// Containers allow a billion. Child processes inherit the limit, and some loop over all possible descriptors.
constexpr rlim_t kMaxDescriptors = rlim_t{1} << 20;
constexpr std::size_t kMaxReservedDescriptors = 1024;

}  // namespace

std::size_t raise_descriptor_limit() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return kMaxDescriptors;
  const rlimit raised{.rlim_cur = std::min(files.rlim_max, kMaxDescriptors), .rlim_max = files.rlim_max};
  const bool is_raised = raised.rlim_cur > files.rlim_cur && ::setrlimit(RLIMIT_NOFILE, &raised) == 0;
  return is_raised ? raised.rlim_cur : files.rlim_cur;
}

std::size_t connections_within(std::size_t descriptors) {
  return (descriptors - std::min(descriptors / 4, kMaxReservedDescriptors)) / 2;
}

std::size_t affordable_connections(std::size_t wanted) {
  return std::min(wanted, connections_within(raise_descriptor_limit()));
}

}  // namespace skerry::net::internal
