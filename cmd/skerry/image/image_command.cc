// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/image/image_command.h"

#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {

int run_image(const platform::ImageOptions& options) {
  bool is_printed = true;
  const auto warnings = platform::write_images(options, [&is_printed](const platform::WrittenImage& image) {
    if (!print_to(stdout, "{} {} {}\n", image.file, image.name, image.digest)) is_printed = false;
  });
  if (!warnings) {
    print_to(stderr, "skerry image: {}\n", warnings.error().message());
    return warnings.error().code() == Code::kInvalidArgument ? 2 : 1;
  }
  for (const std::string& warning : *warnings) print_to(stderr, "warning: {}\n", warning);
  return is_printed ? 0 : 1;
}

}  // namespace skerry::cmd
