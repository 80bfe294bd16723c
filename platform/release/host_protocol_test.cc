// SPDX-License-Identifier: Apache-2.0
#include "platform/release/host_protocol.h"

#include <gtest/gtest.h>

#include <fstream>

#include "platform/backup/files.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::release {
namespace {

Result<> take_host_command(std::string bytes, const std::filesystem::path& folder) {
  std::FILE* input = ::fmemopen(bytes.data(), bytes.size(), "r");
  const Result<HostCommand> command = read_host_command(input);
  Result<> done = command ? read_sent_files(*command, input, folder) : fail(command.error());
  (void)std::fclose(input);
  return done;
}

TEST(HostCommand, arrives_whole_or_fails) {
  const disk::TemporaryDirectory here;
  const std::filesystem::path& folder = here.path();
  const std::string content("one\n\0two", 8);
  std::ofstream(folder / "program") << content;
  ASSERT_TRUE(write_host_command({.service = "a\nb"}, {folder / "program"}, folder / "command"));
  std::ifstream written(folder / "command");
  const std::string bytes(std::istreambuf_iterator<char>(written), {});
  for (std::size_t size = 1; size <= bytes.size(); size += size + 16 < bytes.size() ? 16 : 1) {
    const disk::TemporaryDirectory there;
    ASSERT_EQ(take_host_command(bytes.substr(0, size), there.path()).has_value(), size == bytes.size()) << size;
    if (size < bytes.size()) continue;
    EXPECT_EQ(backup::read_content(std::filesystem::path(there.path()) / "program")->sha256,
              backup::sha256_of(content));
  }
}

TEST(HostCommand, writes_only_into_its_folder) {
  const disk::TemporaryDirectory there;
  for (const char* name : {"../x", "/x", "..", ""})
    EXPECT_FALSE(take_host_command(to_json(HostCommand{.files = {{name, 1}}}) + "\nx", there.path())) << name;
}

}  // namespace
}  // namespace skerry::platform::release
