// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/direct_calls.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <filesystem>
#include <set>
#include <string>
#include <string_view>

#include "platform/supervisor/tcp_sockets.h"

namespace skerry::platform {
namespace {

// A response that has sent something this recently may not be complete.
constexpr std::chrono::milliseconds kResponsePause{1'000};
constexpr std::chrono::milliseconds kLongestHealthCheck{100};

// The beginning of the kernel's tcp_info. The C library's ends too early, and <linux/tcp.h> conflicts with its header.
struct KernelTcpInfo {
  std::array<std::uint32_t, 6> before_unacked;
  std::uint32_t unacked;
  std::array<std::uint32_t, 4> before_times;
  // In milliseconds before now.
  std::uint32_t last_data_sent;
  std::uint32_t last_ack_sent;
  std::uint32_t last_data_recv;
  std::uint32_t last_ack_recv;
  std::array<std::uint32_t, 15> before_bytes;
  std::uint64_t bytes_acked;
  std::uint64_t bytes_received;
};
static_assert(offsetof(KernelTcpInfo, last_data_recv) == offsetof(tcp_info, tcpi_last_data_recv));

CallState call_state_of(const KernelTcpInfo& info) {
  const std::uint32_t received = info.last_data_recv;
  const std::uint32_t sent = info.last_data_sent;
  if (info.bytes_received == 0) return CallState::kAnswered;
  if (received < sent || (info.bytes_acked == 0 && info.unacked == 0)) return CallState::kUnanswered;
  // A further request would have acknowledged the response.
  const bool was_acknowledged_later = info.last_ack_recv < received;
  return received > sent || was_acknowledged_later ? CallState::kAnswered : CallState::kUnknown;
}

void add_connection(std::string_view message, std::vector<CallerConnection>& found) {
  const auto socket = read_kernel_struct<inet_diag_msg>(message);
  for (skip_netlink_item(message, sizeof socket); message.size() >= sizeof(nlattr);) {
    const auto attribute = read_kernel_struct<nlattr>(message);
    if (attribute.nla_type == INET_DIAG_INFO) {
      const auto info = read_kernel_struct<KernelTcpInfo>(message.substr(sizeof attribute, attribute.nla_len));
      const std::chrono::milliseconds quiet(std::min(info.last_data_recv, info.last_data_sent));
      found.push_back({call_state_of(info), quiet, ntohs(socket.id.idiag_dport)});
    }
    skip_netlink_item(message, attribute.nla_len);
  }
}

// Zero unless the descriptor is an IPv4 socket, which is how this process calls its services.
std::uint16_t socket_port(int descriptor, decltype(&::getsockname) get) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  if (get(descriptor, reinterpret_cast<sockaddr*>(&address), &size) != 0 || address.sin_family != AF_INET) return 0;
  return ntohs(address.sin_port);
}

std::set<std::uint16_t> own_ports_connected_to(std::uint16_t port) {
  std::set<std::uint16_t> ports;
  std::error_code failed;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", failed), end; entry != end; entry.increment(failed)) {
    const std::string name = entry->path().filename().string();
    int descriptor = -1;
    std::from_chars(name.data(), name.data() + name.size(), descriptor);
    if (socket_port(descriptor, ::getpeername) == port) ports.insert(socket_port(descriptor, ::getsockname));
  }
  return ports;
}

}  // namespace

Result<std::vector<CallerConnection>> connections_to(std::uint16_t port, const RelayedCalls& relayed) {
  std::vector<CallerConnection> found;
  const auto add = [&found](std::string_view message) { add_connection(message, found); };
  if (Result<> added = visit_sockets(port, TCP_ESTABLISHED, add); !added) return fail(std::move(added));
  if (found.empty()) return found;
  const std::set<std::uint16_t> own = own_ports_connected_to(port);
  std::erase_if(found, [&](const CallerConnection& one) {
    return own.contains(one.caller_port) && !relayed.contains(one.caller_port);
  });
  for (CallerConnection& one : found) {
    const auto known = relayed.find(one.caller_port);
    if (known != relayed.end() && one.state == CallState::kUnknown) one.state = known->second;
  }
  return found;
}

Result<bool> listens_on_all_addresses(std::uint16_t port) {
  bool is_found = false;
  const auto look = [&is_found](std::string_view message) { is_found = is_found || has_wildcard_address(message); };
  if (Result<> visited = visit_sockets(port, TCP_LISTEN, look); !visited) return fail(std::move(visited));
  return is_found;
}

bool may_carry_a_call(const CallerConnection& connection, const CallRules& rules) {
  if (connection.quiet_for < kResponsePause) return true;
  if (connection.quiet_for >= rules.longest_call) return false;
  if (rules.is_http2 || connection.state == CallState::kUnknown) return !rules.has_fixed_port;
  return connection.state == CallState::kUnanswered;
}

bool carries_a_call(const CallerConnection& connection, const CallRules& rules) {
  return !rules.is_http2 && connection.state == CallState::kUnanswered && connection.quiet_for >= kLongestHealthCheck;
}

}  // namespace skerry::platform
