// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/internal/references.h"

#include <cstdlib>
#include <utility>

#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/utf8.h"
#include "skerry/config/yaml.h"

namespace skerry::config::internal {
namespace {

/// `reference` reaches from "${" to the first "}", or to the end of the value.
Result<std::string> resolve_reference(std::string_view reference, const std::filesystem::path& folder) {
  constexpr std::string_view kNameCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
  const bool is_complete = reference.ends_with('}') && reference.rfind("${") == 0;
  const std::string_view inner = is_complete ? reference.substr(2, reference.size() - 3) : "";
  if (inner.starts_with(kFileReference)) return read_secret(folder / inner.substr(kFileReference.size()));
  const std::string name(inner.substr(0, inner.find_first_not_of(kNameCharacters)));
  const std::string_view rest = inner.substr(name.size());
  if (name.empty() || (!rest.empty() && !rest.starts_with(":-") && !rest.starts_with(":?"))) {
    return fail(Error(Code::kInvalidArgument,
                      "expected ${NAME}, ${NAME:-default}, ${NAME:?message} or ${file:PATH}, or $${ for a literal ${"));
  }
  const char* value = std::getenv(name.c_str());  // NOLINT(concurrency-mt-unsafe): the library never sets a variable
  if (value != nullptr && (rest.empty() || *value != '\0')) return value;
  if (rest.empty()) return fail(Error::invalid_argument("the environment variable {} is not set", name));
  if (rest.starts_with(":-")) return std::string(rest.substr(2));
  return fail(Error::invalid_argument("the environment variable {} is empty or not set: {}", name, rest.substr(2)));
}

}  // namespace

Result<std::string> read_secret(const std::filesystem::path& path) {
  Result<std::string> text = read_file(path, kMaxYamlBytes);
  if (text) text = decode_saved_text(*text);
  while (text && text->ends_with('\n')) text->pop_back();
  return text;
}

Result<std::string> expand_references(std::string_view text, const std::filesystem::path& folder) {
  std::string expanded;
  while (!text.empty()) {
    if (text.starts_with("$${")) {
      expanded.append("${");
      text.remove_prefix(3);
    } else if (text.starts_with("${")) {
      const std::string_view reference = text.contains('}') ? text.substr(0, text.find('}') + 1) : text;
      Result<std::string> value = resolve_reference(reference, folder);
      if (!value) return value;
      expanded.append(*value);
      text.remove_prefix(reference.size());
    } else {
      expanded.push_back(text.front());
      text.remove_prefix(1);
    }
  }
  if (!is_utf8(expanded)) {
    return fail(Error::invalid_argument("the referenced value is not UTF-8; encode it as base64"));
  }
  return expanded;
}

}  // namespace skerry::config::internal
