// SPDX-License-Identifier: Apache-2.0
//
// skerry-check-awaits: refuses the statements with co_await that GCC 16 may compile wrongly. It runs before anything of
// Skerry is compiled, so it uses only the standard library.
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>

#include "cmd/skerry-check-awaits/rules.h"

namespace skerry::check_awaits {
namespace {

constexpr const char* kUsage = R"(Usage: skerry-check-awaits FILE...
       skerry-check-awaits -- COMPILER ARGUMENT...

Reports the statements with co_await that GCC 16 may compile wrongly, each with a safe spelling. Also reports
a dropped `co_await task.result()` and a forgotten co_return, which GCC accepts in silence.

The first form checks sources and headers. The second goes before a compiler's command, as ccache does: it runs the
command, checks the source, and deletes the object file if there is a fault. With -MD or -MMD, it also checks the
included headers, except the system's, the compiler's and those in a folder named by -isystem.

Exit code: 0 without faults, 1 with faults, 2 if the check could not run; or that of the compiler, if it fails.
)";

// Ends the program with the reason in errno.
[[noreturn]] void give_up(const std::string& what) {
  std::perror(("skerry-check-awaits: " + what).c_str());
  std::_Exit(2);
}

std::string contents_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) give_up("cannot read " + path);
  return {std::istreambuf_iterator<char>(file), {}};
}

// Prints the faults, and returns whether there are none.
bool check(const std::vector<std::string>& paths) {
  std::vector<std::string> texts;
  std::ranges::transform(paths, std::back_inserter(texts), contents_of);
  Reader reader;
  for (const std::string& text : texts) reader.define_macros(text);
  std::string report;
  for (size_t i = 0; i < paths.size(); ++i) {
    if (!reader.may_await(texts[i])) continue;
    for (const Fault& fault : find_faults(reader.read(texts[i]))) {
      const std::string place = paths[i] + ":" + std::to_string(fault.line) + ": ";
      report.append(place).append("error: ").append(fault.problem).append(" [skerry-check-awaits]\n");
      report.append(place).append("note: ").append(fault.safe_spelling).append("\n");
    }
  }
  std::fputs(report.c_str(), stderr);
  return report.empty();
}

// The prerequisites of the first rule in a dependency file, which has Make's syntax.
std::vector<std::string> prerequisites(std::string_view rule) {
  std::vector<std::string> paths(1);
  for (size_t i = std::min(rule.find(": "), rule.size()) + 1; i < rule.size() && rule[i] != '\n'; ++i) {
    const std::string_view pair = rule.substr(i, 2);
    if (pair == "\\ " || pair == "\\#" || pair == "$$") {
      paths.back() += rule[++i];
    } else if (pair == "\\\n") {
      ++i;
    } else if (rule[i] == ' ') {
      paths.emplace_back();
    } else {
      paths.back() += rule[i];
    }
  }
  std::erase(paths, "");
  return paths;
}

// What a compiler's command reads and writes.
struct Compilation {
  explicit Compilation(std::span<char*> command) {
    bool lists_headers = false;
    for (size_t i = 1; i < command.size(); ++i) {
      const std::string_view argument = command[i];
      const auto value_of = [&](std::string_view option) -> std::string {
        if (argument != option) return std::string(argument.substr(option.size()));
        return i + 1 < command.size() ? command[++i] : "";
      };
      if (argument.starts_with("-o")) {
        output = value_of("-o");
      } else if (argument.starts_with("-MF")) {
        dependency_file = value_of("-MF");
      } else if (argument.starts_with("-isystem")) {
        system_folders.push_back(value_of("-isystem") + "/");
      } else if (argument == "-MD" || argument == "-MMD") {
        lists_headers = true;
      } else if (std::ranges::any_of(kSourceEndings, [&](auto ending) { return argument.ends_with(ending); })) {
        if (!argument.starts_with('-')) sources.emplace_back(argument);
      }
    }
    if (lists_headers && dependency_file.empty() && !output.empty()) {
      dependency_file = output.substr(0, output.rfind('.')) + ".d";
    }
  }

  // The source and its headers, once the compiler has run.
  std::vector<std::string> files_read() const {
    if (dependency_file.empty()) return sources;
    std::vector<std::string> files = prerequisites(contents_of(dependency_file));
    std::erase_if(files, [&](const std::string& file) {
      return file.ends_with(".gch") || (is_system_header(file) && !std::ranges::contains(sources, file));
    });
    return files;
  }

  bool is_system_header(std::string_view file) const {
    return file.contains("/usr/include/") || file.contains("/usr/local/include/") || file.contains("/include/c++/") ||
           file.contains("/lib/gcc/") ||
           std::ranges::any_of(system_folders, [&](const std::string& folder) { return file.starts_with(folder); });
  }

  static constexpr std::string_view kSourceEndings[] = {".cc", ".cpp", ".cxx", ".c++", ".C", ".cppm", ".ixx"};

  std::vector<std::string> sources;
  std::vector<std::string> system_folders;
  std::string dependency_file;
  std::string output;
};

int exit_code_of(char** command) {
  pid_t child = 0;
  errno = posix_spawnp(&child, command[0], nullptr, nullptr, command, environ);
  if (errno != 0) give_up(std::string("cannot run ") + command[0]);
  int status = 0;
  if (waitpid(child, &status, 0) < 0) give_up("cannot wait for the compiler");
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

// A null pointer follows `command`, as it does in argv.
int compile_and_check(std::span<char*> command) {
  const Compilation compilation(command);
  if (const int failure = exit_code_of(command.data())) {
    // Some of the faults crash the compiler, whose message does not say what to write instead.
    check(compilation.sources);
    return failure;
  }
  if (check(compilation.files_read())) return 0;
  // Otherwise the next build would take the object for up to date. Only a file: the output may be /dev/null.
  if (!compilation.output.starts_with("/dev/")) std::remove(compilation.output.c_str());
  return 1;
}

int run(std::span<char*> arguments) {
  const std::string_view first = arguments.empty() ? "" : arguments[0];
  if (first == "--" && arguments.size() > 1) return compile_and_check(arguments.subspan(1));
  if (first.empty() || first.starts_with('-')) {
    std::fputs(kUsage, first == "--help" ? stdout : stderr);
    return first == "--help" ? 0 : 2;
  }
  return check({arguments.begin(), arguments.end()}) ? 0 : 1;
}

}  // namespace
}  // namespace skerry::check_awaits

int main(int argc, char** argv) { return skerry::check_awaits::run(std::span(argv + 1, argv + argc)); }
