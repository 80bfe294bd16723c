// SPDX-License-Identifier: Apache-2.0
#include "platform/image/oci_archive.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <re2/re2.h>

#include <utility>

#include "skerry/auth/internal/crypto.h"
#include "skerry/base/encoding.h"
#include "skerry/base/json.h"
#include "skerry/grpc/compression.h"

namespace skerry::platform::image {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxRepositoryBytes = 255;
constexpr const char* kManifestType = "application/vnd.oci.image.manifest.v1+json";

struct Blob {
  std::string path;
  std::string digest;
  json::object descriptor;
};

std::string hash_of(std::string_view bytes) { return hex_encode(auth::internal::sha256(bytes)); }

Blob add_blob(Files& layout, const char* media_type, std::string bytes) {
  const std::string hash = hash_of(bytes);
  Blob blob{"blobs/sha256/" + hash, "sha256:" + hash, json::object()};
  blob.descriptor = {{"mediaType", media_type}, {"digest", blob.digest}, {"size", bytes.size()}};
  layout[blob.path].bytes = std::move(bytes);
  return blob;
}

// Compilers disagree on what braces around a single element mean.
json::array list_of(const json::value& element) { return json::array(1, element); }

std::string configuration_of(const Image& image, const json::array& contents) {
  json::array variables;
  for (const std::string& variable : image.variables) variables.emplace_back(variable);
  const json::object process{{"Entrypoint", list_of(json::string(image.entry_point))},
                             {"Env", variables},
                             {"User", fmt::format("{0}:{0}", kImageUser)},
                             {"WorkingDir", "/data"}};
  return json_text(json::object{{"architecture", image.architecture},
                                {"os", "linux"},
                                {"created", "1970-01-01T00:00:00Z"},
                                {"config", process},
                                {"rootfs", json::object{{"type", "layers"}, {"diff_ids", contents}}}});
}

// containerd looks an image up by this form of its name.
std::string with_registry(const ImageName& name) {
  if (!name.repository.contains('/')) return "docker.io/library/" + name.text();
  const std::string first = name.repository.substr(0, name.repository.find('/'));
  return (first == "localhost" || first.contains('.') || first.contains(':') ? "" : "docker.io/") + name.text();
}

}  // namespace

Result<ImageName> ImageName::parse(std::string_view text) {
  // The path and the tag are those of the OCI Distribution Specification.
  const std::string part = "[a-z0-9]+(?:(?:[.]|__?|-+)[a-z0-9]+)*";
  const RE2 grammar(R"(((?:(?:[a-zA-Z0-9][a-zA-Z0-9.-]*|\[[0-9a-fA-F:]+\])(?::\d+)?/)?)" + part + "(?:/" + part +
                    R"()*)(?::(\w[\w.-]{0,127}))?)");
  ImageName name;
  if (!RE2::FullMatch(std::string(text), grammar, &name.repository, &name.tag) ||
      name.repository.size() > kMaxRepositoryBytes) {
    return fail(Error::invalid_argument(
        "\"{}\" is not the name of an image; write it in lower case, as in registry.example/shop/order:1.0", text));
  }
  if (name.tag.empty()) name.tag = "latest";
  return name;
}

ImageArchive ImagePacker::pack(Image image) {
  std::map<std::string, std::string> previous = std::exchange(compressed_, {});
  Files layout;
  json::array contents;
  json::array layers;
  json::array paths;
  for (Files& files : image.layers) {
    if (files.empty()) continue;
    const std::string tar = tar_of(std::move(files));
    const std::string content = "sha256:" + hash_of(tar);
    compressed_.insert(previous.extract(content));
    if (!compressed_.contains(content)) compressed_[content] = grpc::compress(grpc::Compression::kGzip, tar);
    const Blob layer = add_blob(layout, "application/vnd.oci.image.layer.v1.tar+gzip", compressed_[content]);
    contents.emplace_back(content);
    layers.emplace_back(layer.descriptor);
    paths.emplace_back(layer.path);
  }
  const Blob config = add_blob(layout, "application/vnd.oci.image.config.v1+json", configuration_of(image, contents));
  const json::object parts{
      {"schemaVersion", 2}, {"mediaType", kManifestType}, {"config", config.descriptor}, {"layers", layers}};
  Blob manifest = add_blob(layout, kManifestType, json_text(parts));
  manifest.descriptor["annotations"] = json::object{{"org.opencontainers.image.ref.name", image.name.tag},
                                                    {"io.containerd.image.name", with_registry(image.name)}};
  layout["index.json"].bytes =
      json_text(json::object{{"schemaVersion", 2}, {"manifests", list_of(manifest.descriptor)}});
  layout["oci-layout"].bytes = R"({"imageLayoutVersion":"1.0.0"})";
  // What `docker load` reads.
  layout["manifest.json"].bytes = json_text(list_of(json::object{
      {"Config", config.path}, {"RepoTags", list_of(json::string(image.name.text()))}, {"Layers", paths}}));
  return {tar_of(std::move(layout)), manifest.digest};
}

}  // namespace skerry::platform::image
