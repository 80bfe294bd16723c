// SPDX-License-Identifier: Apache-2.0
//
// JSON transcoding of arbitrary requests: the first line is a path template, the second the target, the rest the body.
// The request must either be rejected or yield a message containing the path variables.
#include <cstddef>
#include <cstdint>
#include <string>

#include "library.skerry.h"

#include "skerry/base/check.h"
#include "skerry/grpc/definition.h"
#include "skerry/grpc/rest/call.h"

namespace {

using namespace skerry::grpc;
using skerry::testing::Book;

std::string_view take_line(std::string_view& text) {
  const std::size_t end = std::min(text.find('\n'), text.size());
  const std::string_view line = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return line;
}

void transcode(const PathTemplate& path, std::string_view target, const std::string& body, std::string rule_body) {
  static const MethodDefinition kMethod{.method = {"/skerry.testing.LibraryService/GetBook"},
                                        .request = &Book::default_instance(),
                                        .response = &Book::default_instance()};
  const HttpBinding binding{{"POST", "", std::move(rule_body), ""}, path};
  skerry::http::Request request;
  request.target = target;
  request.headers.add_validated("content-type", "application/json");
  RestCall call(kMethod, binding, request, {});
  if (!call.decode(body)) return;
  const auto frame = call.decode_end();
  if (!frame) return;
  Book book;
  SKERRY_CHECK(parse_message(book, std::string_view(*frame).substr(kMessagePrefixBytes)), "a message comes of it");
  skerry::http::ResponseHead head;
  SKERRY_CHECK(call.encode(*frame, &head).has_value(), "and JSON again");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto path = PathTemplate::parse(take_line(text));
  if (!path) return 0;
  const std::string_view target = take_line(text);
  const std::string_view target_path = target.substr(0, target.find('?'));
  if (!target_path.starts_with('/') || !path->has_verb(target_path)) return 0;
  for (const auto* rule_body : {"", "*", "author", "tags"}) transcode(*path, target, std::string(text), rule_body);
  return 0;
}
