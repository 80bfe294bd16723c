// SPDX-License-Identifier: Apache-2.0
//
// The program that cmake/skerry_service.cmake builds in a project. Its arguments are the file to write, the file to
// read, and 1 if that is compiled or 0 if its calls can only be listed.
#include <cstddef>
#include <cstdio>
#include <fstream>
#include <span>
#include <sstream>

#include "skerry/base/internal/standard_streams.h"
#include "skerry/testing/sql_scan/rewrite.h"

int main(int argc, char** argv) {
  const std::span<char*> arguments(argv, static_cast<std::size_t>(argc));
  if (arguments.size() != 4) return 2;
  const std::ifstream input(arguments[2], std::ios::binary);
  std::ostringstream source;
  source << input.rdbuf();
  std::ofstream output(arguments[1], std::ios::binary);
  output << skerry::testing::sql_scan::with_noted_sql(arguments[2], source.str(), arguments[3][0] == '1') << std::flush;
  if (input && output) return 0;
  skerry::print_to(stderr, "cannot {} {}\n", input ? "write" : "read", arguments[input ? 1 : 2]);
  return 1;
}
