// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/block.h"

#include <zstd.h>

#include <utility>

#include "platform/collector/metrics/bytes.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::collector::tsdb {
namespace {

constexpr std::string_view kBlockMagic = "SKYSBLK1";
constexpr std::size_t kTrailerBytes = 16;
constexpr std::size_t kMaxSummaryBytes = 1024;
constexpr std::uint64_t kMaxSectionBytes = std::uint64_t{1} << 30;
/// The size of one write, and of one read of neighbouring series.
constexpr std::size_t kTransferBytes = 256 * 1024;
/// Reading a gap of this size costs less than another system call.
constexpr std::uint64_t kMaxGapBytes = 4096;

}  // namespace

BlockContents contents_of(const Head& head) {
  const auto copy_chunks = [&head](SeriesId series, std::string& out) { head.chunks(series).copy_to(out); };
  return {head.index(), copy_chunks, head.exemplars(), head.range(), head.samples()};
}

Error Block::damaged() const { return Error::data_loss("{} is damaged", path_); }

Result<> Block::add_section(std::string_view plain, Section& section, std::string& out) const {
  std::string packed(ZSTD_compressBound(plain.size()), '\0');
  const std::size_t size = ZSTD_compress(packed.data(), packed.size(), plain.data(), plain.size(), 1);
  if (ZSTD_isError(size) != 0) return fail(Error::internal("compressing {}: {}", path_, ZSTD_getErrorName(size)));
  packed.resize(size);
  section = {bytes_ + out.size(), size, plain.size(), crc32c(packed)};
  out.append(packed);
  return {};
}

Result<> Block::write_contents(disk::File& file, const BlockContents& contents) {
  std::string labels;
  contents.index.encode({}, labels);
  std::string index;
  put_text(index, labels);
  std::string out;
  for (SeriesId series = 0; series < contents.index.size(); ++series) {
    const std::size_t start = out.size();
    contents.copy_chunks(series, out);
    put_varint(index, out.size() - start);
    append_integer(index, crc32c(std::string_view(out).substr(start)));
    if (out.size() < kTransferBytes) continue;
    if (Result<> appended = file.append(out); !appended) return appended;
    bytes_ += out.size();
    out.clear();
  }
  if (Result<> added = add_section(index, index_, out); !added) return added;
  if (Result<> added = add_section(contents.exemplars, exemplars_, out); !added) return added;
  std::string summary;
  put_text(summary, service_);
  for (const std::uint64_t number : {zigzag(range_.from), zigzag(range_.to), samples_}) put_varint(summary, number);
  for (const Section& section : {index_, exemplars_}) {
    for (const auto number : {section.offset, section.bytes, section.plain_bytes, section.checksum}) {
      put_varint(summary, number);
    }
  }
  out.append(summary);
  append_integer(out, static_cast<std::uint32_t>(summary.size()));
  append_integer(out, crc32c(summary));
  out.append(kBlockMagic);
  bytes_ += out.size();
  if (Result<> appended = file.append(out); !appended) return appended;
  return file.sync();
}

Result<std::shared_ptr<Block>> Block::write(disk::Disk& disk, const std::string& path, const std::string& service,
                                            const BlockContents& contents) {
  auto block = std::make_shared<Block>(disk, path);
  block->service_ = service;
  block->range_ = contents.range;
  block->samples_ = contents.samples;
  const std::string unfinished = path + std::string(kUnfinishedSuffix);
  Result<std::unique_ptr<disk::File>> file = disk.create(unfinished);
  Result<> done = file ? block->write_contents(**file, contents) : Result<>(fail(std::move(file)));
  if (done) done = disk.rename(unfinished, path);
  if (done) done = disk.sync_directory(path.substr(0, path.rfind('/')));
  if (done) return block;
  // At most one of them exists.
  (void)disk.remove(unfinished);
  (void)disk.remove(path);
  return fail(std::move(done));
}

Result<std::shared_ptr<Block>> Block::open(disk::Disk& disk, const std::string& path) {
  auto block = std::make_shared<Block>(disk, path);
  const Result<std::uint64_t> size = disk.size(path);
  if (!size) return fail(size.error());
  const Result<std::string> tail =
      disk.read(path, *size > kMaxSummaryBytes ? *size - kMaxSummaryBytes : 0, kMaxSummaryBytes);
  if (!tail) return fail(tail.error());
  if (tail->size() < kTrailerBytes || !tail->ends_with(kBlockMagic)) return fail(block->damaged());
  const std::size_t end = tail->size() - kTrailerBytes;
  ByteReader trailer(std::string_view(*tail).substr(end));
  const auto summary_bytes = trailer.fixed<std::uint32_t>();
  if (summary_bytes > end) return fail(block->damaged());
  ByteReader summary(std::string_view(*tail).substr(end - summary_bytes, summary_bytes));
  if (crc32c(summary.rest()) != trailer.fixed<std::uint32_t>()) return fail(block->damaged());
  block->bytes_ = *size;
  block->service_ = summary.text();
  block->range_ = {unzigzag(summary.varint()), unzigzag(summary.varint())};
  block->samples_ = summary.varint();
  for (Section* section : {&block->index_, &block->exemplars_}) {
    *section = {summary.varint(), summary.varint(), summary.varint(), summary.varint()};
    if (section->offset > *size || section->bytes > *size || section->plain_bytes > kMaxSectionBytes) summary.refuse();
  }
  if (summary.failed()) return fail(block->damaged());
  return block;
}

Result<std::string> Block::read_section(const Section& section) const {
  const Result<std::string> packed = disk_.read(path_, section.offset, section.bytes);
  if (!packed) return fail(packed.error());
  if (crc32c(*packed) != section.checksum) return fail(damaged());
  std::string plain(section.plain_bytes, '\0');
  if (ZSTD_decompress(plain.data(), plain.size(), packed->data(), packed->size()) != plain.size())
    return fail(damaged());
  return plain;
}

Result<std::shared_ptr<const BlockIndex>> Block::read_index(const LabelDecoder& decode) const {
  const Result<std::string> plain = read_section(index_);
  if (!plain) return fail(plain.error());
  auto index = std::make_shared<BlockIndex>();
  ByteReader reader(*plain);
  index->labels = decode(reader.text());
  if (index->labels == nullptr) return fail(damaged());
  index->offsets.reserve(index->labels->size() + 1);
  index->checksums.reserve(index->labels->size());
  index->offsets.push_back(0);
  for (std::size_t series = 0; series < index->labels->size(); ++series) {
    const std::uint64_t size = reader.varint();
    if (size > index_.offset - index->offsets.back()) return fail(damaged());
    index->offsets.push_back(index->offsets.back() + size);
    index->checksums.push_back(reader.fixed<std::uint32_t>());
  }
  if (reader.failed()) return fail(damaged());
  const std::scoped_lock lock(filter_mutex_);
  if (!filter_) filter_.emplace(*index->labels);
  return std::shared_ptr<const BlockIndex>(std::move(index));
}

bool Block::may_match(std::span<const Matcher> matchers) const {
  const std::scoped_lock lock(filter_mutex_);
  return !filter_ || filter_->may_match(matchers);
}

Result<> Block::read_chunks(const BlockIndex& index, std::span<const SeriesId> series,
                            const ChunkVisitor& visit) const {
  if (series.empty()) return {};
  Result<std::unique_ptr<disk::Reader>> file = disk_.open_reader(path_);
  if (!file) return fail(std::move(file));
  const std::vector<std::uint64_t>& offsets = index.offsets;
  std::string buffer;
  while (!series.empty()) {
    const std::uint64_t start = offsets[series.front()];
    std::size_t count = 1;
    while (count < series.size() && offsets[series[count]] - offsets[series[count - 1] + 1] <= kMaxGapBytes &&
           offsets[series[count]] - start < kTransferBytes) {
      ++count;
    }
    buffer.resize(offsets[series[count - 1] + 1] - start);
    if (Result<> read = (*file)->read(start, buffer); !read) return read;
    for (const SeriesId id : series.first(count)) {
      const auto chunks = std::string_view(buffer).substr(offsets[id] - start, offsets[id + 1] - offsets[id]);
      if (crc32c(chunks) != index.checksums[id]) return fail(damaged());
      if (Result<> visited = visit(id, chunks); !visited) return visited;
    }
    series = series.subspan(count);
  }
  return {};
}

}  // namespace skerry::platform::collector::tsdb
