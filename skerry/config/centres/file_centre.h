// SPDX-License-Identifier: Apache-2.0
//
// The files of a folder as a centre. It reads them by name again and again, which unlike inotify works with the
// symbolic links of a ConfigMap, with editors that rename, and on network file systems.
#pragma once

#include "skerry/config/internal/centre.h"
#include "skerry/http/internal/server_url.h"

namespace skerry::config::internal {

/// The URL's path is the folder.
Result<std::shared_ptr<Centre>> make_file_centre(const http::internal::ServerUrl& url);

}  // namespace skerry::config::internal
