// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/media_type.h"

#include <algorithm>
#include <array>

#include "skerry/base/internal/text.h"
#include "skerry/http/internal/characters.h"

namespace skerry::http {
namespace {

using internal::is_token;

struct FileType {
  std::string_view extension;
  std::string_view type;
};

/// Sorted by extension.
constexpr FileType kFileTypes[] = {
    {"7z", "application/x-7z-compressed"},
    {"aac", "audio/aac"},
    {"apk", "application/vnd.android.package-archive"},
    {"apng", "image/apng"},
    {"atom", "application/atom+xml"},
    {"avi", "video/x-msvideo"},
    {"avif", "image/avif"},
    {"bmp", "image/bmp"},
    {"cjs", "text/javascript; charset=utf-8"},
    {"css", "text/css; charset=utf-8"},
    {"csv", "text/csv; charset=utf-8"},
    {"doc", "application/msword"},
    {"docx", "application/vnd.openxmlformats-officedocument.wordprocessingml.document"},
    {"eot", "application/vnd.ms-fontobject"},
    {"epub", "application/epub+zip"},
    {"flac", "audio/flac"},
    {"geojson", "application/geo+json"},
    {"gif", "image/gif"},
    {"glb", "model/gltf-binary"},
    {"gltf", "model/gltf+json"},
    {"gz", "application/gzip"},
    {"heic", "image/heic"},
    {"htm", "text/html; charset=utf-8"},
    {"html", "text/html; charset=utf-8"},
    {"ico", "image/x-icon"},
    {"ics", "text/calendar; charset=utf-8"},
    {"jpeg", "image/jpeg"},
    {"jpg", "image/jpeg"},
    {"js", "text/javascript; charset=utf-8"},
    {"json", "application/json"},
    {"jsonld", "application/ld+json"},
    {"jxl", "image/jxl"},
    {"m3u8", "application/vnd.apple.mpegurl"},
    {"m4a", "audio/mp4"},
    {"m4s", "video/iso.segment"},
    {"m4v", "video/mp4"},
    {"map", "application/json"},
    {"md", "text/markdown; charset=utf-8"},
    {"mjs", "text/javascript; charset=utf-8"},
    {"mkv", "video/matroska"},
    {"mov", "video/quicktime"},
    {"mp3", "audio/mpeg"},
    {"mp4", "video/mp4"},
    {"mpd", "application/dash+xml"},
    {"mpeg", "video/mpeg"},
    {"mpg", "video/mpeg"},
    {"odp", "application/vnd.oasis.opendocument.presentation"},
    {"ods", "application/vnd.oasis.opendocument.spreadsheet"},
    {"odt", "application/vnd.oasis.opendocument.text"},
    {"oga", "audio/ogg"},
    {"ogg", "audio/ogg"},
    {"ogv", "video/ogg"},
    {"opus", "audio/ogg"},
    {"otf", "font/otf"},
    {"pdf", "application/pdf"},
    {"png", "image/png"},
    {"ppt", "application/vnd.ms-powerpoint"},
    {"pptx", "application/vnd.openxmlformats-officedocument.presentationml.presentation"},
    {"rss", "application/rss+xml"},
    {"rtf", "application/rtf"},
    {"svg", "image/svg+xml"},
    {"tar", "application/x-tar"},
    {"tif", "image/tiff"},
    {"tiff", "image/tiff"},
    {"ts", "video/mp2t"},
    {"ttf", "font/ttf"},
    {"txt", "text/plain; charset=utf-8"},
    {"vtt", "text/vtt; charset=utf-8"},
    {"wasm", "application/wasm"},
    {"wav", "audio/wav"},
    {"webm", "video/webm"},
    {"webmanifest", "application/manifest+json"},
    {"webp", "image/webp"},
    {"woff", "font/woff"},
    {"woff2", "font/woff2"},
    {"xhtml", "application/xhtml+xml"},
    {"xls", "application/vnd.ms-excel"},
    {"xlsx", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"},
    {"xml", "application/xml"},
    {"xsl", "application/xml"},
    {"xslt", "application/xml"},
    {"yaml", "application/yaml"},
    {"yml", "application/yaml"},
    {"zip", "application/zip"},
    {"zst", "application/zstd"},
};
static_assert(std::ranges::is_sorted(kFileTypes, {}, &FileType::extension));

constexpr std::array<std::string_view, 10> kCompressible{
    "application/javascript", "application/json", "application/manifest+json", "application/wasm",
    "application/x-ndjson",   "application/xml",  "application/yaml",          "image/bmp",
    "image/svg+xml",          "image/x-icon"};

/// Consumes a leading quoted string (RFC 9110 section 5.6.4). Returns nullopt if it is invalid.
std::optional<std::string> take_quoted(std::string_view& text) {
  std::string value;
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') {
      text.remove_prefix(i + 1);
      return value;
    }
    if (text[i] == '\\') ++i;
    if (i == text.size()) break;
    if (!internal::has_class(text[i], internal::kFieldCharacter)) break;
    value.push_back(text[i]);
  }
  return std::nullopt;
}

/// Takes a value, quoted or not, from the front of `text`.
std::optional<std::string> take_value(std::string_view& text) {
  if (text.starts_with('"')) return take_quoted(text);
  const std::size_t end = std::min(text.find_first_of("; \t"), text.size());
  const std::string_view token = text.substr(0, end);
  if (!is_token(token)) return std::nullopt;
  text.remove_prefix(end);
  return std::string(token);
}

}  // namespace

Result<ParameterizedValue> ParameterizedValue::parse(std::string_view text) {
  const auto malformed = [] { return fail(Error::invalid_argument("malformed header parameters")); };
  const std::size_t semicolon = std::min(text.find(';'), text.size());
  ParameterizedValue result{.value = lower_case(trim(text.substr(0, semicolon)))};
  text.remove_prefix(semicolon);
  while (!text.empty()) {
    if (text.front() != ';') return malformed();
    text = trim(text.substr(1));
    if (text.empty() || text.front() == ';') continue;
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos || !is_token(text.substr(0, equals))) return malformed();
    std::string name = lower_case(text.substr(0, equals));
    text.remove_prefix(equals + 1);
    std::optional<std::string> value = take_value(text);
    if (!value || result.get(name)) return malformed();
    result.parameters.emplace_back(std::move(name), *std::move(value));
    text = trim(text);
  }
  return result;
}

std::optional<std::string_view> ParameterizedValue::get(std::string_view name) const {
  for (const auto& [candidate, text] : parameters) {
    if (candidate == name) return text;
  }
  return std::nullopt;
}

std::string media_type_of(const Headers& headers) {
  const std::string_view field = headers.get("content-type").value_or("");
  return lower_case(trim(field.substr(0, field.find(';'))));
}

bool is_json(std::string_view media_type) {
  return media_type == "application/json" || (media_type.starts_with("application/") && media_type.ends_with("+json"));
}

std::string_view content_type_for(std::string_view file_name) {
  constexpr std::string_view kUnknown = "application/octet-stream";
  const std::size_t dot = file_name.rfind('.');
  if (dot == std::string_view::npos) return kUnknown;
  const std::string extension = lower_case(file_name.substr(dot + 1));
  const auto* const found = std::ranges::lower_bound(kFileTypes, std::string_view(extension), {}, &FileType::extension);
  return found != std::end(kFileTypes) && found->extension == extension ? found->type : kUnknown;
}

bool is_compressible(std::string_view media_type) {
  if (media_type.starts_with("text/") || media_type.ends_with("+json") || media_type.ends_with("+xml")) return true;
  return std::ranges::find(kCompressible, media_type) != kCompressible.end();
}

}  // namespace skerry::http
