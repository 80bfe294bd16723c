// SPDX-License-Identifier: Apache-2.0
//
// Says in the OpenAPI document what a handler's types cannot. It is added like middleware, to a route or to a group,
// but costs a request nothing.
//
//   app.get("/notes/{id}", find_note, {http::operation({.id = "getNote", .summary = "One note", .errors = {404}})});
#pragma once

#include <string>
#include <vector>

#include "skerry/http/middleware.h"

namespace skerry::http {

/// What a route sets replaces what its group sets, except that `errors` add up.
struct OperationOptions {
  /// The function's name in generated clients. The default for GET /api/notes/{id} is "getNotesById". A second route
  /// with the same ID is refused.
  std::string id = {};
  std::string summary = {};
  std::string description = {};
  /// The default for /api/notes/{id} is "notes".
  std::vector<std::string> tags = {};
  /// The statuses of the handler's own errors, from 400 to 599.
  std::vector<int> errors = {};
  bool deprecated = false;
};

Middleware operation(OperationOptions options);

}  // namespace skerry::http
