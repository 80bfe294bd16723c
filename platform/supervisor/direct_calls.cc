// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/direct_calls.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "skerry/base/error.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform {
namespace {

// The kernel fills at most 32 KiB at a time.
constexpr std::size_t kDiagnosticsBufferBytes = 32 * 1024;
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

// Fields beyond the end of `bytes` are zero.
template <class T>
T read_kernel_struct(std::string_view bytes) {
  T value{};
  bytes.copy(reinterpret_cast<char*>(&value), sizeof value);
  return value;
}

void skip_netlink_item(std::string_view& bytes, std::size_t length) {
  bytes.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(std::max<std::size_t>(length, 1)), bytes.size()));
}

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

using VisitSocket = std::function<void(std::string_view message)>;

Result<> visit_sockets_of(std::uint8_t family, std::uint16_t port, unsigned state, const VisitSocket& visit) {
  constexpr const char* kWhat = "cannot list TCP connections";
  const UniqueFd kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  struct {
    nlmsghdr header;
    inet_diag_req_v2 filter;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  request.filter.sdiag_family = family;
  request.filter.sdiag_protocol = IPPROTO_TCP;
  request.filter.idiag_ext = 1U << (INET_DIAG_INFO - 1U);
  request.filter.idiag_states = 1U << state;
  request.filter.id.idiag_sport = htons(port);
  if (!kernel || ::send(kernel.get(), &request, sizeof request, 0) < 0) return fail(system_error(errno, kWhat));
  std::string buffer(kDiagnosticsBufferBytes, '\0');
  for (;;) {
    const ssize_t size = ::recv(kernel.get(), buffer.data(), buffer.size(), 0);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return fail(system_error(errno, kWhat));
    for (std::string_view rest(buffer.data(), static_cast<std::size_t>(size)); rest.size() >= sizeof(nlmsghdr);) {
      const auto header = read_kernel_struct<nlmsghdr>(rest);
      const std::string_view message = rest.substr(sizeof header, header.nlmsg_len - sizeof header);
      if (header.nlmsg_type == NLMSG_DONE || header.nlmsg_type == NLMSG_ERROR) {
        const int error = -read_kernel_struct<int>(message);
        if (error != 0) return fail(system_error(error, kWhat));
        return {};
      }
      visit(message);
      skip_netlink_item(rest, header.nlmsg_len);
    }
  }
}

Result<> visit_sockets(std::uint16_t port, unsigned state, const VisitSocket& visit) {
  // A program that listens on both families has IPv6 sockets for its IPv4 callers. A kernel may lack IPv6.
  (void)visit_sockets_of(AF_INET6, port, state, visit);
  return visit_sockets_of(AF_INET, port, state, visit);
}

// 0.0.0.0, :: or ::ffff:0.0.0.0.
bool has_wildcard_address(std::string_view message) {
  const auto socket = read_kernel_struct<inet_diag_msg>(message);
  const auto& words = socket.id.idiag_src;
  return words[0] == 0 && words[1] == 0 && (words[2] == 0 || words[2] == htonl(0xffff)) && words[3] == 0;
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
