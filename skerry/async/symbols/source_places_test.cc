// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/symbols/source_places.h"

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "skerry/async/internal/code_modules.h"

namespace skerry::internal {
namespace {

[[gnu::noinline]] std::uintptr_t address_of_call() {
  return reinterpret_cast<std::uintptr_t>(__builtin_return_address(0)) - 1;
}
constexpr int kInnerLine = __LINE__ + 1;
[[gnu::always_inline]] inline std::uintptr_t inlined_inner() { return address_of_call(); }
constexpr int kOuterLine = __LINE__ + 1;
[[gnu::noinline]] std::uintptr_t holding_outer() { return inlined_inner(); }

TEST(SourcePlaces, finds_an_inlined_call_with_both_lines) {
  std::ostringstream bytes;
  bytes << std::ifstream("/proc/self/exe").rdbuf();
  find_code_modules();
  const std::array<std::uint64_t, 2> addresses{holding_outer() - code_module_at(holding_outer())->bias, UINT64_MAX / 2};
  // A crash report relies on it that only the given memory is used.
  std::pmr::unsynchronized_pool_resource memory(std::pmr::new_delete_resource());
  std::pmr::memory_resource* const usual = std::pmr::set_default_resource(std::pmr::null_memory_resource());
  const auto places = find_source_places(ElfFile(bytes.view(), &memory), addresses, [] {});
  std::pmr::set_default_resource(usual);
  ASSERT_EQ(places[0].size(), 2);
  EXPECT_TRUE(places[0][0].function.ends_with("inlined_inner")) << places[0][0].function;
  EXPECT_EQ(places[0][0].line, kInnerLine);
  EXPECT_TRUE(places[0][0].file.ends_with("symbols/source_places_test.cc")) << places[0][0].file;
  EXPECT_EQ(places[0][1].function, "skerry::internal::(anonymous namespace)::holding_outer");
  EXPECT_EQ(places[0][1].line, kOuterLine);
  ASSERT_EQ(places[1].size(), 1);
  EXPECT_EQ(places[1][0].function, "");
}

}  // namespace
}  // namespace skerry::internal
