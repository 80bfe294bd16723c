// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/direct_calls.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "skerry/base/unique_fd.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

sockaddr_in bound_address(const UniqueFd& socket) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  EXPECT_EQ(::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
  return address;
}

void pass_byte(const UniqueFd& from, const UniqueFd& to) {
  char byte = 'x';
  ASSERT_EQ(::write(from.get(), &byte, 1), 1);
  ASSERT_EQ(::read(to.get(), &byte, 1), 1);
}

TEST(DirectCalls, the_kernel_tells_a_waiting_caller_from_an_idle_one) {
  const UniqueFd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  ASSERT_EQ(::bind(listener.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(::listen(listener.get(), 1), 0);
  address = bound_address(listener);
  const UniqueFd caller(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ASSERT_EQ(::connect(caller.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  const UniqueFd program(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  const std::uint16_t port = ntohs(address.sin_port);
  EXPECT_TRUE(connections_to(port, {}).value().empty()) << "this process is no outside caller";

  const RelayedCalls relayed{{ntohs(bound_address(caller).sin_port), CallState::kAnswered}};
  const auto state_after_a_tick = [&] {
    for (;;) {
      const CallerConnection seen = connections_to(port, relayed).value().at(0);
      if (seen.quiet_for > 0ms) return seen.state;
    }
  };
  EXPECT_EQ(state_after_a_tick(), CallState::kAnswered);
  for (int call = 0; call < 2; ++call) {
    pass_byte(caller, program);
    EXPECT_EQ(state_after_a_tick(), CallState::kUnanswered);
    pass_byte(program, caller);
    EXPECT_EQ(state_after_a_tick(), CallState::kAnswered);
  }
  // Within one tick, the kernel cannot tell, but the relay can.
  pass_byte(caller, program);
  pass_byte(program, caller);
  EXPECT_EQ(state_after_a_tick(), CallState::kAnswered);
}

TEST(DirectCalls, a_stop_waits_for_whatever_may_be_a_call_within_its_deadline) {
  const CallRules rules{.longest_call = 15s};
  EXPECT_TRUE(may_carry_a_call({CallState::kUnanswered, 14s}, rules));
  EXPECT_FALSE(may_carry_a_call({CallState::kUnanswered, 15s}, rules));
  EXPECT_TRUE(may_carry_a_call({CallState::kAnswered, 500ms}, rules));
  EXPECT_FALSE(may_carry_a_call({CallState::kAnswered, 2s}, rules));
  EXPECT_TRUE(may_carry_a_call({CallState::kAnswered, 2s}, {.is_http2 = true, .longest_call = 15s}));
  EXPECT_TRUE(may_carry_a_call({CallState::kUnknown, 2s}, rules));
  EXPECT_FALSE(may_carry_a_call({CallState::kUnknown, 2s}, {.has_fixed_port = true, .longest_call = 15s}));
}

TEST(DirectCalls, only_a_certain_call_keeps_a_service_awake) {
  EXPECT_TRUE(carries_a_call({CallState::kUnanswered, 1h}, {}));
  EXPECT_FALSE(carries_a_call({CallState::kUnanswered, 4ms}, {}));
  EXPECT_FALSE(carries_a_call({CallState::kUnknown, 2s}, {}));
  EXPECT_FALSE(carries_a_call({CallState::kUnanswered, 2s}, {.is_http2 = true}));
}

TEST(DirectCalls, the_kernel_tells_a_port_on_all_addresses_from_one_on_loopback) {
  for (const in_addr_t ip : {INADDR_LOOPBACK, INADDR_ANY}) {
    const UniqueFd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(ip)}, .sin_zero = {}};
    ASSERT_EQ(::bind(listener.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    ASSERT_EQ(::listen(listener.get(), 1), 0);
    EXPECT_EQ(listens_on_all_addresses(ntohs(bound_address(listener).sin_port)).value(), ip == INADDR_ANY);
  }
}

}  // namespace
}  // namespace skerry::platform
