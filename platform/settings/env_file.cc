// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/env_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "platform/settings/fields.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"
#include "skerry/config/internal/references.h"
#include "skerry/config/yaml.h"
#include "skerry/process/options.h"

namespace skerry::platform {
namespace {

constexpr std::string_view kAssignedNameCharacters =
    ".-ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
constexpr std::string_view kEnvBlanks = " \t";

std::string leading_variable(std::string_view text) {
  return std::string(text.substr(0, text.find_first_not_of(kAssignedNameCharacters.substr(2))));
}

Result<std::string> take_quoted_value(std::string_view& rest) {
  const char quote = rest.front();
  const std::string_view escaped = quote == '"' ? "\"\\$nrt" : "'";
  const std::string_view meant = quote == '"' ? "\"\\$\n\r\t" : "'";
  std::string value;
  for (rest.remove_prefix(1); !rest.starts_with(quote); rest.remove_prefix(1)) {
    if (rest.empty()) return fail(Error::invalid_argument("the quote is never closed"));
    if (rest.size() < 2 || rest[0] != '\\' || !escaped.contains(rest[1])) {
      value += rest.front();
      continue;
    }
    rest.remove_prefix(1);
    if (rest.starts_with("${")) value += '$';
    value += meant[escaped.find(rest.front())];
  }
  rest.remove_prefix(1);
  const std::string_view after = trim(take_until(rest, '\n'), kEnvBlanks);
  if (after.empty() || after.starts_with('#')) return value;
  return fail(Error::invalid_argument("there is text after the closing quote; quote the whole value"));
}

Result<std::string> take_plain_value(std::string_view& rest) {
  const std::string_view line = take_until(rest, '\n');
  const std::string_view value = trim(line.substr(0, std::min(line.find(" #"), line.find("\t#"))), kEnvBlanks);
  const std::optional<Lookalike> odd = leading_lookalike(value);
  if (odd && (odd->is_quote() || odd->is_blank())) return fail(Error::invalid_argument("{}", odd->advice()));
  return std::string(value);
}

Result<EnvAssignment> take_assignment(std::string_view& rest, int line) {
  constexpr std::string_view kExport = "export ";
  if (rest.starts_with(kExport)) rest = trim_start(rest.substr(kExport.size()), kEnvBlanks);
  EnvAssignment entry{.line = line,
                      .name = std::string(rest.substr(0, rest.find_first_not_of(kAssignedNameCharacters)))};
  rest = trim_start(rest.substr(entry.name.size()), kEnvBlanks);
  entry.is_inherited = rest.empty() || rest.starts_with('\n');
  if (entry.name.empty() || (!entry.is_inherited && !rest.starts_with('='))) {
    const std::optional<Lookalike> odd = leading_lookalike(rest);
    return fail(Error::invalid_argument("expected NAME=value{}", odd ? "; " + odd->advice() : ""));
  }
  if (entry.is_inherited) return entry;
  rest.remove_prefix(1);
  const std::string_view start = trim_start(rest, kEnvBlanks);
  entry.is_literal = start.starts_with('\'');
  const bool is_quoted = entry.is_literal || start.starts_with('"');
  if (is_quoted) rest = start;
  Result<std::string> value = is_quoted ? take_quoted_value(rest) : take_plain_value(rest);
  if (!value) return fail(std::move(value));
  if (!is_utf8(*value) || value->contains('\0')) {
    return fail(Error::invalid_argument("the value is not text; save the file as UTF-8"));
  }
  entry.value = *std::move(value);
  return entry;
}

Result<> add_assignments(std::string_view bytes, const std::filesystem::path& folder, Variables& known,
                         Variables& own) {
  const Result<std::vector<EnvAssignment>> entries = parse_env_file(bytes);
  if (!entries) return fail(entries.error());
  std::size_t size = 0;
  for (const EnvAssignment& entry : *entries) {
    if (entry.is_inherited && !process_variable(entry.name) && !known.contains(entry.name)) continue;
    Result<std::string> value = entry.value;
    if (entry.is_inherited) {
      value = process_variable(entry.name).value_or(known[entry.name]);
    } else if (!entry.is_literal) {
      value = with_defaults_from(known, entry.value);
      if (value) value = config::internal::expand_references(*value, folder);
    }
    if (!value) return fail(std::move(value).error().annotate(fmt::format("line {}", entry.line)));
    size += value->size();
    if (size > config::kMaxYamlBytes) return fail(Error::resource_exhausted("the values are larger than 1 MiB"));
    own[entry.name] = known[entry.name] = *value;
  }
  return {};
}

// A default can hold neither "}" nor "${", so the value is split there.
void append_as_default(std::string& out, const std::string& name, std::string_view value) {
  const std::string opening = "${" + name + ":-";
  out += opening;
  for (const char c : value) {
    out += c;
    if (c == '}' || c == '$') out.append("}").append(opening);
  }
  out += '}';
}

}  // namespace

Result<EnvFile> EnvFile::parse(std::string_view text) {
  if (text.empty()) return fail(Error::invalid_argument("expected a path such as .env"));
  return EnvFile{.path = std::string(text)};
}

void EnvFile::declare(Fields& fields) {
  fields.required("path", path, "The file, relative to the project file.");
  fields.add("required", required, "Whether it is an error if the file does not exist.");
}

Result<std::vector<EnvAssignment>> parse_env_file(std::string_view bytes) {
  const Result<std::string> text = decode_saved_text(bytes);
  if (!text) return fail(text.error());
  std::vector<EnvAssignment> entries;
  int line = 1;
  for (std::string_view rest = *text; !rest.empty();) {
    const std::string_view before = rest;
    rest = trim_start(without_bom(rest), kEnvBlanks);
    if (rest.empty() || rest.starts_with('#') || rest.starts_with('\n')) {
      (void)take_until(rest, '\n');
    } else {
      Result<EnvAssignment> entry = take_assignment(rest, line);
      if (!entry) return fail(std::move(entry).error().annotate(fmt::format("line {}", line)));
      entries.push_back(*std::move(entry));
    }
    line += static_cast<int>(std::ranges::count(before.substr(0, before.size() - rest.size()), '\n'));
  }
  return entries;
}

Result<Variables> read_env_files(const std::vector<EnvFile>& files, const std::filesystem::path& folder,
                                 const Variables& outer) {
  Variables known = outer;
  Variables own;
  for (const EnvFile& file : files) {
    const std::filesystem::path path = folder / file.path;
    std::error_code ignored;
    const std::filesystem::file_status status = std::filesystem::status(path, ignored);
    // Python's virtual environments are often called .env too.
    if (!file.required && (status.type() == std::filesystem::file_type::not_found || is_directory(status))) continue;
    if (is_fifo(status)) {
      return fail(Error::invalid_argument("{} is a pipe, which can be read only once; use a file", path.string()));
    }
    const Result<std::string> bytes = read_file(path, config::kMaxYamlBytes);
    if (!bytes) return fail(bytes.error());
    Result<> added = add_assignments(*bytes, folder, known, own);
    if (!added) return fail(std::move(added).error().annotate(path.string()));
  }
  return own;
}

Result<std::string> with_defaults_from(const Variables& variables, std::string_view text) {
  std::string out;
  for (std::size_t at = text.find("${"); at != std::string_view::npos; at = text.find("${")) {
    const std::size_t end = text.find('}', at);
    if (end == std::string_view::npos) break;
    const bool is_escaped = at > 0 && text[at - 1] == '$';
    const std::size_t taken = is_escaped ? at + 2 : end + 1;
    const std::string name = leading_variable(text.substr(at + 2));
    const std::string_view rest = text.substr(0, end).substr(at + 2 + name.size());
    const auto found = is_escaped || process_variable(name) ? variables.end() : variables.find(name);
    const bool has_fallback = (rest.starts_with(":-") || rest.starts_with(":?")) && !rest.contains("${");
    if (found != variables.end() && (rest.empty() || (has_fallback && !found->second.empty()))) {
      append_as_default(out.append(text.substr(0, at)), name, found->second);
    } else {
      out += text.substr(0, taken);
    }
    text.remove_prefix(taken);
    if (out.size() > config::kMaxYamlBytes) return fail(Error::resource_exhausted("a value is larger than 1 MiB"));
  }
  out += text;
  return out;
}

Variables variables_used_in(std::string_view text, const Variables& variables) {
  Variables used;
  while (text.contains('$')) {
    (void)take_until(text, '$');
    const auto found = variables.find(leading_variable(trim_start(text, "{")));
    if (found != variables.end() && !process_variable(found->first)) used.insert(*found);
  }
  return used;
}

}  // namespace skerry::platform
