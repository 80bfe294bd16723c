// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/hpack_table.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <random>
#include <string>
#include <utility>

namespace skerry::http::internal {
namespace {

/// A reference model of the table in RFC 7541 section 4, newest entry first.
struct TableModel {
  std::deque<std::pair<std::string, std::string>> fields;
  std::size_t max_bytes = 0;

  void add(const std::string& name, const std::string& value) {
    fields.emplace_front(name, value);
    drop_what_is_too_much();
  }
  void drop_what_is_too_much() {
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < fields.size(); ++i) {
      bytes += fields[i].first.size() + fields[i].second.size() + HpackTable::kOverheadBytes;
      if (bytes > max_bytes) return fields.resize(i);
    }
  }
  template <class F>
  std::size_t find(F matches) const {
    const auto found = std::ranges::find_if(fields, matches);
    return found == fields.end() ? 0 : static_cast<std::size_t>(found - fields.begin()) + 1;
  }
};

class HpackTableModel : public ::testing::TestWithParam<unsigned> {};

TEST_P(HpackTableModel, finds_newest_matching_entry) {
  constexpr std::size_t kMaxBytes = 1000;
  std::mt19937 random(GetParam());
  // Many strings share a prefix and suffix, which is what the table hashes.
  const auto text = [&](const char* begin, const char* end) {
    return begin + std::string(random() % 3, 'a') + std::to_string(random() % 7) + end;
  };
  HpackTable table(kMaxBytes);
  TableModel model{.max_bytes = kMaxBytes};
  for (int step = 0; step < 5'000; ++step) {
    const std::string name = text("x-na", "name");
    const std::string value = random() % 4 == 0 ? std::string(random() % 3, 'v') : text("Thu,", " GMT");
    if (random() % 100 == 0) {
      model.max_bytes = random() % (kMaxBytes + 1);
      model.drop_what_is_too_much();
      table.set_max_bytes(model.max_bytes);
    }
    if (random() % 2 == 0) {
      table.add(name, value);
      model.add(name, value);
    }
    ASSERT_EQ(table.size(), model.fields.size());
    const std::size_t field = model.find([&](const auto& entry) { return entry == std::pair(name, value); });
    ASSERT_EQ(table.find(name, value), field) << name << ": " << value;
    ASSERT_EQ(table.find_name(name), model.find([&](const auto& entry) { return entry.first == name; })) << name;
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, HpackTableModel, ::testing::Range(0U, 10U));

}  // namespace
}  // namespace skerry::http::internal
