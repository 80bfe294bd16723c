// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/store/sealed_segments.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

namespace skerry::platform::collector {
namespace {

constexpr std::string_view kSegmentSuffix = ".spans";
constexpr std::string_view kSummarySuffix = ".summary";
/// Well above the summary of the largest segment.
constexpr std::uint64_t kMaxSummaryBytes = 64 * 1024 * 1024;

std::string file_name_of(std::uint64_t number, std::string_view suffix) {
  return fmt::format("{:016}{}", number, suffix);
}

// The number in the file's name, or nullopt if the store would not have chosen this name.
std::optional<std::uint64_t> number_in(const std::string& name, std::string_view suffix) {
  std::uint64_t number = 0;
  if (std::from_chars(name.data(), name.data() + name.size(), number).ec != std::errc()) return std::nullopt;
  if (name != file_name_of(number, suffix)) return std::nullopt;
  return number;
}

// After an error the result is empty, and so fails its checksum.
std::string read_at(const disk::Reader& file, std::uint64_t offset, std::uint64_t length) {
  std::string bytes(length, '\0');
  if (!file.read(offset, bytes)) bytes.clear();
  return bytes;
}

struct SummaryFile {
  std::unique_ptr<disk::Reader> file;
  std::uint64_t bytes;
  std::uint64_t contents_offset;
};

std::optional<SummaryFile> open_summary(disk::Disk& disk, const std::string& path) {
  std::unique_ptr<disk::Reader> file = disk.open_reader(path).value_or(nullptr);
  if (file == nullptr) return std::nullopt;
  const std::uint64_t bytes = disk.size(path).value_or(0);
  const std::optional<std::uint32_t> traces_bytes = decode_summary_header(read_at(*file, 0, kSummaryHeaderBytes));
  if (!traces_bytes || bytes > kMaxSummaryBytes || kSummaryHeaderBytes + *traces_bytes > bytes) return std::nullopt;
  return SummaryFile{std::move(file), bytes, kSummaryHeaderBytes + *traces_bytes};
}

}  // namespace

std::string SealedSegments::segment_path(std::uint64_t number) const {
  return directory_ + "/" + file_name_of(number, kSegmentSuffix);
}

std::string SealedSegments::summary_path(std::uint64_t number) const {
  return directory_ + "/" + file_name_of(number, kSummarySuffix);
}

Result<std::vector<std::uint64_t>> SealedSegments::list() const {
  std::vector<std::uint64_t> segments;
  std::vector<std::uint64_t> summaries;
  const Result<std::vector<std::string>> names = disk_.list(directory_);
  if (!names) return fail(names.error());
  for (const std::string& name : *names) {
    if (const auto number = number_in(name, kSegmentSuffix)) segments.push_back(*number);
    if (const auto number = number_in(name, kSummarySuffix)) summaries.push_back(*number);
  }
  std::ranges::sort(segments);
  for (const std::uint64_t number : summaries) {
    if (!std::ranges::binary_search(segments, number)) remove_summary(number);
  }
  return segments;
}

std::uint64_t SealedSegments::write_summary(const Segment& segment, const SegmentSummary& summary) const {
  const std::string bytes = encode_summary(summary, segment.index());
  const Result<std::unique_ptr<disk::File>> file = disk_.create(summary_path(segment.number()));
  if (file && (*file)->append(bytes)) return bytes.size();
  remove_summary(segment.number());
  return 0;
}

std::optional<StoredSummary> SealedSegments::read_summary(std::uint64_t number) const {
  const std::optional<SummaryFile> opened = open_summary(disk_, summary_path(number));
  if (!opened) return std::nullopt;
  std::optional<SegmentSummary> summary =
      decode_summary(read_at(*opened->file, opened->contents_offset, opened->bytes - opened->contents_offset));
  if (!summary) return std::nullopt;
  return StoredSummary{*std::move(summary), opened->bytes};
}

bool SealedSegments::may_hold_any(std::uint64_t number, std::span<const telemetry::TraceId> ids) const {
  const std::optional<SummaryFile> opened = open_summary(disk_, summary_path(number));
  if (!opened) return true;
  return summary_may_hold_any(
      read_at(*opened->file, kSummaryHeaderBytes, opened->contents_offset - kSummaryHeaderBytes), ids);
}

void SealedSegments::remove_summary(std::uint64_t number) const { (void)disk_.remove(summary_path(number)); }

std::shared_ptr<const Segment> SealedSegments::open(std::uint64_t number) {
  std::shared_ptr<const Segment> segment;
  {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(open_, number, [](const auto& one) { return one->number(); });
    if (found != open_.end()) {
      segment = *found;
      open_.erase(found);
      return open_.emplace_back(std::move(segment));
    }
  }
  Result<std::unique_ptr<Segment>> opened =
      Segment::open(disk_, segment_path(number), number, Segment::Access::kReadOnly);
  if (!opened && opened.error().code() != Code::kNotFound) {
    damaged_bytes_ += disk_.size(segment_path(number)).value_or(0);
  }
  if (!opened) return nullptr;
  segment = *std::move(opened);
  damaged_bytes_ += segment->lost_bytes();
  const std::lock_guard lock(mutex_);
  if (open_.size() == kMaxOpenSealedSegments) open_.pop_front();
  return open_.emplace_back(std::move(segment));
}

void SealedSegments::close_all() {
  const std::lock_guard lock(mutex_);
  open_.clear();
}

Result<> SealedSegments::remove(std::uint64_t number, IfStuck if_stuck) {
  if (Result<> removed = remover_.remove(segment_path(number), if_stuck); !removed) return removed;
  remove_summary(number);
  // An open file would keep its disk space.
  const std::lock_guard lock(mutex_);
  std::erase_if(open_, [number](const auto& one) { return one->number() == number; });
  return {};
}

}  // namespace skerry::platform::collector
