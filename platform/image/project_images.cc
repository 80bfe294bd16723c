// SPDX-License-Identifier: Apache-2.0
#include "platform/image/project_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "platform/hosting/this_program.h"
#include "platform/image/oci_archive.h"
#include "platform/image/system_files.h"
#include "platform/project/project_file.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform {
namespace {

constexpr const char* kOwnImage = "skerry";

/// The path of each image's program.
using ProgramPaths = std::map<std::string, std::string>;

Result<ProgramPaths> chosen_programs(const ImageOptions& options, std::set<std::string>& warnings) {
  const Result<ProjectFile> project = read_project_file(options.project_file, ProjectUse::kManifests);
  if (!project) return fail(project.error());
  const auto is_chosen = [&](const std::string& name) {
    return options.names.empty() || std::ranges::count(options.names, name) > 0;
  };
  ProgramPaths programs;
  if (is_chosen(kOwnImage)) programs[kOwnImage] = this_program().string();
  for (const ServiceEntry& service : project->services) {
    if (!is_chosen(service.name)) continue;
    if (service.name == kOwnImage) {
      return fail(Error::invalid_argument("rename the service skerry: the platform's image has that name"));
    }
    if (service.program.empty()) {
      const std::string problem = service.name + " is a command, so build its image with the tools of its language";
      if (!options.names.empty()) return fail(Error::invalid_argument("{}", problem));
      warnings.insert(problem);
      continue;
    }
    Result<std::string> path = find_program(service.program, options.project_file);
    if (!path) return fail(std::move(path));
    programs[service.name] = *std::move(path);
  }
  for (const std::string& name : options.names) {
    if (!programs.contains(name)) return fail(Error::invalid_argument("the project file has no service \"{}\"", name));
  }
  return programs;
}

// A file of that name would hide the whole directory.
bool is_system_directory(const std::string& path, const image::Files& base) {
  if (path == "usr/bin" || path == "usr/lib" || path == "lib" || path == "lib64") return true;
  const auto next = base.lower_bound(path + "/");
  return next != base.end() && next->first.starts_with(path + "/");
}

bool holds_path(const std::string& folder, const std::string& path) {
  std::error_code ignored;
  const auto whole = [&](const std::string& one) {
    return (std::filesystem::weakly_canonical(std::filesystem::absolute(one, ignored), ignored) / "").string();
  };
  return whole(path).starts_with(whole(folder));
}

Result<> check_copied_names(const image::Files& files, const ProgramPaths& programs) {
  for (const auto& [path, file] : files) {
    const std::filesystem::path whole = "/" + path;
    if (whole.string().contains("/.wh."))
      return fail(
          Error::invalid_argument("--copy: in an image, {} would mark a deleted file; rename it", whole.string()));
    if (whole.parent_path() == "/usr/bin" && whole.filename() != kOwnImage && programs.contains(whole.filename()))
      return fail(Error::invalid_argument("--copy: {} is the path of a service's program", whole.string()));
    if (whole.filename() == ".env" || whole.extension() == ".env" || path.ends_with("/.git/"))
      return fail(Error::invalid_argument(
          "--copy: everyone who can pull the images could read {}; copy only what the services need", whole.string()));
  }
  return {};
}

Result<image::Files> copied_files(const ImageOptions& options, const image::Files& base) {
  image::Files files;
  for (const std::string& copy : options.copies) {
    const std::size_t colon = copy.rfind(":/");
    const std::string target = colon == std::string::npos ? "" : copy.substr(colon + 1);
    const std::string relative = std::filesystem::path(target).lexically_normal().relative_path().string();
    if (relative.empty() || relative.ends_with('/') || is_system_directory(relative, base)) {
      return fail(Error::invalid_argument(
          "--copy {}: expected SOURCE:/PATH with the whole path of the copy, as in static:/srv/static", copy));
    }
    if (relative.starts_with("data/") || relative.starts_with("tmp/")) {
      return fail(Error::invalid_argument("--copy {}: a pod's volumes hide /data and /tmp; copy it below /srv", copy));
    }
    if (holds_path(copy.substr(0, colon), options.output)) {
      return fail(
          Error::invalid_argument("--copy {}: each image would hold the earlier ones; choose another --output", copy));
    }
    Result<> copied = image::copy_into(files, copy.substr(0, colon), target);
    if (!copied) return fail(std::move(copied).error().annotate("--copy"));
  }
  return files;
}

// With the layers of the libraries and of the program.
Result<image::Image> image_of_program(std::string pattern, const std::string& name, const std::string& path,
                                      std::set<std::string>& warnings) {
  constexpr std::string_view kPlaceholder = "{name}";
  if (pattern.contains(kPlaceholder)) pattern.replace(pattern.find(kPlaceholder), kPlaceholder.size(), name);
  Result<image::ImageName> named = image::ImageName::parse(pattern);
  if (!named) return fail(std::move(named).error().annotate("--image"));
  Result<std::string> bytes = image::read_layer_file(path);
  if (!bytes) return fail(std::move(bytes));
  Result<image::ElfProgram> program = image::read_elf_program(*bytes);
  if (!program) return fail(std::move(program).error().annotate(path));
  // A program may find its libraries relative to its real place.
  std::error_code error;
  const std::string real_path = std::filesystem::canonical(path, error).string();
  Result<image::Files> libraries = image::libraries_of(error ? path : real_path, *bytes, *program, warnings);
  if (!libraries) return fail(std::move(libraries).error().annotate(path));
  image::Image made{
      .name = *std::move(named),
      .architecture = program->architecture,
      .entry_point = "/usr/bin/" + name,
      .variables = {"PATH=/usr/bin", "SKERRY_DATA=/data", fmt::format("LD_LIBRARY_PATH={}", image::kLibraryFolder),
                    fmt::format("SSL_CERT_FILE={}", image::kAuthoritiesFile)}};
  made.layers.push_back(*std::move(libraries));
  made.layers.emplace_back()[made.entry_point.substr(1)] = {*std::move(bytes), image::kExecutableMode};
  return made;
}

}  // namespace

Result<std::set<std::string>> write_images(const ImageOptions& options,
                                           const std::function<void(const WrittenImage&)>& on_written) {
  std::set<std::string> warnings;
  const Result<ProgramPaths> programs = chosen_programs(options, warnings);
  if (!programs) return fail(programs.error());
  if (programs->size() > 1 && !options.image.contains("{name}")) {
    return fail(Error::invalid_argument("--image: several images need {{name}}, as in registry.example/{{name}}:1.0"));
  }
  const Result<image::Files> base = image::base_files(warnings);
  if (!base) return fail(base.error());
  const Result<image::Files> copies = copied_files(options, *base);
  if (!copies) return fail(copies.error());
  if (Result<> fits = check_copied_names(*copies, *programs); !fits) return fail(std::move(fits));
  image::ImagePacker packer;
  // Reading the programs twice keeps only one of them in memory.
  for (const bool is_trial : {true, false}) {
    for (const auto& [name, path] : *programs) {
      Result<image::Image> made = image_of_program(options.image, name, path, warnings);
      if (!made) return fail(std::move(made));
      if (is_trial) continue;
      made->layers.insert(made->layers.begin(), *base);
      if (name != kOwnImage) made->layers.insert(made->layers.end() - 1, *copies);
      const std::string file = (std::filesystem::path(options.output) / (name + ".tar")).string();
      const std::string full_name = made->name.text();
      const image::ImageArchive archive = packer.pack(*std::move(made));
      if (Result<> saved = disk::internal::replace_file(file, archive.bytes); !saved) return fail(std::move(saved));
      on_written({file, full_name, archive.digest});
    }
  }
  return warnings;
}

}  // namespace skerry::platform
