// SPDX-License-Identifier: Apache-2.0
#include "platform/scaffold/add_service.h"

#include <boost/json/value.hpp>
#include <fcntl.h>
#include <re2/re2.h>
#include <sys/file.h>

#include <string_view>
#include <vector>

#include "platform/scaffold/service_plan.h"
#include "platform/scaffold/yaml_append.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/unique_fd.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::scaffold {
namespace {

namespace fs = std::filesystem;

constexpr const char* kProjectFile = "skerry.yaml";
constexpr const char* kBuildFile = "CMakeLists.txt";

Result<fs::path> find_project(const fs::path& start) {
  std::error_code ignored;
  for (fs::path at = start;; at = at.parent_path()) {
    if (fs::exists(fs::symlink_status(at / kProjectFile, ignored))) return at;
    if (at == at.parent_path()) break;
  }
  return fail(Error::not_found("there is no skerry.yaml in {} or above it; create a project with `skerry new NAME`",
                               start.string()));
}

Result<std::string> read_text(const fs::path& path) { return read_file(path, config::kMaxYamlBytes); }

Result<std::string> read_for_editing(const fs::path& path) {
  Result<std::string> text = read_text(path);
  if (!text) return text;
  std::error_code ignored;
  const auto refuse = [&](std::string_view why) {
    return fail(Error::failed_precondition("{} {}", path.string(), why));
  };
  if (text->contains('\0')) return refuse("is not in UTF-8");
  if (::access(path.c_str(), W_OK) != 0) return refuse("is read-only");
  if (fs::hard_link_count(path, ignored) > 1) return refuse("has a hard link, which would keep the old text");
  return text;
}

bool has_match(const std::string& text, const std::string& pattern) {
  return RE2::PartialMatch(text, RE2(pattern, RE2::Latin1));
}

/// Whether the list at the JSON pointer `list` has a mapping whose `key` is `value`.
bool has_entry(const boost::json::value& root, std::string_view list, std::string_view key, std::string_view value) {
  std::error_code ignored;
  const boost::json::value* entries = root.find_pointer(list, ignored);
  if (entries == nullptr || !entries->is_array()) return false;
  for (const boost::json::value& entry : entries->get_array()) {
    const boost::json::value* found = entry.is_object() ? entry.get_object().if_contains(key) : nullptr;
    if (found != nullptr && found->is_string() && trim_end(found->get_string(), "/") == value) return true;
  }
  return false;
}

Result<FileChange> edit_project_file(const fs::path& root, const ServicePlan& plan) {
  const Result<std::string> text = read_for_editing(root / kProjectFile);
  if (!text) return fail(text.error());
  Result<boost::json::value> project = config::parse_yaml_as_strings(*text);
  if (!project) return fail(std::move(project).error().annotate(kProjectFile));
  if (has_entry(*project, "/services", "name", plan.name)) {
    return fail(Error::already_exists("skerry.yaml already has a service '{}'; choose another name", plan.name));
  }
  for (const std::string& prefix : plan.route_prefixes) {
    if (!has_entry(*project, "/gateway/routes", "path_prefix", prefix)) continue;
    return fail(Error::failed_precondition("skerry.yaml already has a route for {}", prefix));
  }
  Result<std::string> edited = project_file_with(*text, plan);
  if (!edited) return fail(std::move(edited).error().annotate("cannot edit skerry.yaml"));
  return FileChange{kProjectFile, *std::move(edited), *text};
}

Result<FileChange> edit_build_file(const fs::path& root, const ServicePlan& plan) {
  const Result<std::string> text = read_for_editing(root / kBuildFile);
  if (!text) return fail(text.error());
  if (!has_match(*text, "(?im)^[^#\n]*skerry")) {
    return fail(Error::failed_precondition("CMakeLists.txt lacks find_package(skerry CONFIG REQUIRED)"));
  }
  if (!has_match(read_text(root / "CMakePresets.json").value_or(""), R"("name"\s*:\s*"debug")")) {
    return fail(Error::failed_precondition(
        "there is no preset 'debug' in CMakePresets.json, so `program` and `build` below need your own build folder"));
  }
  const std::string definition =
      R"((?m)^\s*(?i:add_executable|add_library|add_custom_target|skerry_add_service|skerry_proto_library)\s*\(\s*"?)";
  for (const std::string& target : plan.targets) {
    if (!has_match(*text, definition + target + R"(["\s)])")) continue;
    return fail(Error::already_exists("CMakeLists.txt already has a target '{}'; choose another name", target));
  }
  const std::string lines = (text->ends_with('\n') ? "\n" : "\n\n") + plan.cmake_lines;
  return FileChange{kBuildFile, *text + with_line_endings_of(*text, lines), *text};
}

std::string lines_to_add(const ServicePlan& plan) {
  return fmt::format("Add this to the end of CMakeLists.txt:\n\n{}\nAdd these entries to skerry.yaml:\n\n{}",
                     plan.cmake_lines, project_file_with("", plan).value());
}

Result<std::vector<FileChange>> changes_for(const AddOptions& options, const fs::path& root, const ServicePlan& plan) {
  std::error_code ignored;
  for (const FileChange& file : plan.files) {
    if (!fs::exists(fs::symlink_status(root / file.path, ignored))) continue;
    return fail(Error::already_exists("{} already exists; choose another name", (root / file.path).string()));
  }
  std::vector<FileChange> changes = plan.files;
  if (options.no_edit) return changes;
  if (!fs::exists(root / kBuildFile, ignored)) {
    return fail(Error::not_found(
        "{0} has no CMakeLists.txt beside skerry.yaml. To give the service a build of its own, run `skerry new {1} "
        "--kind {2}` there, copy the routes and the service from {1}/skerry.yaml, and put `{1}/` before `program` and "
        "`cd {1} &&` before `build`",
        root.string(), options.name, options.kind));
  }
  for (const auto edit : {edit_build_file, edit_project_file}) {
    Result<FileChange> change = edit(root, plan);
    if (!change && change.error().code() == Code::kAlreadyExists) return fail(std::move(change));
    if (!change) {
      return fail(Error::failed_precondition(
          "{}\nNothing was changed. Run `skerry add {} --kind {} --no-edit` to write the sources.\n{}",
          change.error().message(), options.name, options.kind, trim_end(lines_to_add(plan), "\n")));
    }
    changes.push_back(*std::move(change));
  }
  return changes;
}

std::string next_steps(const AddOptions& options, const fs::path& root, const ServicePlan& plan) {
  std::string text = fmt::format("Added {} to {}:\n\n", plan.name, root.string());
  for (const FileChange& file : plan.files) text += file.path.string() + "\n";
  text += options.no_edit ? "\n" + lines_to_add(plan) : "CMakeLists.txt (edited)\nskerry.yaml (edited)\n";
  return text + fmt::format("\nStart or restart `skerry dev --watch skerry.yaml`. Then, in another terminal:\n\n{}\n",
                            plan.trial);
}

}  // namespace

Result<std::string> add_service(const AddOptions& options, const fs::path& directory) {
  const Result<fs::path> root = find_project(directory);
  const Result<ServicePlan> plan = plan_service(options.name, options.kind, ServicePlace::kOwnFolder);
  if (!plan) return fail(plan.error());
  if (!root) return fail(root.error());
  // Of two commands at once, one would otherwise lose its edits. A file system without locks is no reason to refuse.
  const UniqueFd lock(::open(root->c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (lock) ::flock(lock.get(), LOCK_EX);
  const Result<std::vector<FileChange>> changes = changes_for(options, *root, *plan);
  if (!changes) return fail(changes.error());
  if (const Result<> applied = apply_changes(*root, *changes); !applied) {
    return fail(Error::make(applied.error().code(), "{}; nothing was changed", applied.error().message()));
  }
  return next_steps(options, *root, *plan);
}

}  // namespace skerry::platform::scaffold
