# The clients of the dashboard's API (`skerry ctl status`, `search`, `changes`, `get` and `skerry mcp`), and
# `skerry dashboard`.
skerry_library(cmd_console
  SRCS console_commands.cc dashboard_command.cc mcp_server.cc mcp_tools.cc status_text.cc
  DEPS skerry::cmd_ctl
  TESTS mcp_server_test.cc)
