#include "muster/placement/status.hpp"

namespace muster {
namespace {

constexpr std::size_t word_bits = 64;

/// Writes a bitmap without its trailing zero words.
void write_slots(placement::slot_set slots, message::writer& into) {
  const message::writer::block bitmap{into};
  for (; slots.any(); slots >>= word_bits) into.u64((slots & placement::slot_set{UINT64_MAX}).to_ullong());
}

placement::slot_set read_slots(message::reader& from) {
  const message::reader::block bitmap{from};
  placement::slot_set slots;
  for (std::size_t first_slot = 0; first_slot < slots.size() && !from.at_end(); first_slot += word_bits) {
    slots |= placement::slot_set{from.u64()} << first_slot;
  }
  return slots;
}

}  // namespace

void codec<placement::status>::write(const placement::status& value, message::writer& into) {
  into.string(value.from.name);
  into.u64(value.from.incarnation.value());
  into.u64(value.version);
  into.u64(value.confirmed);
  into.boolean(value.wants_answer);
  into.boolean(value.announced.is_host);
  into.u64(value.announced.members_hash);
  write_slots(value.announced.claimed, into);
  write_slots(value.announced.open, into);
}

placement::status codec<placement::status>::read(message::reader& from) {
  placement::status value;
  value.from.name = from.string();
  value.from.incarnation = node_incarnation{from.u64()};
  value.version = from.u64();
  value.confirmed = from.u64();
  value.wants_answer = from.boolean();
  value.announced.is_host = from.boolean();
  value.announced.members_hash = from.u64();
  value.announced.claimed = read_slots(from);
  value.announced.open = read_slots(from);
  return value;
}

}  // namespace muster
