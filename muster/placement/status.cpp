#include "muster/placement/status.hpp"

#include <utility>

#include "muster/message/values.hpp"

namespace muster {
namespace {

constexpr std::size_t word_bits = 64;

void write_pinned(const placement::pinned_keys& keys, message::writer& into) {
  const message::writer::block list{into};
  for (const placement::pinned_key& key : keys) {
    message::write(into, key.hash);
    message::write(into, key.needed_depth);
  }
}

placement::pinned_keys read_pinned(message::reader& from) {
  const message::reader::block list{from};
  std::vector<placement::pinned_key> keys;
  while (!from.at_end() && !from.failed()) {
    keys.push_back({message::read<placement::key_hash>(from), message::read<std::uint8_t>(from)});
  }
  return placement::sorted(std::move(keys));
}

}  // namespace

void placement::write_slots(slot_set slots, message::writer& into) {
  const message::writer::block bitmap{into};
  for (; slots.any(); slots >>= word_bits) into.u64((slots & slot_set{UINT64_MAX}).to_ullong());
}

placement::slot_set placement::read_slots(message::reader& from) {
  const message::reader::block bitmap{from};
  slot_set slots;
  for (std::size_t first_slot = 0; first_slot < slots.size() && !from.at_end(); first_slot += word_bits) {
    slots |= slot_set{from.u64()} << first_slot;
  }
  return slots;
}

void codec<placement::status>::write(const placement::status& value, message::writer& into) {
  into.string(value.from.name);
  into.u64(value.from.incarnation.value());
  into.u64(value.version);
  into.u64(value.confirmed);
  into.boolean(value.wants_answer);
  into.boolean(value.announced.is_host);
  into.u64(value.announced.members_hash);
  placement::write_slots(value.announced.claimed, into);
  placement::write_slots(value.announced.open, into);
  const bool has_later_fields = value.announced.takes_backlogs || value.announced.ballot;
  if (value.announced.pinned.empty() && !value.announced.needs_actors && !has_later_fields) return;
  placement::write_slots(value.announced.yielded, into);
  write_pinned(value.announced.pinned, into);
  into.boolean(value.announced.needs_actors);
  if (has_later_fields) into.boolean(value.announced.takes_backlogs);
  if (!value.announced.ballot) return;
  message::write(into, *value.announced.ballot);
  message::write(into, value.sent_at.time_since_epoch());
  message::write(into, value.echo.time_since_epoch());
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
  value.announced.claimed = placement::read_slots(from);
  value.announced.open = placement::read_slots(from);
  if (from.at_end()) return value;
  value.announced.yielded = placement::read_slots(from);
  value.announced.pinned = read_pinned(from);
  value.announced.needs_actors = from.boolean();
  value.announced.takes_backlogs = !from.at_end() && from.boolean();
  if (from.at_end()) return value;
  value.announced.ballot = message::read<placement::host_ballot>(from);
  if (value.announced.ballot->sets.empty()) from.set_failed("a ballot has no agreed set");
  value.sent_at = instant{message::read<duration>(from)};
  value.echo = instant{message::read<duration>(from)};
  return value;
}

}  // namespace muster
