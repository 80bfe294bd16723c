// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/new/new_command.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <map>
#include <set>
#include <string_view>

#include "platform/project/project_file.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/version.h"

namespace skerry::cmd {
namespace {

namespace fs = std::filesystem;

struct Template {
  std::string_view kind;
  std::string_view path;
  std::string_view text;
};

constexpr Template kTemplates[] = {
#include "project_templates.inc"
};

constexpr std::size_t kMaxNameBytes = 63;
/// Targets of CMake, Ninja and Skerry, directories of the build, and the platform's own name in the registry.
constexpr std::array<std::string_view, 11> kReservedNames{
    "all",     "clean",    "gateway",           "generated", "help", "install",
    "package", "programs", "protoc-gen-skerry", "skerry",    "test"};

bool is_lower(char c) { return c >= 'a' && c <= 'z'; }

Result<> check_name(std::string_view name) {
  const auto allowed = [](char c) { return is_lower(c) || (c >= '0' && c <= '9') || c == '-'; };
  if (name.empty() || name.size() > kMaxNameBytes || !is_lower(name.front()) || name.ends_with('-') ||
      name.contains("--") || !std::ranges::all_of(name, allowed)) {
    return fail(Error::invalid_argument(
        "invalid name '{}': use up to {} lower-case letters, digits and single hyphens, starting with a letter, as in "
        "order-history",
        name, kMaxNameBytes));
  }
  if (std::ranges::find(kReservedNames, name) != kReservedNames.end()) {
    return fail(Error::invalid_argument("the name '{0}' is reserved; choose another, such as my-{0}", name));
  }
  return {};
}

Result<> check_options(const NewOptions& options) {
  if (Result<> named = check_name(options.name); !named) return named;
  if (options.kind != "http" && options.kind != "grpc" && options.kind != "events") {
    return fail(Error::invalid_argument("--kind: expected http, grpc or events, got '{}'", options.kind));
  }
  if (options.git_url.empty() != options.git_tag.empty()) {
    return fail(Error::invalid_argument("--git-url and --git-tag belong together; give both"));
  }
  // The values become quoted arguments in CMakeLists.txt.
  if ((options.git_url + options.git_tag).find_first_of("\"\\$;\r\n") != std::string::npos) {
    return fail(Error::invalid_argument(R"(--git-url and --git-tag cannot contain " \ $ ; or a line break)"));
  }
  return {};
}

/// "OrderHistoryService" for "order-history", the name under which Service::client looks that interface up.
std::string interface_name(std::string_view name) {
  std::string words;
  for (bool starts_word = true; const char c : name) {
    if (c != '-') words += starts_word ? to_upper(c) : c;
    starts_word = c == '-';
  }
  return words + "Service";
}

using Placeholders = std::map<std::string, std::string, std::less<>>;

Placeholders placeholders_of(const NewOptions& options) {
  const std::string& name = options.name;
  // The suffix keeps a name such as "new" from becoming a C++ namespace.
  std::string package = name + "_api";
  std::ranges::replace(package, '-', '_');
  const auto route = [&](std::string_view prefix) {
    return fmt::format("    - {{path_prefix: {}, service: {}}}", prefix, name);
  };
  const auto link = [&](std::string_view targets) {
    return fmt::format("target_link_libraries({}_lib PUBLIC {})", name, targets);
  };
  Placeholders values{{"NAME", name},
                      {"VERSION", std::string(kVersion)},
                      {"GIT_URL", options.git_url},
                      {"GIT_TAG", options.git_tag},
                      {"SCHEMA", platform::project_file_schema()},
                      {"PACKAGE", package},
                      {"INTERFACE", interface_name(name)},
                      {"LINK", link("skerry::service")},
                      {"ROUTES", route("/hello")},
                      {"CALL", R"("/hello/{name}", { params: { path: { name: "world" } } })"},
                      {"TRY", "curl http://127.0.0.1:8080/hello/world"}};
  if (options.kind == "grpc") {
    values["LINK"] = fmt::format("skerry_proto_library({} ROOT proto PROTOS proto/api.proto GRPC)\n{}", package,
                                 link(package + " skerry::service"));
    values["ROUTES"] += "\n" + route(fmt::format("/{}.{}", package, interface_name(name)));
  } else if (options.kind == "events") {
    values["LINK"] = link("skerry::service_events");
    values["ROUTES"] = route("/notes");
    values["CALL"] = R"("/notes")";
    values["TRY"] = R"(curl --json '{"text":"buy milk"}' http://127.0.0.1:8080/notes)"
                    "\ncurl http://127.0.0.1:8080/notes";
  }
  return values;
}

/// Replaces each @KEY@. Values are not searched for further placeholders.
std::string fill_in(std::string_view text, const Placeholders& values) {
  std::string filled;
  for (std::size_t open = text.find('@'); open != std::string_view::npos; open = text.find('@')) {
    filled += text.substr(0, open);
    text.remove_prefix(open + 1);
    const auto found = values.find(text.substr(0, text.find('@')));
    const bool is_known = found != values.end() && text.contains('@');
    filled += is_known ? found->second : "@";
    if (is_known) text.remove_prefix(found->first.size() + 1);
  }
  return filled += text;
}

Result<> write_file(const fs::path& path, const std::string& text) {
  std::error_code failed;
  fs::create_directories(path.parent_path(), failed);
  if (failed) return fail(system_error(failed.value(), "cannot create " + path.parent_path().string()));
  std::ofstream file(path, std::ios::binary);
  file << text;
  file.close();
  if (!file) return fail(system_error(errno, "cannot write " + path.string()));
  return {};
}

}  // namespace

Result<> create_project(const NewOptions& options, const fs::path& parent) {
  if (Result<> checked = check_options(options); !checked) return checked;
  const fs::path directory = parent / options.name;
  std::error_code ignored;
  const bool existed = fs::exists(fs::symlink_status(directory, ignored));
  if (existed && !(fs::is_directory(directory, ignored) && fs::is_empty(directory, ignored))) {
    return fail(Error::already_exists("{} already exists; choose another name or remove it", directory.string()));
  }
  const Placeholders values = placeholders_of(options);
  std::set<fs::path> created;
  for (const Template& file : kTemplates) {
    if (file.kind != "common" && file.kind != options.kind) continue;
    created.insert(existed ? directory / file.path.substr(0, file.path.find('/')) : directory);
    Result<> written = write_file(directory / file.path, fill_in(file.text, values));
    if (written) continue;
    for (const fs::path& path : created) fs::remove_all(path, ignored);
    return written;
  }
  return {};
}

int run_new(const NewOptions& options) {
  if (const Result<> created = create_project(options, {}); !created) {
    print_to(stderr, "skerry new: {}\n", created.error().message());
    return created.error().code() == Code::kInvalidArgument ? 2 : 1;
  }
  print_to(stdout,
           "Created {0}. To run it:\n\ncd {0}\nskerry dev --watch skerry.yaml\n\nThen, in another terminal:\n\n{1}\n",
           options.name, placeholders_of(options).at("TRY"));
  return 0;
}

}  // namespace skerry::cmd
