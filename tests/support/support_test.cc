// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <csignal>

#include "tests/support/child_process.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/ports.h"

#include "skerry/disk/temporary_directory.h"

namespace skerry::conformance {
namespace {

TEST(ChildProcess, returns_the_output_and_the_exit_code_of_a_command) {
  const CommandResult result =
      run_command({"sh", "-c", "echo $HOME; pwd >&2; exit 3"}, {.environment = {"HOME=x"}, .directory = "/"});
  EXPECT_EQ(result.output, "x\n/");
  EXPECT_EQ(result.exit_code, 3);
  EXPECT_THROW(output_of({"false"}), std::runtime_error);
  EXPECT_NE(output_of({"id", "-u"}, {.user = "nobody"}), "0");
}

TEST(ChildProcess, kills_descendants_that_left_the_process_group) {
  const disk::TemporaryDirectory directory;
  ChildProcess child;
  child.start({"sh", "-c", "setsid sh -c 'echo $$; exec sleep 100' & wait"}, directory.path("log"));
  child.wait_until([&] { return child.log().ends_with('\n'); });
  child.freeze();
  child.kill();
  EXPECT_EQ(kill(std::stoi(child.log()), 0), -1);
}

TEST(FaultProxy, delivers_a_request_and_drops_its_reply) {
  const std::uint16_t port = free_port();
  const UniqueFd listener = listen_on_loopback(port);
  FaultProxy proxy(port);
  proxy.drop_reply_to("b");
  const UniqueFd client = connect_to_loopback(proxy.port());
  const UniqueFd server(accept(listener.get(), nullptr, nullptr));
  for (char byte : {'a', 'b'}) {
    send(client.get(), &byte, 1, 0);
    EXPECT_EQ(recv(server.get(), &byte, 1, 0), 1);
    send(server.get(), &byte, 1, 0);
    EXPECT_EQ(recv(client.get(), &byte, 1, 0), byte == 'a' ? 1 : 0);
  }
  EXPECT_EQ(proxy.open_connections(), 0u);
}

}  // namespace
}  // namespace skerry::conformance
