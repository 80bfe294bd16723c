// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/otlp/otlp_records.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message.h>
#include <google/protobuf/wire_format_lite.h>

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

// The limit of protobuf's parsers.
constexpr std::size_t kMaxExportDepth = 100;
// What the allocator adds to an object, and the pointer to it.
constexpr std::size_t kAllocationOverhead = 24;
// A number in a list that may have twice the capacity that it needs.
constexpr std::size_t kListedNumberBytes = 16;
constexpr std::string_view kJsonSpaces = " \t\r\n";

bool holds_records(const FieldDescriptor* field) {
  return field != nullptr &&
         (field->name() == "spans" || field->name() == "log_records" || field->name() == "data_points");
}

/// Copies a message field by field, and adds up the memory that it will take once it is parsed.
class WireCopier {
 public:
  explicit WireCopier(std::size_t max_parsed_bytes) : max_parsed_bytes_(max_parsed_bytes) {}

  /// Returns false if the message is malformed or too large.
  bool copy(std::string_view bytes, const Descriptor& type, std::size_t depth, std::string& out) {
    if (depth > kMaxExportDepth) return false;
    parsed_bytes_ += size_of(type) + kAllocationOverhead;
    CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size()));
    for (std::size_t start = 0; start < bytes.size() && !is_too_large();) {
      const std::uint32_t tag = in.ReadTag();
      const WireFormatLite::WireType wire_type = WireFormatLite::GetTagWireType(tag);
      std::uint32_t size = 0;
      const bool has_size = wire_type == WireFormatLite::WIRETYPE_LENGTH_DELIMITED;
      // OTLP has no groups, and the fields inside one would escape the count.
      if (wire_type == WireFormatLite::WIRETYPE_START_GROUP || WireFormatLite::GetTagFieldNumber(tag) == 0)
        return false;
      if (has_size ? !in.ReadVarint32(&size) || !in.Skip(static_cast<int>(size))
                   : !WireFormatLite::SkipField(&in, tag)) {
        return false;
      }
      const auto end = static_cast<std::size_t>(in.CurrentPosition());
      const FieldDescriptor* field = type.FindFieldByNumber(WireFormatLite::GetTagFieldNumber(tag));
      if (has_size) {
        if (!copy_sized(tag, field, bytes.substr(end - size, size), depth, out)) return false;
      } else {
        if (!is_single_number(field, wire_type)) parsed_bytes_ += 2 * kListedNumberBytes;
        out += bytes.substr(start, end - start);
      }
      start = end;
    }
    return !is_too_large();
  }

  bool is_too_large() const { return parsed_bytes_ > max_parsed_bytes_; }
  std::size_t dropped_records() const { return dropped_records_; }

 private:
  // Any other number goes into a list, either its field's or that of the unknown fields.
  static bool is_single_number(const FieldDescriptor* field, WireFormatLite::WireType wire_type) {
    return field != nullptr && !field->is_repeated() &&
           WireFormatLite::WireTypeForFieldType(static_cast<WireFormatLite::FieldType>(field->type())) == wire_type;
  }

  static void append_sized(std::string& out, std::uint32_t tag, std::string_view value) {
    std::array<std::uint8_t, 10> head{};
    std::uint8_t* const size = CodedOutputStream::WriteVarint32ToArray(tag, head.data());
    out.append(head.data(), CodedOutputStream::WriteVarint32ToArray(static_cast<std::uint32_t>(value.size()), size));
    out += value;
  }

  bool copy_sized(std::uint32_t tag, const FieldDescriptor* field, std::string_view value, std::size_t depth,
                  std::string& out) {
    std::string copied;
    if (field != nullptr && field->type() == FieldDescriptor::TYPE_MESSAGE) {
      if (copy(value, *field->message_type(), depth + 1, copied)) {
        append_sized(out, tag, copied);
        return true;
      }
      if (!holds_records(field)) return false;
      ++dropped_records_;
      return true;
    }
    const bool is_text = field != nullptr && field->cpp_type() == FieldDescriptor::CPPTYPE_STRING;
    if (is_text && field->type() == FieldDescriptor::TYPE_STRING && !is_utf8(value)) {
      append_valid_utf8(copied, value);
      value = copied;
    }
    // Each byte of a packed list may be a number.
    const bool is_packed = field != nullptr && field->is_packable();
    parsed_bytes_ +=
        sizeof(std::string) + kAllocationOverhead + value.size() * (is_packed ? bytes_per_byte(*field) : 1);
    append_sized(out, tag, value);
    return true;
  }

  static std::size_t bytes_per_byte(const FieldDescriptor& packed) {
    const bool is_fixed =
        packed.type() == FieldDescriptor::TYPE_FIXED64 || packed.type() == FieldDescriptor::TYPE_DOUBLE;
    return is_fixed ? kListedNumberBytes / sizeof(double) : kListedNumberBytes;
  }

  std::size_t size_of(const Descriptor& type) {
    std::size_t& size = sizes_[&type];
    if (size == 0) size = google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type)->SpaceUsedLong();
    return size;
  }

  const std::size_t max_parsed_bytes_;
  std::size_t parsed_bytes_ = 0;
  std::size_t dropped_records_ = 0;
  std::unordered_map<const Descriptor*, std::size_t> sizes_;
};

// The UTF-16 code unit of the escape "\uXXXX" at the start of the text, or 0.
unsigned escaped_unit(std::string_view text) {
  unsigned unit = 0;
  if (text.size() < 6 || !text.starts_with("\\u")) return 0;
  return std::from_chars(&text[2], text.data() + 6, unit, 16).ptr == text.data() + 6 ? unit : 0;
}

void replace_unpaired_surrogates(std::string& text) {
  const auto half_at = [&text](std::size_t at) { return escaped_unit(std::string_view(text).substr(at)) & 0xfc00U; };
  for (std::size_t at = text.find('\\'); at != std::string::npos; at = text.find('\\', at + 2)) {
    if (half_at(at) == 0xd800 && half_at(at + 6) == 0xdc00) {
      at += 6;
    } else if (half_at(at) == 0xd800 || half_at(at) == 0xdc00) {
      text.replace(at, 6, "\\ufffd");
    }
  }
}

// JavaScript calls every number without a fraction an integer.
std::string without_huge_integers(std::string_view text) {
  constexpr std::string_view kKey = R"("intValue")";
  std::string out;
  for (std::size_t at = text.find(kKey); at != std::string_view::npos; at = text.find(kKey)) {
    out += text.substr(0, at);
    text.remove_prefix(at + kKey.size());
    const std::string_view number = trim_start(text, " \t\r\n:\"");
    double real = 0;
    std::int64_t integer = 0;
    const char* const end = std::from_chars(number.begin(), number.end(), real).ptr;
    const std::from_chars_result whole = std::from_chars(number.begin(), number.end(), integer);
    const bool fits = std::abs(real) < 0x1p63 || (whole.ec == std::errc() && whole.ptr == end);
    out += fits ? kKey : R"("doubleValue")";
  }
  return out += text;
}

// The position of the quote that closes the string at `at`, or one at or beyond the end.
std::size_t closing_quote(std::string_view text, std::size_t at) {
  for (++at; at < text.size() && text[at] != '"'; ++at) {
    if (text[at] == '\\') ++at;
  }
  return at;
}

std::size_t closing_brace(std::string_view text, std::size_t at) {
  for (std::size_t depth = 0; at < text.size(); ++at) {
    if (text[at] == '"') {
      at = closing_quote(text, at);
    } else if (text[at] == '{') {
      ++depth;
    } else if (text[at] == '}' && --depth == 0) {
      break;
    }
  }
  return at;
}

struct JsonRecord {
  std::size_t first = 0;
  std::size_t last = 0;
  const Descriptor* type = nullptr;
};

// Returns no records if there are too many.
std::vector<JsonRecord> find_json_records(std::string_view text, const Descriptor& root) {
  struct Object {
    /// Null inside an unknown field.
    const Descriptor* type = nullptr;
    const FieldDescriptor* field = nullptr;
  };
  std::vector<Object> open;
  std::vector<JsonRecord> records;
  for (std::size_t at = 0; at < text.size() && open.size() <= kMaxExportDepth; ++at) {
    const std::size_t first = at;
    const FieldDescriptor* field = open.empty() ? nullptr : open.back().field;
    if (text[at] == '{' && holds_records(field)) {
      if (records.size() == kMaxCheckedJsonRecords) return {};
      at = closing_brace(text, at);
      if (at < text.size()) records.push_back({first, at, field->message_type()});
    } else if (text[at] == '{') {
      open.push_back({open.empty() ? &root : field == nullptr ? nullptr : field->message_type()});
    } else if (text[at] == '}' && !open.empty()) {
      open.pop_back();
    } else if (text[at] == '"') {
      at = closing_quote(text, at);
      if (open.empty() || open.back().type == nullptr) continue;
      // A string that is a value is followed by no object before the next key.
      const std::string key(text.substr(first + 1, at - first - 1));
      field = open.back().type->FindFieldByCamelcaseName(key);
      open.back().field = field != nullptr ? field : open.back().type->FindFieldByName(key);
    }
  }
  return records;
}

// Overwrites an element of an array, and one of the commas beside it, with spaces.
void blank_out(std::string& text, const JsonRecord& record) {
  const std::size_t size = record.last + 1 - record.first;
  text.replace(record.first, size, size, ' ');
  std::size_t comma = text.find_first_not_of(kJsonSpaces, record.last);
  if (comma == std::string::npos || text[comma] != ',') comma = text.find_last_not_of(kJsonSpaces, record.first);
  if (text[comma] == ',') text[comma] = ' ';
}

}  // namespace

Result<RepairedExport> repair_protobuf_export(std::string_view bytes, const Descriptor& type,
                                              std::size_t max_parsed_bytes) {
  WireCopier copier(max_parsed_bytes);
  std::string out;
  if (copier.copy(bytes, type, 0, out)) return RepairedExport{std::move(out), copier.dropped_records()};
  if (copier.is_too_large()) {
    return fail(Error::resource_exhausted(
        "the decoded request would exceed {} bytes of memory; send smaller batches, or raise telemetry.max_export_size",
        max_parsed_bytes));
  }
  return fail(Error::invalid_argument("the request body is not a valid protobuf {}", type.name()));
}

RepairedExport repair_json_export(std::string_view text, const Descriptor& type, const JsonRecordCheck& is_valid) {
  RepairedExport repaired;
  append_valid_utf8(repaired.bytes, without_huge_integers(text));
  replace_unpaired_surrogates(repaired.bytes);
  for (const JsonRecord& record : find_json_records(repaired.bytes, type)) {
    if (is_valid(std::string_view(repaired.bytes).substr(record.first, record.last + 1 - record.first), *record.type)) {
      continue;
    }
    blank_out(repaired.bytes, record);
    ++repaired.dropped_records;
  }
  return repaired;
}

}  // namespace skerry::platform::collector
