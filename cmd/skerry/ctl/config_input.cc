// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/config_input.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "cmd/skerry/ctl/config_fields.h"

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/utf8.h"
#include "skerry/config/internal/document_checks.h"

namespace skerry::cmd {
namespace {

constexpr std::size_t kMaxConfigInputBytes = std::size_t{256} << 20;

Result<config::Format> format_of_file(const std::string& file, std::optional<config::Format> current,
                                      std::string_view text) {
  if (const std::optional<config::Format> format = config::internal::format_by_extension(file)) return *format;
  if (current) return *current;
  if (std::filesystem::path(file).has_extension()) return config::Format::kText;
  if (parse_json_value(without_bom(text))) return config::Format::kJson;
  return fail(Error::invalid_argument("cannot tell the format of the document; pass --format"));
}

}  // namespace

Result<std::string> read_config_input(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> opened(path == "-" ? nullptr : std::fopen(path.c_str(), "rbe"),
                                                               &std::fclose);
  std::FILE* file = path == "-" ? stdin : opened.get();
  std::string bytes;
  std::array<char, 16 * 1024> buffer;
  while (file != nullptr && std::ferror(file) == 0 && std::feof(file) == 0) {
    bytes.append(buffer.data(), std::fread(buffer.data(), 1, buffer.size(), file));
    if (bytes.size() > kMaxConfigInputBytes) {
      return fail(Error::invalid_argument("{} is longer than {} bytes", path, kMaxConfigInputBytes));
    }
  }
  if (file == nullptr || std::ferror(file) != 0) return fail(system_error(errno, "cannot read " + path));
  return bytes;
}

Result<config::ConfigKey> parse_document_name(const std::string& name) {
  if (name.starts_with(config::kConfigRoot)) return config::ConfigKey::parse(name);
  const auto slashes = std::ranges::count(name, '/');
  const std::string_view defaults = slashes == 0 ? "public/default/" : slashes == 1 ? "public/" : "";
  Result<config::ConfigKey> key = config::ConfigKey::parse(fmt::format("{}{}{}", config::kConfigRoot, defaults, name));
  if (!key) return fail(std::move(key).error().annotate("expected [[NAMESPACE/]GROUP/]DATA_ID"));
  return key;
}

Result<std::string> parse_document_scope(std::string prefix) {
  if (!prefix.empty() && !prefix.ends_with('/')) prefix += '/';
  if (prefix.starts_with('/') || std::ranges::count(prefix, '/') > 2) {
    return fail(Error::invalid_argument("expected NAMESPACE or NAMESPACE/GROUP, such as public/shop"));
  }
  return prefix;
}

Task<config::Document> read_config_document(ConfigArguments arguments, config::KeyRing keys,
                                            std::optional<config::Document> current) {
  const bool is_assignment = !arguments.assignments.empty();
  Result<std::string> input =
      is_assignment ? assign_fields(current, arguments.assignments) : read_config_input(arguments.file);
  std::string text = co_await std::move(input);
  if (!is_utf8(text) || text.contains('\0')) text = co_await decode_saved_text(text);
  if (text.empty() && !arguments.force) {
    co_return Error::invalid_argument("the document is empty; pass --force to publish it, or use `delete`");
  }
  const auto current_format = current ? std::optional(current->format) : std::nullopt;
  Result<config::Format> chosen = arguments.format.empty() ? format_of_file(arguments.file, current_format, text)
                                                           : parse_json<config::Format>(to_json(arguments.format));
  const config::Format format = co_await std::move(chosen);
  const std::filesystem::path folder = std::filesystem::path(arguments.file).parent_path();
  text = co_await keys.encrypt_references(text, folder, current ? current->text : "");
  co_return config::Document{.format = format, .text = std::move(text)};
}

Task<config::Archive> read_config_archive(std::string path) {
  const std::string text = co_await decode_saved_text(co_await read_config_input(path));
  co_return co_await parse_json<config::Archive>(
      text, {.unknown_fields = UnknownFields::kReject, .bytes_max = kMaxConfigInputBytes});
}

config::ImportOptions import_options_of(const ConfigArguments& arguments) {
  using enum config::OnConflict;
  config::ImportOptions options{.namespace_ = arguments.namespace_};
  if (arguments.on_conflict != "fail") options.on_conflict = arguments.on_conflict == "skip" ? kSkip : kOverwrite;
  return options;
}

}  // namespace skerry::cmd
