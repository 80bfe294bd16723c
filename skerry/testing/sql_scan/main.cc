// SPDX-License-Identifier: Apache-2.0
//
// The program that cmake/skerry_service.cmake builds in a project. Its arguments are the file to write, the source to
// read, and 1 if that is compiled or 0 if its calls can only be listed. FILE.d gets the headers that it has read.
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <span>
#include <string>
#include <string_view>

#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/testing/sql_scan/rewrite.h"

namespace {

constexpr std::size_t kMaxSourceBytes = std::size_t{1} << 30;

std::string for_make(std::string_view path) {
  std::string escaped;
  for (const char c : path) escaped.append(c == ' ' || c == '#' ? "\\" : c == '$' ? "$" : "") += c;
  return escaped;
}

}  // namespace

int main(int argc, char** argv) {
  namespace sql_scan = skerry::testing::sql_scan;
  const std::span<char*> arguments(argv, static_cast<std::size_t>(argc));
  if (arguments.size() != 4) return 2;
  const std::string copy = arguments[1];
  const std::filesystem::path path = arguments[2];
  const skerry::Result<std::string> source = skerry::read_file(path, kMaxSourceBytes);
  std::ofstream output(copy, std::ios::binary);
  std::ofstream dependencies(copy + ".d");
  dependencies << for_make(copy) << ':';
  for (const std::string& name : sql_scan::quoted_includes(source.value_or(""))) {
    const std::string header = (path.parent_path() / name).lexically_normal();
    const skerry::Result<std::string> content = skerry::read_file(header, kMaxSourceBytes);
    if (!content) continue;
    output << sql_scan::with_noted_sql(header, *content, false);
    dependencies << ' ' << for_make(header);
  }
  output << sql_scan::with_noted_sql(path.native(), source.value_or(""), arguments[3][0] == '1') << std::flush;
  dependencies << '\n' << std::flush;
  if (source && output && dependencies) return 0;
  skerry::print_to(stderr, "cannot {} {}\n", source ? "write" : "read", source ? copy : path.native());
  return 1;
}
