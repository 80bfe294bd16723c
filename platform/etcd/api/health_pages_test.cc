// SPDX-License-Identifier: Apache-2.0
//
// Tests that need a failing disk. server_test.cc covers the pages of a healthy server.
#include "platform/etcd/api/health_pages.h"

#include <gtest/gtest.h>

#include <string>

#include "platform/etcd/testing/engine_fixture.h"
#include "skerry/disk/memory_disk.h"

namespace skerry::platform::etcd {
namespace {

std::string page_of(Engine& engine, const std::string& path) {
  http::Request request;
  request.target = path;
  const auto page = health_page(engine, request);
  return page ? fmt::format("{} {}", page->status, page->body.bytes()) : "none";
}

TEST(HealthPages, unwritable_log_signals_need_for_restart) {
  disk::MemoryDisk disk;
  const auto outcome = run_engine(disk, "data", {}, [&](Engine& engine) -> Task<> {
    EXPECT_EQ(page_of(engine, "/livez"), "200 ok\n");
    disk.fail_syncs(1);
    EXPECT_FALSE(co_await engine.put(put_request("a", "1")).result());
    const std::string why = "the log cannot be written until the server is restarted";
    EXPECT_EQ(page_of(engine, "/health"), "503 {\"health\":\"false\",\"reason\":\"" + why + "\"}");
    EXPECT_EQ(page_of(engine, "/livez"), "503 [-]log failed: " + why + "\n[+]serializable_read ok\n");
    EXPECT_EQ(page_of(engine, "/readyz/log"), "503 [-]log failed: " + why + "\n");
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(HealthPages, ignores_other_paths) {
  disk::MemoryDisk disk;
  const auto outcome = run_engine(disk, "data", {}, [](Engine& engine) -> Task<> {
    for (const char* path : {"/", "/healthy", "/livez/", "/livez/unknown", "/readyz/log/more", "/version"})
      EXPECT_EQ(page_of(engine, path), "none") << path;
    co_return;
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

}  // namespace
}  // namespace skerry::platform::etcd
