// SPDX-License-Identifier: Apache-2.0
//
// Serves static files from a directory, with content types, range requests, conditional requests and index files. Uses
// sendfile over HTTP/1.1 without TLS.
//
//   routes.files("/assets", "web/dist", {.cache_control = "max-age=3600"});       // GET /assets/{path...}
//
// Path traversal is impossible: nothing outside the directory is opened, whatever the path contains and even if the
// directory changes concurrently.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "skerry/http/message.h"

namespace skerry::http {

enum class SymbolicLinks : std::uint8_t {
  kInside,  ///< Follows relative links that stay inside the directory.
  kNever,
  kAnywhere,  ///< Follows all links: write access to the directory can expose any file that the process can read.
};

struct FileOptions {
  /// The file to serve for a directory. Empty disables index files.
  std::string index = "index.html";
  /// Serves a listing for a directory that has no index file.
  bool listing = false;
  /// The file to serve, with 200, when the requested one does not exist, as a single-page application needs. If empty,
  /// the response is 404.
  std::string fallback = {};
  SymbolicLinks links = SymbolicLinks::kInside;
  /// Whether to serve names that start with '.'.
  bool hidden = false;
  /// The Cache-Control value. If empty, the header is omitted and clients revalidate.
  std::string cache_control = {};
};

/// Returns a handler for a route that ends in `{path...}`, the path relative to `folder`. A missing directory is
/// treated as empty.
Handler serve_files(std::filesystem::path folder, FileOptions options = {});

}  // namespace skerry::http
