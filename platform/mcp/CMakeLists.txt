skerry_library(platform_mcp
  SRCS mcp_server.cc mcp_tools.cc
  DEPS skerry::async skerry::base skerry::http
  TESTS mcp_server_test.cc)
