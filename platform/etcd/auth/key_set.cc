// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/key_set.h"

#include <algorithm>
#include <iterator>

namespace skerry::platform::etcd {

KeySet::End KeySet::end_of(const KeyRange& range) {
  switch (range.kind) {
    case KeyRange::Kind::kSingle:
      return {.key = range.begin + '\0'};  // the key that comes right after
    case KeyRange::Kind::kBounded:
      return {.key = range.end};
    case KeyRange::Kind::kUnbounded:
      break;
  }
  return {.unbounded = true, .key = {}};
}

void KeySet::add(const KeyRange& range) {
  if (range.empty()) return;
  std::string begin = range.begin;
  End end = end_of(range);
  auto touched = ends_.upper_bound(begin);
  if (touched != ends_.begin() && std::prev(touched)->second >= End{.key = begin}) --touched;
  while (touched != ends_.end() && End{.key = touched->first} <= end) {
    begin = std::min(begin, touched->first);
    end = std::max(end, touched->second);
    touched = ends_.erase(touched);
  }
  ends_.emplace(std::move(begin), std::move(end));
}

bool KeySet::covers(const KeyRange& range) const {
  auto after = ends_.upper_bound(range.begin);
  if (after == ends_.begin()) return false;
  const End& end = std::prev(after)->second;
  if (end.unbounded) return true;
  if (range.kind == KeyRange::Kind::kSingle) return range.begin < end.key;
  return range.kind == KeyRange::Kind::kBounded && range.end <= end.key;
}

}  // namespace skerry::platform::etcd
