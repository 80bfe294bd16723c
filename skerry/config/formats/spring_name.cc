// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/spring_name.h"

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"

namespace skerry::config::internal {
namespace {

// Brackets nest, as in a key that is a regular expression.
std::string_view take_bracketed(std::string_view& name) {
  std::size_t end = 1;
  for (int open = 1; end < name.size(); ++end) {
    if (name[end] == '[') ++open;
    if (name[end] == ']') --open;
    if (open == 0) break;
  }
  const std::string_view inner = name.substr(1, end - 1);
  name.remove_prefix(end < name.size() ? end + 1 : end);
  return inner;
}

}  // namespace

std::vector<NameElement> split_property_name(std::string_view name) {
  std::vector<NameElement> elements;
  while (!name.empty()) {
    NameElement element;
    if (name.starts_with('[')) {
      element.text = element.uniform = take_bracketed(name);
      element.is_index = parse_number<std::size_t>(element.text).has_value();
    } else {
      const std::string_view written = name.substr(0, name.find_first_of(".[", 1));
      name.remove_prefix(written.size());
      for (const char c : written) {
        const bool is_letter = (to_lower(c) >= 'a' && to_lower(c) <= 'z') || static_cast<unsigned char>(c) >= 0x80;
        const bool counts = is_letter || (c >= '0' && c <= '9');
        if (counts) element.uniform += to_lower(c);
        if (counts || c == '-' || c == '_') element.text += c;
      }
    }
    if (!element.text.empty()) elements.push_back(std::move(element));
  }
  return elements;
}

std::string uniform_name(std::string_view name) {
  std::string uniform;
  for (const NameElement& element : split_property_name(name))
    uniform.append(uniform.empty() ? "" : ".").append(element.uniform);
  return uniform;
}

bool is_canonical_name(std::string_view name) { return !name.contains('_') && lower_case(name) == name; }

}  // namespace skerry::config::internal
