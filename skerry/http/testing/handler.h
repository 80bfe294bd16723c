// SPDX-License-Identifier: Apache-2.0
//
// The former names of the functions in skerry/testing/http.h.
#pragma once

#include <gtest/gtest.h>

#include "skerry/async/runtime.h"
#include "skerry/testing/http.h"

namespace skerry::http::testing {

using FieldList = skerry::testing::HeaderList;
using skerry::testing::header;
using skerry::testing::make_request;

inline Response ask(const Routes& routes, Request request) {
  return skerry::testing::send_request(routes, std::move(request));
}

inline Response ask(const Routes& routes, std::string method, std::string target, FieldList fields = {}) {
  return skerry::testing::send_request(routes, std::move(method), std::move(target), fields);
}

}  // namespace skerry::http::testing
