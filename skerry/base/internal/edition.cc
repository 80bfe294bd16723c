// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/edition.h"

#include <cstdlib>
#include <utility>

#include "skerry/base/internal/text.h"

namespace skerry::edition {

Result<void> check(std::string_view text) {
  text = trim(text);
  if (text.empty() || text == "2027") return {};
  return fail(Error::invalid_argument(
      "there is no edition \"{}\"; take the steps for 0.4.0 in Skerry's CHANGELOG.md, and remove this setting", text));
}

Result<void> check_variable() {
  const char* text = std::getenv(kVariable);  // NOLINT(concurrency-mt-unsafe): nothing sets it once threads run
  Result<void> accepted = check(text != nullptr ? text : "");
  if (!accepted) return fail(std::move(accepted).error().annotate(kVariable));
  return {};
}

}  // namespace skerry::edition
