// SPDX-License-Identifier: Apache-2.0
//
// The server side of the Model Context Protocol (modelcontextprotocol.io), revisions 2024-11-05 to 2026-07-28, with the
// tools of mcp_tools.h. It keeps no state between messages.
#pragma once

#include <cstddef>
#include <string>

#include "platform/mcp/mcp_tools.h"
#include "skerry/async/task.h"

namespace skerry::platform {

inline constexpr std::size_t kMaxMcpMessageBytes = std::size_t{1} << 20;

/// Answers one line of JSON-RPC with one line, without the line break. Returns an empty string if the message needs no
/// response.
Task<std::string> answer_mcp(std::string line, ReadApi read);

}  // namespace skerry::platform
