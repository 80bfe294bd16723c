// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/media_type.h"

#include <gtest/gtest.h>

namespace skerry::http {
namespace {

TEST(MediaType, parameters_may_be_quoted) {
  const auto type = ParameterizedValue::parse(R"(Multipart/Form-Data ; Boundary="a \"b\"; c" ; charset=utf-8;)");
  ASSERT_TRUE(type) << type.error().message();
  EXPECT_EQ(type->value, "multipart/form-data");
  EXPECT_EQ(type->get("boundary"), R"(a "b"; c)");
  EXPECT_EQ(type->get("charset"), "utf-8");
  EXPECT_EQ(type->get("q"), std::nullopt);
}

TEST(MediaType, rejects_ambiguous_input) {
  for (const char* wrong : {"a; b", "a; b=", "a; b=\"c", "a; b=\"c\"d", "a; b=c d", "a; b=c; b=d", "a; b =c", "a; =c",
                            "a; b=\"c\\", "a; b=c, d"}) {
    EXPECT_FALSE(ParameterizedValue::parse(wrong)) << wrong;
  }
}

TEST(MediaType, is_derived_from_file_extension) {
  EXPECT_EQ(content_type_for("a/b/INDEX.HTML"), "text/html; charset=utf-8");
  EXPECT_EQ(content_type_for("app.min.js"), "text/javascript; charset=utf-8");
  EXPECT_EQ(content_type_for("photo.webp"), "image/webp");
  EXPECT_EQ(content_type_for("html"), "application/octet-stream");
  EXPECT_EQ(content_type_for("a.xyz"), "application/octet-stream");
}

TEST(MediaType, text_is_compressible_and_images_are_not) {
  for (const char* type : {"text/html", "application/json", "image/svg+xml", "application/problem+json"}) {
    EXPECT_TRUE(is_compressible(type)) << type;
  }
  for (const char* type : {"image/png", "application/zip", "video/mp4", "", "application/octet-stream"}) {
    EXPECT_FALSE(is_compressible(type)) << type;
  }
}

}  // namespace
}  // namespace skerry::http
