// SPDX-License-Identifier: Apache-2.0
#include "platform/scaffold/new_project.h"

#include <vector>

#include "platform/project/project_file.h"
#include "platform/scaffold/service_plan.h"
#include "platform/scaffold/templates.h"
#include "skerry/base/version.h"

namespace skerry::platform::scaffold {
namespace {

namespace fs = std::filesystem;

Result<> check_repository(const NewOptions& options) {
  if (options.git_url.empty() != options.git_tag.empty()) {
    return fail(Error::invalid_argument("--git-url and --git-tag belong together; give both"));
  }
  // The values become quoted arguments in CMakeLists.txt.
  if ((options.git_url + options.git_tag).find_first_of("\"\\$;\r\n") != std::string::npos) {
    return fail(Error::invalid_argument(R"(--git-url and --git-tag cannot contain " \ $ ; or a line break)"));
  }
  return {};
}

/// The service that the instructions speak of. In an empty project, the user adds it first.
ServicePlan first_service(const NewOptions& options) {
  if (options.is_empty) return plan_service("greeter", "http", ServicePlace::kOwnFolder).value();
  return plan_service(options.name, options.kind, ServicePlace::kRoot).value();
}

std::string start_commands(const NewOptions& options) {
  return std::string(options.is_empty ? "skerry add greeter\n" : "") + "skerry dev --watch skerry.yaml";
}

std::vector<FileChange> project_files(const NewOptions& options) {
  const ServicePlan service = first_service(options);
  std::vector<FileChange> files;
  add_templates(files, "common",
                {{"NAME", options.name},
                 {"VERSION", std::string(kVersion)},
                 {"GIT_URL", options.git_url},
                 {"GIT_TAG", options.git_tag},
                 {"SCHEMA", project_file_schema()},
                 {"SERVICE", service.name},
                 {"SOURCES", service.files.front().path.parent_path().string()},
                 {"START", start_commands(options)},
                 {"CALL", service.typescript_call},
                 {"TRY", service.trial}});
  if (options.is_empty) return files;
  for (FileChange& file : files) {
    if (file.path == "CMakeLists.txt") file.text += "\n" + service.cmake_lines;
    if (file.path == "skerry.yaml") file.text = project_file_with(file.text, service).value();
  }
  files.insert(files.end(), service.files.begin(), service.files.end());
  return files;
}

}  // namespace

Result<> create_project(const NewOptions& options, const fs::path& parent) {
  if (auto plan = plan_service(options.name, options.kind, ServicePlace::kRoot); !plan) return fail(std::move(plan));
  if (Result<> checked = check_repository(options); !checked) return checked;
  const fs::path directory = parent / options.name;
  std::error_code ignored;
  const bool existed = fs::exists(fs::symlink_status(directory, ignored));
  if (existed && !(fs::is_directory(directory, ignored) && fs::is_empty(directory, ignored))) {
    return fail(Error::already_exists("{} already exists; choose another name or remove it", directory.string()));
  }
  return apply_changes(directory, project_files(options));
}

std::string first_steps(const NewOptions& options) {
  return fmt::format(
      "Created {0}. To run it:\n\ncd {0}\n{1}\n\nThen, in another terminal:\n\n{2}\n\n"
      "README.md shows how to add services and how to get a TypeScript client.\n",
      options.name, start_commands(options), first_service(options).trial);
}

}  // namespace skerry::platform::scaffold
