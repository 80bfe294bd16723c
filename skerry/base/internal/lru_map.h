// SPDX-License-Identifier: Apache-2.0
//
// LruMap is a hash map that keeps its entries in the order of their last use, the least recently used first. It never
// evicts: its owner erases begin() while a count, a weight or an age is over the limit. Not thread-safe.
#pragma once

#include <concepts>
#include <cstddef>
#include <functional>
#include <list>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <utility>

namespace skerry {

/// The index views a string key in its entry, so the key is stored once and a lookup does not allocate.
template <class Key>
using LruKeyView = std::conditional_t<std::same_as<Key, std::string>, std::string_view, Key>;

template <class Key, class Value, class Hash = std::hash<LruKeyView<Key>>, class Equal = std::equal_to<>>
class LruMap {
 public:
  struct Entry {
    /// Must not be changed.
    Key key;
    Value value;
  };
  /// Valid until its entry is erased, as are references.
  using Iterator = typename std::list<Entry>::iterator;
  using ConstIterator = typename std::list<Entry>::const_iterator;

  LruMap() = default;
  LruMap(const LruMap&) = delete;
  LruMap& operator=(const LruMap&) = delete;

  Iterator begin() { return entries_.begin(); }
  Iterator end() { return entries_.end(); }
  ConstIterator begin() const { return entries_.begin(); }
  ConstIterator end() const { return entries_.end(); }
  std::size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }

  /// Does not count as a use.
  Iterator find(const LruKeyView<Key>& key) {
    const auto found = index_.find(key);
    return found == index_.end() ? end() : found->second;
  }
  ConstIterator find(const LruKeyView<Key>& key) const {
    const auto found = index_.find(key);
    return found == index_.end() ? end() : ConstIterator(found->second);
  }
  bool contains(const LruKeyView<Key>& key) const { return index_.contains(key); }

  /// Makes the entry the most recently used.
  void touch(Iterator entry) { entries_.splice(end(), entries_, entry); }

  /// Adds the most recently used entry. Precondition: the key is not in the map.
  Iterator insert(Key key, Value value) {
    const auto entry = entries_.insert(end(), Entry{std::move(key), std::move(value)});
    index_.emplace(entry->key, entry);
    return entry;
  }

  void erase(Iterator entry) {
    index_.erase(entry->key);
    entries_.erase(entry);
  }
  void erase(const LruKeyView<Key>& key) {
    if (const auto node = index_.extract(key)) entries_.erase(node.mapped());
  }
  /// Calls matches(key, value) once for each entry.
  template <class Predicate>
  void erase_if(Predicate matches) {
    for (auto next = begin(); next != end();) {
      const auto entry = next++;
      if (matches(entry->key, entry->value)) erase(entry);
    }
  }
  void clear() {
    index_.clear();
    entries_.clear();
  }

 private:
  std::list<Entry> entries_;
  std::unordered_map<LruKeyView<Key>, Iterator, Hash, Equal> index_;
};

}  // namespace skerry
