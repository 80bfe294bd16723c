// SPDX-License-Identifier: Apache-2.0
//
// Cursor pagination. A client asks for `?limit=20`, and passes each page's `next_cursor` as `?cursor=` until there is
// none. The cursor holds the sort key of the last item, so rows that come or go in between shift nothing. It is neither
// secret nor signed: check what the caller may see in the query, as for any other parameter.
//
//   app.get("/notes", [](http::Paging<std::int64_t> paging) -> Task<http::Page<Note>> {
//     co_return paging.page(co_await notes_after(paging.after.value_or(0), paging.fetch_count()), &Note::id);
//   });
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "skerry/base/encoding.h"
#include "skerry/http/typed.h"

namespace skerry::http {

template <class T>
struct Page {
  std::vector<T> items = {};
  /// Absent on the last page.
  std::optional<std::string> next_cursor = {};

  BOOST_DESCRIBE_CLASS(Page, (), (items, next_cursor), (), ())
};

namespace internal {

struct PageQuery {
  int limit = 0;
  /// Empty for the first page.
  std::string key_json;
};
Result<PageQuery> parse_page_query(const Request& request, int default_limit, int max_limit);
Error invalid_cursor();
void describe_paging(RouteSignature& signature, int default_limit, int max_limit);
/// Returns the limit and the offset.
Result<std::pair<int, int>> parse_offset_query(const Request& request, int default_limit, int max_limit);
void describe_offset_paging(RouteSignature& signature, int default_limit, int max_limit);

}  // namespace internal

/// A handler parameter that reads `limit` and `cursor`, and answers 400 if either is invalid. Key is what the items are
/// sorted by, and must be unique: any type with a JSON mapping, such as a struct of a time and an ID.
template <class Key, int kDefaultLimit = 20, int kMaxLimit = 100>
struct Paging {
  static_assert(0 < kDefaultLimit && kDefaultLimit <= kMaxLimit, "the default limit must be from 1 to the maximum");

  int limit = kDefaultLimit;
  /// The key of the previous page's last item, or nullopt for the first page.
  std::optional<Key> after = {};

  /// How many rows to fetch: one more than the page holds, which tells whether another page follows.
  std::int64_t fetch_count() const { return std::int64_t{limit} + 1; }

  /// Makes the page from the fetched rows. `key_of` is a member pointer, or a function from a row to its Key.
  template <class T, class KeyOf>
  Page<T> page(std::vector<T> rows, const KeyOf& key_of) const {
    if (std::ssize(rows) <= limit) return {.items = std::move(rows)};
    rows.erase(rows.begin() + limit, rows.end());
    std::string cursor = hex_encode(to_json<Key>(std::invoke(key_of, rows.back())));
    return {.items = std::move(rows), .next_cursor = std::move(cursor)};
  }

  static Result<Paging> take(const Request& request) {
    Result<internal::PageQuery> query = internal::parse_page_query(request, kDefaultLimit, kMaxLimit);
    if (!query) return fail(std::move(query));
    if (query->key_json.empty()) return Paging{.limit = query->limit};
    Result<Key> key = parse_json<Key>(query->key_json, {.unknown_fields = UnknownFields::kReject});
    if (!key) return fail(internal::invalid_cursor());
    return Paging{.limit = query->limit, .after = *std::move(key)};
  }
  static void describe_route(internal::RouteSignature& signature) {
    internal::describe_paging(signature, kDefaultLimit, kMaxLimit);
  }
};

/// Like Paging, with `offset` in place of `cursor`. A client can jump to any page, but inserted and deleted rows shift
/// the pages, and the database reads all the rows that it skips.
template <int kDefaultLimit = 20, int kMaxLimit = 100>
struct OffsetPaging {
  static_assert(0 < kDefaultLimit && kDefaultLimit <= kMaxLimit, "the default limit must be from 1 to the maximum");

  int limit = kDefaultLimit;
  int offset = 0;

  static Result<OffsetPaging> take(const Request& request) {
    Result<std::pair<int, int>> query = internal::parse_offset_query(request, kDefaultLimit, kMaxLimit);
    if (!query) return fail(std::move(query));
    return OffsetPaging{.limit = query->first, .offset = query->second};
  }
  static void describe_route(internal::RouteSignature& signature) {
    internal::describe_offset_paging(signature, kDefaultLimit, kMaxLimit);
  }
};

}  // namespace skerry::http
