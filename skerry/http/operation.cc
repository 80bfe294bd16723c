// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/operation.h"

#include <utility>

#include "skerry/http/internal/route_signature.h"

namespace skerry::http {

Middleware operation(OperationOptions options) {
  return internal::with_description(nullptr, [options = std::move(options)](internal::RouteSignature& signature) {
    if (!options.id.empty()) signature.operation_id = options.id;
    if (!options.summary.empty()) signature.summary = options.summary;
    if (!options.description.empty()) signature.description = options.description;
    if (!options.tags.empty()) signature.tags = options.tags;
    if (options.deprecated) signature.is_deprecated = true;
    for (const int status : options.errors) {
      if (status < 400 || status > 599) {
        signature.refusals.push_back(fmt::format("{} is no error status; expected 400 to 599", status));
      }
      signature.error_statuses.push_back(status);
    }
  });
}

}  // namespace skerry::http
