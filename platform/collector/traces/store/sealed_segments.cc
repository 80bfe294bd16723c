// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/store/sealed_segments.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

#include "skerry/base/unique_fd.h"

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

// After an error the result is short, and so fails its checksum.
std::string read_at(const UniqueFd& file, std::uint64_t offset, std::uint64_t length) {
  std::string bytes(length, '\0');
  const ssize_t count = ::pread(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
  bytes.resize(count < 0 ? 0 : static_cast<std::size_t>(count));
  return bytes;
}

struct SummaryFile {
  UniqueFd file;
  std::uint64_t bytes;
  std::uint64_t contents_offset;
};

std::optional<SummaryFile> open_summary(const std::filesystem::path& path) {
  UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return std::nullopt;
  const auto bytes = static_cast<std::uint64_t>(status.st_size);
  const std::optional<std::uint32_t> traces_bytes = decode_summary_header(read_at(file, 0, kSummaryHeaderBytes));
  if (!traces_bytes || bytes > kMaxSummaryBytes || kSummaryHeaderBytes + *traces_bytes > bytes) return std::nullopt;
  return SummaryFile{std::move(file), bytes, kSummaryHeaderBytes + *traces_bytes};
}

}  // namespace

std::filesystem::path SealedSegments::segment_path(std::uint64_t number) const {
  return directory_ / file_name_of(number, kSegmentSuffix);
}

std::filesystem::path SealedSegments::summary_path(std::uint64_t number) const {
  return directory_ / file_name_of(number, kSummarySuffix);
}

Result<std::vector<std::uint64_t>> SealedSegments::list() const {
  std::vector<std::uint64_t> segments;
  std::vector<std::uint64_t> summaries;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory_, error)) {
    const std::string name = entry.path().filename().string();
    if (const auto number = number_in(name, kSegmentSuffix)) segments.push_back(*number);
    if (const auto number = number_in(name, kSummarySuffix)) summaries.push_back(*number);
  }
  if (error) return fail(system_error(error.value(), "reading " + directory_.string()));
  std::ranges::sort(segments);
  for (const std::uint64_t number : summaries) {
    if (!std::ranges::binary_search(segments, number)) remove_summary(number);
  }
  return segments;
}

std::uint64_t SealedSegments::write_summary(const Segment& segment, const SegmentSummary& summary) const {
  const std::string bytes = encode_summary(summary, segment.index());
  const UniqueFd file(::open(summary_path(segment.number()).c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (file && ::write(file.get(), bytes.data(), bytes.size()) == static_cast<ssize_t>(bytes.size()))
    return bytes.size();
  remove_summary(segment.number());
  return 0;
}

std::optional<StoredSummary> SealedSegments::read_summary(std::uint64_t number) const {
  const std::optional<SummaryFile> opened = open_summary(summary_path(number));
  if (!opened) return std::nullopt;
  std::optional<SegmentSummary> summary =
      decode_summary(read_at(opened->file, opened->contents_offset, opened->bytes - opened->contents_offset));
  if (!summary) return std::nullopt;
  return StoredSummary{*std::move(summary), opened->bytes};
}

bool SealedSegments::may_hold_any(std::uint64_t number, std::span<const telemetry::TraceId> ids) const {
  const std::optional<SummaryFile> opened = open_summary(summary_path(number));
  if (!opened) return true;
  return summary_may_hold_any(read_at(opened->file, kSummaryHeaderBytes, opened->contents_offset - kSummaryHeaderBytes),
                              ids);
}

void SealedSegments::remove_summary(std::uint64_t number) const { ::unlink(summary_path(number).c_str()); }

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
  Result<std::unique_ptr<Segment>> opened = Segment::open(segment_path(number), number, Segment::Access::kReadOnly);
  if (!opened && opened.error().code() == Code::kDataLoss) {
    std::error_code error;
    const std::uint64_t size = std::filesystem::file_size(segment_path(number), error);
    if (!error) damaged_bytes_ += size;
  }
  if (!opened) return nullptr;
  segment = *std::move(opened);
  damaged_bytes_ += segment->torn_bytes();
  const std::lock_guard lock(mutex_);
  if (open_.size() == kMaxOpenSealedSegments) open_.pop_front();
  return open_.emplace_back(std::move(segment));
}

void SealedSegments::close_all() {
  const std::lock_guard lock(mutex_);
  open_.clear();
}

void SealedSegments::remove(std::uint64_t number) {
  remove_summary(number);
  ::unlink(segment_path(number).c_str());
  // An open file would keep its disk space.
  const std::lock_guard lock(mutex_);
  std::erase_if(open_, [number](const auto& one) { return one->number() == number; });
}

}  // namespace skerry::platform::collector
