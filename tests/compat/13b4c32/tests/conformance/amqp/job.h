// SPDX-License-Identifier: Apache-2.0
//
// The task type of queue_test.cc and worker.cc.
#pragma once

#include <string>

#include "skerry/base/json.h"

namespace skerry::conformance {

struct Job {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(Job, (), (name))

}  // namespace skerry::conformance
