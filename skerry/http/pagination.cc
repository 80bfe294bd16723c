// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/pagination.h"

namespace skerry::http::internal {
namespace {

struct PageParameters {
  std::optional<int> limit;
  std::string cursor;
};
BOOST_DESCRIBE_STRUCT(PageParameters, (), (limit, cursor))

struct OffsetParameters {
  std::optional<int> limit;
  int offset = 0;
};
BOOST_DESCRIBE_STRUCT(OffsetParameters, (), (limit, offset))

Result<> check_page_limit(int limit, int max_limit) {
  if (limit < 1 || limit > max_limit) return fail(invalid_field("limit", fmt::format("expected 1 to {}", max_limit)));
  return {};
}

void describe_page_limit(RouteSignature& signature, int default_limit, int max_limit) {
  signature.parameters.push_back(
      {"limit", "query", "The maximum number of items.",
       fmt::format(R"({{"type":"integer","minimum":1,"maximum":{},"default":{}}})", max_limit, default_limit)});
}

}  // namespace

Result<PageQuery> parse_page_query(const Request& request, int default_limit, int max_limit) {
  Result<PageParameters> given = parse_query<PageParameters>(request);
  if (!given) return fail(std::move(given));
  const int limit = given->limit.value_or(default_limit);
  if (Result<> checked = check_page_limit(limit, max_limit); !checked) return fail(std::move(checked));
  std::optional<std::string> key = hex_decode(given->cursor);
  if (!key) return fail(invalid_cursor());
  return PageQuery{.limit = limit, .key_json = *std::move(key)};
}

Error invalid_cursor() { return invalid_field("cursor", "expected the next_cursor of the previous page"); }

void describe_paging(RouteSignature& signature, int default_limit, int max_limit) {
  describe_page_limit(signature, default_limit, max_limit);
  signature.parameters.push_back({"cursor", "query", "The next_cursor of the previous page.", R"({"type":"string"})"});
}

Result<std::pair<int, int>> parse_offset_query(const Request& request, int default_limit, int max_limit) {
  Result<OffsetParameters> given = parse_query<OffsetParameters>(request);
  if (!given) return fail(std::move(given));
  const int limit = given->limit.value_or(default_limit);
  if (Result<> checked = check_page_limit(limit, max_limit); !checked) return fail(std::move(checked));
  if (given->offset < 0) return fail(invalid_field("offset", "expected at least 0"));
  return std::pair(limit, given->offset);
}

void describe_offset_paging(RouteSignature& signature, int default_limit, int max_limit) {
  describe_page_limit(signature, default_limit, max_limit);
  signature.parameters.push_back(
      {"offset", "query", "The number of items to skip.", R"({"type":"integer","format":"int32","minimum":0})"});
}

}  // namespace skerry::http::internal
