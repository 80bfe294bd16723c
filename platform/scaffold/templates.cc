// SPDX-License-Identifier: Apache-2.0
#include "platform/scaffold/templates.h"

namespace skerry::platform::scaffold {
namespace {

struct Template {
  std::string_view folder;
  std::string_view path;
  std::string_view text;
};

constexpr Template kTemplates[] = {
#include "project_templates.inc"
};

}  // namespace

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

void add_templates(std::vector<FileChange>& files, std::string_view folder, const Placeholders& values) {
  for (const Template& file : kTemplates) {
    if (file.folder == folder) files.push_back({fill_in(file.path, values), fill_in(file.text, values)});
  }
}

}  // namespace skerry::platform::scaffold
