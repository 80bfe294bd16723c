// SPDX-License-Identifier: Apache-2.0
//
// The HPACK tables (RFC 7541 section 2.3): the static table of 61 entries, and a connection's dynamic table, newest
// entry first.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace skerry::http::internal {

struct HpackEntry {
  std::string_view name;
  std::string_view value;
};

/// RFC 7541 appendix A.
inline constexpr std::size_t kHpackStaticEntries = 61;

/// Precondition: 1 <= index <= kHpackStaticEntries.
const HpackEntry& hpack_static_entry(std::size_t index);

/// Where a field, or else its name, was found. 0: not at all.
struct HpackMatch {
  std::size_t field = 0;
  std::size_t name = 0;
};

HpackMatch find_hpack_static(std::string_view name, std::string_view value);

/// The dynamic table. Texts lie in one buffer that is filled from the front and moved together when it is full: memory
/// is allocated for the first entry, and never again.
class HpackTable {
 public:
  /// What an entry counts beyond its texts (RFC 7541 section 4.1).
  static constexpr std::size_t kOverheadBytes = 32;

  explicit HpackTable(std::size_t max_bytes);

  std::size_t size() const { return count_; }
  std::size_t max_bytes() const { return max_bytes_; }
  /// Drops what does not fit any more. Precondition: no more than the constructor was told.
  void set_max_bytes(std::size_t bytes);

  /// The entry at `index`, 0 being the newest. Views and the note hold until the next `add`. Precondition: index <
  /// size().
  HpackEntry entry(std::size_t index) const;
  std::uint8_t& note(std::size_t index) { return slot(index).note; }
  /// Adds an entry in front; drops old ones for it, all where it is larger than the table. The texts must not be the
  /// table's own. True when it is in there now.
  bool add(std::string_view name, std::string_view value);
  /// The newest such field: its index as of `entry`, plus 1; 0 where there is none.
  std::size_t find(std::string_view name, std::string_view value) const;
  /// The same for any field of that name.
  std::size_t find_name(std::string_view name) const;

 private:
  /// A place among the slots, plus 1; 0: none.
  using Place = std::uint16_t;

  struct Slot {
    std::uint32_t start = 0;
    std::uint32_t name_size = 0;
    std::uint32_t value_size = 0;
    std::uint32_t hash = 0;
    /// The next older entry with the same hash of the field, and of the name; it may have been dropped since.
    Place older_field = 0;
    Place older_name = 0;
    std::uint8_t note = 0;

    std::size_t text_bytes() const { return std::size_t{name_size} + value_size; }
  };

  /// The newest entry for each hash.
  using Heads = std::array<Place, 64>;

  const Slot& slot(std::size_t index) const { return slots_[(newest_ - index) & slot_mask_]; }
  Slot& slot(std::size_t index) { return slots_[(newest_ - index) & slot_mask_]; }
  template <class F>
  std::size_t find_from(Place place, Place Slot::* older, F matches) const;
  void drop_oldest();
  void make_room(std::size_t text_bytes);

  std::size_t max_bytes_;
  const std::size_t buffer_bytes_;
  std::unique_ptr<char[]> buffer_;
  /// A ring whose size is a power of two.
  std::unique_ptr<Slot[]> slots_;
  const std::size_t slot_mask_;
  Heads fields_{};
  Heads names_{};
  std::size_t newest_ = 0;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
  /// Where the next text goes.
  std::size_t end_ = 0;
};

}  // namespace skerry::http::internal
