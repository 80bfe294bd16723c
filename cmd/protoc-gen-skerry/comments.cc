// SPDX-License-Identifier: Apache-2.0
#include "cmd/protoc-gen-skerry/comments.h"

#include <fmt/format.h>

#include <map>
#include <set>
#include <string_view>

namespace skerry::protoc_gen {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::ServiceDescriptor;
using google::protobuf::SourceLocation;
using Comments = std::map<std::string, std::string>;

// Strips the space after each "//" and the final newline.
std::string plain_text(std::string_view comment) {
  std::string text;
  while (!comment.empty()) {
    const std::size_t end = std::min(comment.find('\n'), comment.size() - 1);
    std::string_view line = comment.substr(0, end + 1);
    comment.remove_prefix(end + 1);
    if (line.starts_with(' ')) line.remove_prefix(1);
    text += line;
  }
  while (text.ends_with('\n')) text.pop_back();
  return text;
}

std::string string_literal(std::string_view text) {
  std::string literal = "\"";
  for (const char c : text) {
    if (c == '\n') {
      literal += "\\n";
    } else if (c == '"' || c == '\\') {
      literal += {'\\', c};
    } else if (static_cast<unsigned char>(c) < ' ') {
      literal += ' ';
    } else {
      literal += c;
    }
  }
  return literal + '"';
}

template <class Described>
void add_comment(const Described& descriptor, Comments& comments) {
  SourceLocation location;
  if (!descriptor.GetSourceLocation(&location)) return;
  std::string text = plain_text(location.leading_comments + location.trailing_comments);
  if (!text.empty()) comments.emplace(descriptor.full_name(), std::move(text));
}

void add_message(const Descriptor& message, std::set<const Descriptor*>& seen, Comments& comments) {
  if (!seen.insert(&message).second) return;
  add_comment(message, comments);
  for (int i = 0; i < message.field_count(); ++i) {
    add_comment(*message.field(i), comments);
    if (const Descriptor* inner = message.field(i)->message_type()) add_message(*inner, seen, comments);
  }
}

}  // namespace

std::string comment_table(const ServiceDescriptor& service) {
  Comments comments;
  std::set<const Descriptor*> seen;
  add_comment(service, comments);
  for (int i = 0; i < service.method_count(); ++i) {
    add_comment(*service.method(i), comments);
    add_message(*service.method(i)->input_type(), seen, comments);
    add_message(*service.method(i)->output_type(), seen, comments);
  }
  if (comments.empty()) return "";
  std::string out = "  static constexpr Comment kComments[] = {\n";
  for (const auto& [name, text] : comments) out += fmt::format("      {{\"{}\", {}}},\n", name, string_literal(text));
  return out + "  };\n  definition.set_comments(kComments);\n";
}

}  // namespace skerry::protoc_gen
