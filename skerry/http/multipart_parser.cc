// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/multipart_parser.h"

#include <algorithm>

#include "skerry/http/http1/framing.h"
#include "skerry/http/limit.h"

namespace skerry::http {
namespace {

std::unexpected<Error> malformed(std::string_view problem) {
  return fail(Error::invalid_argument("malformed form: {}", problem));
}

}  // namespace

void MultipartParser::append(std::string_view bytes) {
  input_.erase(0, std::exchange(at_, 0));
  input_.append(bytes);
}

Result<MultipartEvent> MultipartParser::next() {
  switch (state_) {
    case State::kStart:
      return read_start();
    case State::kDelimiter:
      return read_delimiter();
    case State::kHead:
      return read_head();
    case State::kBody:
      break;
  }
  return read_body();
}

Result<MultipartEvent> MultipartParser::read_start() {
  // Two more bytes follow every boundary.
  if (rest().size() < delimiter_.size() + 2) return MultipartEvent::kNeedMore;
  // Some clients send the line break themselves.
  if (rest().starts_with("\r\n\r\n")) at_ += 2;
  if (!rest().starts_with(delimiter_)) return malformed("the body does not start with the boundary");
  at_ += delimiter_.size();
  state_ = State::kDelimiter;
  return read_delimiter();
}

// Reads the boundary suffix: "--" at the end of the form, otherwise a line break.
Result<MultipartEvent> MultipartParser::read_delimiter() {
  if (std::exchange(in_part_, false)) return MultipartEvent::kPartEnd;
  const std::string_view text = rest();
  if (text.size() < 2) return MultipartEvent::kNeedMore;
  if (text.starts_with("--")) return MultipartEvent::kEnd;
  if (!text.starts_with("\r\n")) return malformed("unexpected data after a boundary");
  if (++parts_ > limits_.max_parts)
    return fail(limit_error("max_parts", 413, "the form has more than {} parts", limits_.max_parts));
  at_ += 2;
  headers_.clear();
  head_bytes_ = 0;
  state_ = State::kHead;
  return read_head();
}

Result<MultipartEvent> MultipartParser::read_head() {
  while (true) {
    std::size_t scanned = 0;
    const auto line =
        internal::find_line(rest(), scanned, {limits_.max_part_head_bytes - head_bytes_, 413, "max_part_head_bytes"});
    if (!line) return fail(Error(line.error()));
    if (!*line) return MultipartEvent::kNeedMore;
    const std::string_view text = **line;
    at_ += text.size() + 2;
    if (text.empty()) break;
    head_bytes_ += text.size();
    if (Result<> added = internal::append_field_line(text, headers_); !added) return fail(std::move(added));
  }
  in_part_ = true;
  state_ = State::kBody;
  return MultipartEvent::kPart;
}

Result<MultipartEvent> MultipartParser::read_body() {
  const std::string_view text = rest();
  const std::size_t found = text.find(delimiter_);
  const bool is_whole = found != std::string_view::npos;
  // The buffer may end with a partial boundary.
  const std::size_t size = is_whole ? found : text.size() - std::min(text.size(), delimiter_.size() - 1);
  if (size > 0) {
    data_ = text.substr(0, size);
    at_ += size;
    return MultipartEvent::kData;
  }
  if (!is_whole) return MultipartEvent::kNeedMore;
  at_ += delimiter_.size();
  state_ = State::kDelimiter;
  return read_delimiter();
}

}  // namespace skerry::http
