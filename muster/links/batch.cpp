#include "muster/links/batch.hpp"

#include <utility>

namespace muster::links {
namespace {

// The bits of a message's first byte.
constexpr std::uint8_t slot_bits = slot_count - 1;
constexpr std::uint8_t new_header_bit = 0x20;
constexpr std::uint8_t credit_bit = 0x40;
constexpr std::uint8_t record_bit = 0x80;

/// Hashes a message's receiver and type name to a cache slot. A collision only wastes space, so this hashes just the
/// bytes that are most likely to differ.
std::size_t slot_for(const message_header& to) noexcept {
  std::size_t hash = to.incarnation + 3 * to.name.size();
  if (!to.path.empty()) hash += 4 * std::size_t{static_cast<std::uint8_t>(to.path.back())};
  if (!to.name.empty()) hash += 7 * std::size_t{static_cast<std::uint8_t>(to.name.back())};
  return hash % slot_count;
}

}  // namespace

void batch_writer::add(const message& item) {
  constexpr std::size_t usual_overhead_bytes = 192;
  if (out_.empty()) out_.reserve(item.content.size() + usual_overhead_bytes);
  add_without_content(item);
  out_.insert(out_.end(), item.content.begin(), item.content.end());
}

void batch_writer::add_without_content(const message& item) {
  const std::size_t index = slot_for(item.to);
  const bool is_new = !holds(index, item.to);
  out_.push_back(static_cast<std::uint8_t>(index | (is_new ? new_header_bit : 0U) |
                                           (item.has_credit ? credit_bit : 0U) |
                                           (item.record.empty() ? 0U : record_bit)));
  if (is_new) {
    put_number(item.to.incarnation);
    slots_[index] = {.incarnation = item.to.incarnation,
                     .path_offset = put_text(item.to.path),
                     .name_offset = put_text(item.to.name),
                     .path_bytes = static_cast<std::uint16_t>(item.to.path.size()),
                     .name_bytes = static_cast<std::uint16_t>(item.to.name.size())};
    used_slots_ |= 1U << index;
  }
  if (!item.record.empty()) put_number(item.record.size());
  out_.insert(out_.end(), item.record.begin(), item.record.end());
  put_number(item.content.size());
  ++count_;
}

bytes batch_writer::take() {
  count_ = 0;
  used_slots_ = 0;
  return std::exchange(out_, {});
}

bool batch_writer::holds(std::size_t index, const message_header& to) const noexcept {
  if ((used_slots_ >> index & 1U) == 0) return false;
  const slot& known = slots_[index];
  const auto* const text = reinterpret_cast<const char*>(out_.data());
  return to == message_header{{text + known.path_offset, known.path_bytes},
                              known.incarnation,
                              {text + known.name_offset, known.name_bytes}};
}

void batch_writer::put_number(std::uint64_t value) {
  for (; value >= 0x80U; value >>= 7U) out_.push_back(static_cast<std::uint8_t>(value | 0x80U));
  out_.push_back(static_cast<std::uint8_t>(value));
}

std::uint32_t batch_writer::put_text(std::string_view text) {
  put_number(text.size());
  out_.insert(out_.end(), text.begin(), text.end());
  return static_cast<std::uint32_t>(out_.size() - text.size());
}

std::optional<batch_reader::entry> batch_reader::next() noexcept {
  if (in_.at_end()) return std::nullopt;
  entry out = read_without_content();
  out.item.content = in_.blob();
  if (in_.failed()) return std::nullopt;
  return out;
}

std::size_t batch_reader::announced_bytes(byte_view start) noexcept {
  batch_reader reader{start};
  (void)reader.read_without_content();
  const auto content_bytes = static_cast<std::size_t>(reader.in_.size());
  return reader.failed() ? 0 : start.size() - reader.in_.rest().size() + content_bytes;
}

batch_reader::entry batch_reader::read_without_content() noexcept {
  const std::uint8_t first = in_.u8();
  const std::size_t index = first & slot_bits;
  const bool is_new = (first & new_header_bit) != 0;
  message_header& to = slots_[index];
  if (is_new) {
    to.incarnation = in_.size();
    to.path = in_.string();
    to.name = in_.string();
    used_slots_ |= 1U << index;
  }
  const byte_view record = (first & record_bit) != 0 ? in_.blob() : byte_view{};
  if ((used_slots_ >> index & 1U) == 0 || to.path.size() > path_bytes_max || to.name.size() > name_bytes_max ||
      ++count_ > batch_messages_max) {
    in_.set_failed();
  }
  return {{to, /*content=*/{}, (first & credit_bit) != 0, record}, index, is_new};
}

}  // namespace muster::links
