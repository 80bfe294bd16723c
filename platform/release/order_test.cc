// SPDX-License-Identifier: Apache-2.0
#include "platform/release/order.h"

#include <gtest/gtest.h>

#include <fstream>

#include "platform/backup/files.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::release {
namespace {

Result<> take_order(std::string bytes, const std::filesystem::path& folder) {
  std::FILE* input = ::fmemopen(bytes.data(), bytes.size(), "r");
  const Result<Order> order = read_order(input);
  Result<> done = order ? read_sent_files(*order, input, folder) : fail(order.error());
  (void)std::fclose(input);
  return done;
}

TEST(Order, arrives_whole_or_fails) {
  const disk::TemporaryDirectory here;
  const std::filesystem::path& folder = here.path();
  const std::string content("one\n\0two", 8);
  std::ofstream(folder / "program") << content;
  ASSERT_TRUE(write_order({.service = "a\nb"}, {folder / "program"}, folder / "order"));
  std::ifstream written(folder / "order");
  const std::string bytes(std::istreambuf_iterator<char>(written), {});
  for (std::size_t size = 1; size <= bytes.size(); size += size + 16 < bytes.size() ? 16 : 1) {
    const disk::TemporaryDirectory there;
    ASSERT_EQ(take_order(bytes.substr(0, size), there.path()).has_value(), size == bytes.size()) << size;
    if (size < bytes.size()) continue;
    EXPECT_EQ(backup::read_content(std::filesystem::path(there.path()) / "program")->sha256,
              backup::sha256_of(content));
  }
}

TEST(Order, writes_only_into_its_folder) {
  const disk::TemporaryDirectory there;
  for (const char* name : {"../x", "/x", "..", ""})
    EXPECT_FALSE(take_order(to_json(Order{.files = {{name, 1}}}) + "\nx", there.path())) << name;
}

}  // namespace
}  // namespace skerry::platform::release
