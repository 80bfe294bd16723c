// SPDX-License-Identifier: Apache-2.0
#include "platform/image/oci_archive.h"

#include <gtest/gtest.h>

namespace skerry::platform::image {
namespace {

TEST(ImageName, a_port_is_not_a_tag) {
  EXPECT_EQ(ImageName::parse("localhost:5000/a/b").value().text(), "localhost:5000/a/b:latest");
  EXPECT_EQ(ImageName::parse("[::1]:5000/a:V1.0").value().tag, "V1.0");
  EXPECT_EQ(ImageName::parse("a:5000").value().tag, "5000");
  for (const char* wrong : {"", "a:", "a/B", "a//b", "https://a/b", "a:1+2", "a@sha256:00"}) {
    EXPECT_FALSE(ImageName::parse(wrong)) << wrong;
  }
}

TEST(ImagePacker, an_image_depends_on_its_files_and_not_on_the_previous_image) {
  const auto image_with = [](const char* program) {
    Image image{.name = {"a", "1"}, .architecture = "amd64", .entry_point = "/a"};
    image.layers.emplace_back()["lib/c"].bytes = "shared";
    image.layers.emplace_back()["a"].bytes = program;
    return image;
  };
  ImagePacker packer;
  const ImageArchive first = packer.pack(image_with("one"));
  const ImageArchive second = packer.pack(image_with("two"));
  EXPECT_NE(first.digest, second.digest);
  EXPECT_EQ(second.bytes, ImagePacker().pack(image_with("two")).bytes);
}

}  // namespace
}  // namespace skerry::platform::image
