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

/// The index of a matching field, or else of its name; 0 if not found.
struct HpackMatch {
  std::size_t field = 0;
  std::size_t name = 0;
};

HpackMatch find_hpack_static(std::string_view name, std::string_view value);

/// The dynamic table. Strings are stored in one buffer that fills from the front and is compacted when full. Memory is
/// allocated only once, for the first entry.
class HpackTable {
 public:
  /// The per-entry size overhead (RFC 7541 section 4.1).
  static constexpr std::size_t kOverheadBytes = 32;

  explicit HpackTable(std::size_t max_bytes);

  std::size_t size() const { return count_; }
  std::size_t max_bytes() const { return max_bytes_; }
  /// Evicts entries that no longer fit. Precondition: `bytes` does not exceed the constructor's limit.
  void set_max_bytes(std::size_t bytes);

  /// Returns the entry at `index`; 0 is the newest. The views and note are valid until the next `add`. Precondition:
  /// index < size().
  HpackEntry entry(std::size_t index) const;
  std::uint8_t& note(std::size_t index) { return slot(index).note; }
  /// Inserts an entry at the front and evicts old ones as needed; an oversized entry empties the table. The strings
  /// must not point into the table. Returns true if inserted.
  bool add(std::string_view name, std::string_view value);
  /// Returns the `entry` index of the newest matching field plus 1, or 0 if not found.
  std::size_t find(std::string_view name, std::string_view value) const;
  /// Like `find`, but matches only the name.
  std::size_t find_name(std::string_view name) const;

 private:
  /// A slot index plus 1; 0 means none.
  using Place = std::uint16_t;

  struct Slot {
    std::uint32_t start = 0;
    std::uint32_t name_size = 0;
    std::uint32_t value_size = 0;
    std::uint32_t hash = 0;
    /// The next older entries with the same field hash and name hash; they may have been evicted.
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
  /// The offset of the next string.
  std::size_t end_ = 0;
};

}  // namespace skerry::http::internal
