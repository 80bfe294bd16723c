// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/pagination.h"

namespace skerry::http::internal {
namespace {

struct PageParameters {
  std::optional<int> limit;
  std::string cursor;
};
BOOST_DESCRIBE_STRUCT(PageParameters, (), (limit, cursor))

}  // namespace

Result<PageQuery> parse_page_query(const Request& request, int default_limit, int max_limit) {
  Result<PageParameters> given = parse_query<PageParameters>(request);
  if (!given) return fail(std::move(given));
  const int limit = given->limit.value_or(default_limit);
  if (limit < 1 || limit > max_limit) return fail(invalid_field("limit", fmt::format("expected 1 to {}", max_limit)));
  std::optional<std::string> key = hex_decode(given->cursor);
  if (!key) return fail(invalid_cursor());
  return PageQuery{.limit = limit, .key_json = *std::move(key)};
}

Error invalid_cursor() { return invalid_field("cursor", "expected the next_cursor of the previous page"); }

void describe_paging(RouteSignature& signature, int default_limit, int max_limit) {
  signature.parameters.push_back(
      {"limit", "query", "The maximum number of items.",
       fmt::format(R"({{"type":"integer","minimum":1,"maximum":{},"default":{}}})", max_limit, default_limit)});
  signature.parameters.push_back({"cursor", "query", "The next_cursor of the previous page.", R"({"type":"string"})"});
}

}  // namespace skerry::http::internal
