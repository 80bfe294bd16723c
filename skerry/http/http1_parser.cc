// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http1_parser.h"

#include <algorithm>

#include "skerry/http/http1/framing.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/limit.h"
#include "skerry/http/transport/request_target.h"
#include "skerry/http/uri.h"

namespace skerry::http::internal {
namespace {

/// Enough for the headers of a typical message, so that they cost one allocation.
constexpr std::size_t kTypicalHeaderBytes = 256;

}  // namespace

Result<Http1Step> Http1Parser::next(std::string_view input) {
  if (error_) return fail(Error(*error_));
  Result<Http1Step> step = advance(input);
  if (!step) error_ = step.error();
  return step;
}

Result<Http1Step> Http1Parser::advance(std::string_view input) {
  Http1Step step;
  switch (state_) {
    case State::kStart:
    case State::kFields: {
      Result<bool> complete = read_head(input, step.consumed);
      if (!complete) return fail(std::move(complete));
      step.event = *complete ? Http1Event::kHead : Http1Event::kNeedMore;
      return step;
    }
    case State::kFixed:
      step.data = input.substr(0, std::min<std::uint64_t>(input.size(), body_bytes_));
      step.consumed = step.data.size();
      body_bytes_ -= step.consumed;
      if (body_bytes_ == 0) state_ = State::kEnd;
      step.event = step.data.empty() ? Http1Event::kNeedMore : Http1Event::kData;
      return step;
    case State::kUntilClose:
      body_bytes_ += input.size();
      if (body_bytes_ > limits_.max_body_bytes) {
        return fail(limit_error("max_body_bytes", 413, "the body is larger than {} bytes", limits_.max_body_bytes));
      }
      step.data = input;
      step.consumed = input.size();
      step.event = input.empty() ? Http1Event::kNeedMore : Http1Event::kData;
      return step;
    case State::kChunked:
      return read_chunked(input);
    case State::kEnd:
      break;
  }
  state_ = State::kStart;
  step.event = Http1Event::kEnd;
  return step;
}

Result<bool> Http1Parser::read_head(std::string_view input, std::size_t& consumed) {
  if (state_ == State::kStart && head_bytes_ == 0) begin_message();
  while (true) {
    const std::string_view rest = input.substr(consumed);
    const bool at_start = state_ == State::kStart;
    const std::size_t left = limits_.max_head_bytes - head_bytes_;
    const LineLimit limit = at_start ? LineLimit{limits_.max_start_line_bytes, 414, "max_start_line_bytes"}
                                     : LineLimit{left, 431, "max_head_bytes"};
    Result<std::optional<std::string_view>> line = find_line(rest, scanned_, limit);
    if (!line) return fail(std::move(line));
    if (!*line) return false;
    consumed += (*line)->size() + 2;
    head_bytes_ += (*line)->size() + 2;
    if (Result<> checked = check_head_size(); !checked) return fail(std::move(checked));
    if (!at_start && (*line)->empty()) {
      head_bytes_ = 0;
      empty_lines_ = 0;
      Result<bool> interim = finish_head();
      if (!interim) return fail(std::move(interim));
      if (!*interim) return true;
      state_ = State::kStart;
      begin_message();
      continue;
    }
    if (Result<> read = read_head_line(**line); !read) return fail(std::move(read));
  }
}

Result<> Http1Parser::read_head_line(std::string_view line) {
  if (state_ == State::kFields) {
    if (headers().size() == limits_.max_fields) {
      return fail(limit_error("max_fields", 431, "more than {} headers", limits_.max_fields));
    }
    return append_field_line(line, headers());
  }
  if (line.empty() && skips_empty_lines() && empty_lines_ < kMaxEmptyLinesBeforeRequest) {
    ++empty_lines_;
    // An empty line belongs to no message, so the connection may still end here.
    head_bytes_ = 0;
    return {};
  }
  state_ = State::kFields;
  headers().reserve(kTypicalHeaderBytes);
  return read_start_line(line);
}

Result<> Http1Parser::check_head_size() const {
  if (head_bytes_ <= limits_.max_head_bytes) return {};
  return fail(limit_error("max_head_bytes", 431, "the start line and headers exceed {} bytes", limits_.max_head_bytes));
}

void Http1Parser::begin_message() {
  headers().clear();
  decoder_.trailers().clear();
  keep_alive_ = true;
  content_length_ = 0;
}

void Http1Parser::set_body(Body body, std::uint64_t length) {
  body_bytes_ = 0;
  content_length_.reset();
  switch (body) {
    case Body::kNone:
      content_length_ = 0;
      state_ = State::kEnd;
      return;
    case Body::kFixed:
      content_length_ = length;
      body_bytes_ = length;
      state_ = length == 0 ? State::kEnd : State::kFixed;
      return;
    case Body::kChunked:
      decoder_.reset(headers().get("trailer").value_or(""));
      state_ = State::kChunked;
      return;
    case Body::kUntilClose:
      state_ = State::kUntilClose;
      return;
  }
}

Result<Http1Step> Http1Parser::read_chunked(std::string_view input) {
  Result<ChunkedDecoder::Step> decoded = decoder_.next(input);
  if (!decoded) return fail(std::move(decoded));
  Http1Step step{.consumed = decoded->consumed, .data = decoded->data};
  if (decoded->done) {
    state_ = State::kStart;
    step.event = Http1Event::kEnd;
  } else if (!decoded->data.empty()) {
    step.event = Http1Event::kData;
  }
  return step;
}

}  // namespace skerry::http::internal

namespace skerry::http {
namespace {

/// The version of a start line. 505 for a well-formed version that is not 1.0 or 1.1.
Result<Version> parse_version(std::string_view text) {
  if (text == "HTTP/1.1") return Version::kHttp11;
  if (text == "HTTP/1.0") return Version::kHttp10;
  const bool well_formed = text.size() == 8 && text.starts_with("HTTP/") && internal::is_digit(text[5]) &&
                           text[6] == '.' && internal::is_digit(text[7]);
  if (!well_formed) return fail(http_error(400, "invalid HTTP version"));
  return fail(http_error(505, "the HTTP version is not supported"));
}

constexpr int kSwitchingProtocols = 101;
constexpr int kNoContent = 204;
constexpr int kNotModified = 304;

}  // namespace

Result<> RequestParser::read_start_line(std::string_view line) {
  const std::size_t method_end = line.find(' ');
  const std::size_t target_end = line.rfind(' ');
  if (method_end == std::string_view::npos || method_end == target_end) {
    return fail(http_error(400, "invalid request line"));
  }
  const std::string_view method = line.substr(0, method_end);
  const std::string_view target = line.substr(method_end + 1, target_end - method_end - 1);
  if (!internal::is_token(method)) return fail(http_error(400, "invalid method"));
  const Result<Version> version = parse_version(line.substr(target_end + 1));
  if (!version) return fail(Error(version.error()));
  head_.method = method;
  head_.version = *version;
  head_.scheme.clear();
  head_.authority.clear();
  if (method == "CONNECT") return fail(http_error(501, "CONNECT is not supported"));
  return read_target(target);
}

Result<> RequestParser::read_target(std::string_view target) {
  if (!internal::has_only_target_characters(target)) {
    return fail(http_error(400, "the request target has a character that must be escaped"));
  }
  if (target.starts_with('/')) {
    head_.target = target;
    return {};
  }
  if (target == "*") {
    if (head_.method != "OPTIONS") return fail(http_error(400, "the request target * is only valid for OPTIONS"));
    head_.target = target;
    return {};
  }
  // Absolute form. Uri::parse only validates here, because the path and query must be preserved exactly.
  const Result<Uri> uri = Uri::parse(target);
  if (!uri) return fail(http_error(400, "invalid request target"));
  const std::string_view rest = target.substr(target.find("://") + 3);
  const std::size_t end = std::min(rest.find_first_of("/?"), rest.size());
  head_.scheme = uri->scheme;
  head_.authority = rest.substr(0, end);
  head_.target = rest.substr(end);
  if (!head_.target.starts_with('/')) head_.target.insert(0, "/");
  return {};
}

Result<> RequestParser::read_host() {
  std::size_t hosts = 0;
  std::size_t place = 0;
  for (std::size_t i = 0; i < head_.headers.size(); ++i) {
    if (head_.headers[i].name != "host") continue;
    ++hosts;
    place = i;
  }
  if (hosts == 0) {
    if (head_.version == Version::kHttp10) return {};
    return fail(http_error(400, "missing Host header"));
  }
  if (hosts > 1) return fail(http_error(400, "duplicate Host header"));
  const std::string_view host = head_.headers[place].value;
  if (!is_valid_authority(host)) return fail(http_error(400, "invalid Host header"));
  if (!head_.authority.empty() && !internal::equals_ignoring_case(head_.authority, host)) {
    return fail(http_error(400, "the Host header does not match the request target"));
  }
  head_.authority = host;
  head_.headers.remove("host");
  return {};
}

Result<> RequestParser::read_expectation() {
  expects_continue_ = false;
  const std::optional<std::string_view> expectation = head_.headers.get("expect");
  if (!expectation) return {};
  const bool known =
      internal::equals_ignoring_case(*expectation, "100-continue") && head_.headers.get_all("expect").size() == 1;
  if (!known) return fail(http_error(417, "unsupported Expect header; only 100-continue is supported"));
  // RFC 9110 section 10.1.1: to be ignored in a request of HTTP/1.0.
  expects_continue_ = head_.version == Version::kHttp11;
  return {};
}

Result<bool> RequestParser::finish_head() {
  if (Result<> read = read_host(); !read) return fail(std::move(read));
  if (Result<> read = read_expectation(); !read) return fail(std::move(read));
  const bool http10 = head_.version == Version::kHttp10;
  const Result<internal::Framing> framing = internal::read_framing(head_.headers, http10);
  if (!framing) return fail(Error(framing.error()));
  set_keep_alive(internal::wants_keep_alive(head_.headers, http10));
  if (framing->content_length && *framing->content_length > limits_.max_body_bytes) {
    return fail(limit_error("max_body_bytes", 413, "the body is larger than {} bytes", limits_.max_body_bytes));
  }
  if (framing->chunked) {
    set_body(Body::kChunked, 0);
  } else {
    set_body(Body::kFixed, framing->content_length.value_or(0));
  }
  // An empty body needs no 100 Continue.
  if (content_length() == 0) expects_continue_ = false;
  return false;
}

void ResponseParser::expect_response_to(std::string_view method) {
  answers_head_ = method == "HEAD";
  got_continue_ = false;
  interim_responses_ = 0;
}

Result<bool> ResponseParser::finish() {
  if (between_messages()) return false;
  if (!reads_until_close()) {
    return fail(Error::data_loss("the connection was closed before the response was complete"));
  }
  end_message();
  return true;
}

Result<> ResponseParser::read_start_line(std::string_view line) {
  // status-line = HTTP-version SP status-code SP [ reason-phrase ]; some servers leave the last space out.
  const std::string_view version = line.substr(0, 8);
  const bool known = version == "HTTP/1.1" || version == "HTTP/1.0";
  const bool well_formed = line.size() >= 12 && line[8] == ' ' && line[9] >= '1' && line[9] <= '9' &&
                           internal::is_digit(line[10]) && internal::is_digit(line[11]) &&
                           (line.size() == 12 || line[12] == ' ');
  if (!known || !well_formed || !internal::all_of_class(line.substr(12), internal::kFieldCharacter)) {
    return fail(http_error(400, "invalid status line"));
  }
  head_.status = (line[9] - '0') * 100 + (line[10] - '0') * 10 + (line[11] - '0');
  head_.version = version == "HTTP/1.1" ? Version::kHttp11 : Version::kHttp10;
  return {};
}

Result<bool> ResponseParser::finish_head() {
  const bool http10 = head_.version == Version::kHttp10;
  const Result<internal::Framing> framing = internal::read_framing(head_.headers, http10);
  if (!framing) return fail(Error(framing.error()));
  if (head_.status < 200 && head_.status != kSwitchingProtocols) {
    if (++interim_responses_ > limits_.max_interim_responses) {
      return fail(http_error(400, "more than {} interim responses", limits_.max_interim_responses));
    }
    got_continue_ = got_continue_ || head_.status == 100;
    if (on_interim_) on_interim_(take_head());
    return true;
  }
  set_keep_alive(internal::wants_keep_alive(head_.headers, http10));
  const bool no_body =
      answers_head_ || head_.status < 200 || head_.status == kNoContent || head_.status == kNotModified;
  if (no_body) {
    set_body(Body::kNone, 0);
  } else if (framing->chunked) {
    set_body(Body::kChunked, 0);
  } else if (framing->content_length) {
    if (*framing->content_length > limits_.max_body_bytes) {
      return fail(http_error(413, "the body is larger than {} bytes", limits_.max_body_bytes));
    }
    set_body(Body::kFixed, *framing->content_length);
  } else {
    set_keep_alive(false);
    set_body(Body::kUntilClose, 0);
  }
  return false;
}

}  // namespace skerry::http
