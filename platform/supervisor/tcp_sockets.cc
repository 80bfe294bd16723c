// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/tcp_sockets.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <string>

#include "skerry/base/error.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform {
namespace {

// The kernel fills at most 32 KiB at a time.
constexpr std::size_t kDiagnosticsBufferBytes = 32 * 1024;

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

}  // namespace

Result<> visit_sockets(std::uint16_t port, unsigned state, const VisitSocket& visit) {
  // A program that listens on both families has IPv6 sockets for its IPv4 callers. A kernel may lack IPv6.
  (void)visit_sockets_of(AF_INET6, port, state, visit);
  return visit_sockets_of(AF_INET, port, state, visit);
}

bool has_wildcard_address(std::string_view message) {
  const auto socket = read_kernel_struct<inet_diag_msg>(message);
  const auto& words = socket.id.idiag_src;
  return words[0] == 0 && words[1] == 0 && (words[2] == 0 || words[2] == htonl(0xffff)) && words[3] == 0;
}

void skip_netlink_item(std::string_view& bytes, std::size_t length) {
  bytes.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(std::max<std::size_t>(length, 1)), bytes.size()));
}

}  // namespace skerry::platform
