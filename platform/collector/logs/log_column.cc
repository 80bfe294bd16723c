// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_column.h"

namespace skerry::platform::collector {

void put_sized(std::string& out, std::string_view bytes) {
  put_varint(out, bytes.size());
  out += bytes;
}

std::uint64_t ByteCursor::varint() {
  if (const auto value = take_varint(rest_)) return *value;
  failed_ = true;
  return 0;
}

std::string_view ByteCursor::bytes(std::uint64_t count) {
  if (count > rest_.size()) {
    failed_ = true;
    rest_ = {};
    return {};
  }
  const std::string_view taken = rest_.substr(0, count);
  rest_.remove_prefix(count);
  return taken;
}

std::uint32_t ColumnWriter::add(std::string_view value) {
  if (const auto found = dictionary_.find(value); found != dictionary_.end()) {
    repeat(found->second);
    return found->second;
  }
  const auto index = static_cast<std::uint32_t>(dictionary_.size());
  dictionary_.emplace(value, index);
  put_varint(codes_, 2 * value.size() + 1);
  literals_ += value;
  return index;
}

void ColumnWriter::repeat(std::uint32_t index) {
  put_varint(codes_, 2 * (indexing_ == ColumnIndexing::kFromFirst ? index : dictionary_.size() - 1 - index));
}

ColumnReader::ColumnReader(ByteCursor& body, ColumnIndexing indexing)
    : indexing_(indexing), codes_(body.sized()), literals_(body.sized()) {}

std::string_view ColumnReader::next() {
  const std::uint64_t code = codes_.varint();
  if (code % 2 == 1) {
    index_ = values_.size();
    return values_.emplace_back(literals_.bytes(code / 2));
  }
  if (code / 2 >= values_.size()) {
    failed_ = true;
    return {};
  }
  index_ = indexing_ == ColumnIndexing::kFromFirst ? code / 2 : values_.size() - 1 - code / 2;
  return values_[index_];
}

}  // namespace skerry::platform::collector
