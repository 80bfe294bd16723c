// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/files.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <memory>

#include "skerry/async/blocking.h"
#include "skerry/base/encoding.h"
#include "skerry/base/ids.h"
#include "skerry/http/conditional.h"
#include "skerry/http/files/reader.h"
#include "skerry/http/files/tree.h"
#include "skerry/http/http_error.h"
#include "skerry/http/media_type.h"
#include "skerry/http/range.h"
#include "skerry/http/uri.h"

namespace skerry::http {
namespace {

using internal::FileReader;
using internal::OpenFile;

/// Files up to this size are read into memory, which is faster than streaming them.
constexpr std::uint64_t kSmallFileBytes = 32 * 1024;
/// The largest HTML file that is read to compute its ETag.
constexpr std::uint64_t kMaxSummedPageBytes = 256 * 1024;

struct Folder {
  internal::FileTree tree;
  FileOptions options;
};

Error not_found_error() { return Error::not_found("file not found"); }

/// Returns the path relative to the root, without a trailing '/'. NOT_FOUND if it is ambiguous.
Result<std::string> way_of(const Request& request, bool hidden) {
  if (request.parameters.empty()) return fail(Error::internal("the route for files must end in {{path...}}"));
  const std::string_view raw = request.path();
  // An encoded '/' would be part of a file name, which is impossible.
  if (raw.find("%2F") != std::string_view::npos || raw.find("%2f") != std::string_view::npos) {
    return fail(not_found_error());
  }
  std::string_view way = request.parameters.back().second;
  if (way.ends_with('/')) way.remove_suffix(1);
  if (way.find('\0') != std::string_view::npos) return fail(not_found_error());
  if (way.empty()) return std::string();
  for (std::size_t begin = 0; begin <= way.size();) {
    const std::size_t end = std::min(way.find('/', begin), way.size());
    const std::string_view name = way.substr(begin, end - begin);
    const bool is_hidden = name.starts_with('.') && name != ".well-known";
    if (name.empty() || name == "." || name == ".." || (is_hidden && !hidden)) return fail(not_found_error());
    begin = end + 1;
  }
  return std::string(way);
}

Task<std::uint32_t> checksum_of(const OpenFile* file) {
  UniqueFd copy(::fcntl(file->fd.get(), F_DUPFD_CLOEXEC, 0));
  if (!copy) co_return system_error(errno, "cannot read the file");
  const auto size = static_cast<std::uint64_t>(file->status.st_size);
  std::vector<FileReader::Part> parts{{.size = size}};
  Body content(std::make_unique<FileReader>(std::move(copy), std::move(parts)), size);
  const std::string bytes = co_await content.read_all(kMaxSummedPageBytes);
  co_return crc32c(bytes);
}

/// Builds may give every version of a file the same time: Nix and npm one before 1986, others any whole second.
/// Archives also round real times, so a checksum is preferred to the inode, which differs between machines.
Task<Validators> validators_of(const OpenFile* file, bool is_page) {
  constexpr time_t kFirstRealTime = 504'921'600;
  const struct stat& status = file->status;
  const bool may_be_fixed = status.st_mtim.tv_nsec == 0;
  const bool is_small = static_cast<std::uint64_t>(status.st_size) <= (is_page ? kMaxSummedPageBytes : kSmallFileBytes);
  const bool uses_inode = status.st_mtim.tv_sec < kFirstRealTime || (may_be_fixed && !is_small);
  const timespec& modified = uses_inode ? status.st_ctim : status.st_mtim;
  std::string tag = fmt::format("\"{:x}.{:x}-{:x}", modified.tv_sec, modified.tv_nsec, status.st_size);
  if (uses_inode) {
    tag += fmt::format("-{:x}", status.st_ino);
  } else if (may_be_fixed && is_small) {
    const std::uint32_t checksum = co_await checksum_of(file);
    tag += fmt::format("-{:x}", checksum);
  }
  co_return Validators{tag + '"', std::chrono::sys_seconds(std::chrono::seconds(modified.tv_sec))};
}

Response file_body(OpenFile file, int status, ByteRange range) {
  if (range.size <= kSmallFileBytes) {
    std::string bytes = internal::read_cached(file.fd.get(), range.offset, range.size);
    if (bytes.size() == range.size) return Response(status, std::move(bytes));
  }
  std::vector<FileReader::Part> parts{{.offset = range.offset, .size = range.size}};
  return Response(status, Body(std::make_unique<FileReader>(std::move(file.fd), std::move(parts)), range.size));
}

/// Several ranges in one body (RFC 9110 section 14.6).
Response multipart_body(OpenFile file, const std::vector<ByteRange>& ranges, std::string_view content_type) {
  const auto size = static_cast<std::uint64_t>(file.status.st_size);
  const std::string boundary = random_id();
  std::vector<FileReader::Part> parts;
  std::uint64_t body_size = 0;
  for (const ByteRange& range : ranges) {
    std::string head = fmt::format("{}--{}\r\ncontent-type: {}\r\ncontent-range: {}\r\n\r\n",
                                   parts.empty() ? "" : "\r\n", boundary, content_type, content_range(range, size));
    body_size += head.size() + range.size;
    parts.push_back({.text = std::move(head), .offset = range.offset, .size = range.size});
  }
  parts.push_back({.text = fmt::format("\r\n--{}--\r\n", boundary)});
  body_size += parts.back().text.size();
  Response response(206, Body(std::make_unique<FileReader>(std::move(file.fd), std::move(parts)), body_size));
  response.headers.add_validated("content-type", "multipart/byteranges; boundary=" + boundary);
  return response;
}

Response not_satisfiable(std::uint64_t size) {
  Response response =
      error_response(with_status(Error::out_of_range("range not satisfiable: the file has {} bytes", size), 416));
  response.headers.add_validated("content-range", content_range(std::nullopt, size));
  return response;
}

Response file_response(const Request& request, OpenFile file, std::string_view content_type,
                       const Validators& validators, const FileOptions& options) {
  const auto size = static_cast<std::uint64_t>(file.status.st_size);
  if (std::optional<Response> settled = check_conditions(request, validators)) return *std::move(settled);
  std::optional<std::vector<ByteRange>> ranges;
  const std::optional<std::string_view> wanted = request.headers.get("range");
  if (wanted && request.method == "GET" && range_applies(request.headers, validators)) {
    ranges = parse_ranges(*wanted, size);
  }
  if (ranges && ranges->empty()) return not_satisfiable(size);
  Response response;
  if (!ranges) {
    response = file_body(std::move(file), 200, {0, size});
  } else if (ranges->size() == 1) {
    response = file_body(std::move(file), 206, ranges->front());
    response.headers.add_validated("content-range", content_range(ranges->front(), size));
  } else {
    response = multipart_body(std::move(file), *ranges, content_type);
  }
  if (!response.headers.contains("content-type")) response.headers.add_validated("content-type", content_type);
  response.headers.add_validated("accept-ranges", "bytes");
  // With MIME sniffing, a browser could run an uploaded image as a script.
  response.headers.add_validated("x-content-type-options", "nosniff");
  validators.add_to(response.headers);
  if (!options.cache_control.empty()) (void)response.headers.set("cache-control", options.cache_control);
  return response;
}

Task<Response> respond_with_file(const Folder* folder, const Request* request, OpenFile file, std::string name) {
  const std::string_view content_type = content_type_for(name);
  const Validators validators = co_await validators_of(&file, content_type.starts_with("text/html"));
  co_return file_response(*request, std::move(file), content_type, validators, folder->options);
}

/// Redirects to the path with a trailing '/', which relative links in a directory index require.
Response redirect_to_folder(const Request& request) {
  const std::string_view path = request.path();
  std::string location = "./" + std::string(path.substr(path.rfind('/') + 1)) + "/";
  if (!request.query().empty()) location.append("?").append(request.query());
  Response response(308);
  (void)response.headers.set("location", location);
  return response;
}

std::string escape_html(std::string_view text) {
  std::string escaped;
  for (const char character : text) {
    switch (character) {
      case '&':
        escaped += "&amp;";
        break;
      case '<':
        escaped += "&lt;";
        break;
      default:
        escaped += character;
    }
  }
  return escaped;
}

Response respond_with_names(const std::vector<std::string>& names) {
  std::string page = "<!doctype html>\n<meta charset=\"utf-8\">\n<title>Files</title>\n<ul>\n";
  for (const std::string& name : names) {
    const bool folder = name.ends_with('/');
    const std::string link = percent_encode(folder ? std::string_view(name).substr(0, name.size() - 1) : name);
    page += fmt::format("<li><a href=\"./{}{}\">{}</a>\n", link, folder ? "/" : "", escape_html(name));
  }
  Response response(200, page + "</ul>\n");
  response.headers.add_validated("content-type", "text/html; charset=utf-8");
  return response;
}

Task<Response> answer_folder(const Folder* folder, const Request* request, std::string way, OpenFile opened) {
  if (!request->path().ends_with('/')) co_return redirect_to_folder(*request);
  const FileOptions& options = folder->options;
  if (!options.index.empty()) {
    const std::string index = way.empty() ? options.index : way + "/" + options.index;
    Result<OpenFile> file = co_await folder->tree.open(index).result();
    if (file && !file->is_folder()) co_return co_await respond_with_file(folder, request, *std::move(file), index);
  }
  if (!options.listing) co_return not_found_error();
  auto shared = std::make_shared<const OpenFile>(std::move(opened));
  const std::vector<std::string> names =
      co_await blocking([shared, hidden = options.hidden] { return internal::list_folder(*shared, hidden); });
  co_return respond_with_names(names);
}

Task<Response> answer_file(const Folder* folder, const Request* request) {
  std::string way = co_await way_of(*request, folder->options.hidden);
  OpenFile file = co_await folder->tree.open(way);
  if (file.is_folder()) co_return co_await answer_folder(folder, request, std::move(way), std::move(file));
  // A directory path does not match a file of the same name.
  if (request->path().ends_with('/')) co_return not_found_error();
  co_return co_await respond_with_file(folder, request, std::move(file), std::move(way));
}

Task<Response> answer(std::shared_ptr<const Folder> folder, Request request) {
  Result<Response> found = co_await answer_file(folder.get(), &request).result();
  const bool is_missing = !found && found.error().code() == Code::kNotFound;
  const std::string& fallback = folder->options.fallback;
  if (!is_missing || fallback.empty()) co_return co_await std::move(found);
  OpenFile page = co_await folder->tree.open(fallback);
  co_return co_await respond_with_file(folder.get(), &request, std::move(page), fallback);
}

}  // namespace

Handler serve_files(std::filesystem::path folder, FileOptions options) {
  internal::FileTree tree(std::move(folder), options.links);
  return [shared = std::make_shared<const Folder>(std::move(tree), std::move(options))](Request&& request) {
    return answer(shared, std::move(request));
  };
}

}  // namespace skerry::http
