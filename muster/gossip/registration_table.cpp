#include "muster/gossip/registration_table.hpp"

#include "muster/base/invariant.hpp"

namespace muster::gossip {

namespace {

/// Returns a registration's hash for `index_`. It mixes in `owner_number`, so that equal registrations of different
/// nodes do not collide.
std::uint32_t index_hash(std::uint64_t hash, registration_table::owner owner_number) noexcept {
  return static_cast<std::uint32_t>(mixed(hash + owner_number));
}

}  // namespace

bool registration_table::slot_equal::operator()(const probe& left, slot_number right) const noexcept {
  const slot& slot = table->at(right);
  return slot.hash == left.hash && slot.owner_number == left.owner_number && slot.key.view() == left.key &&
         slot.entry == left.entry;
}

registration_table::slot_number registration_table::find(owner owner_number, std::string_view key, const entry& entry,
                                                         std::uint64_t hash) const {
  const probe wanted{owner_number, key, entry, index_hash(hash, owner_number)};
  const auto& shard = index_.of(wanted.hash);
  const auto found = shard.find(wanted);
  return found == shard.end() ? none : *found;
}

registration_table::slot_number registration_table::allocate_slot() {
  if (free_ == none) {
    const auto first = static_cast<slot_number>(pages_.size() * page_slots);
    pages_.push_back(std::make_unique<page>());
    for (slot_number i = page_slots; i > 0; --i) {
      slot_at(first + i - 1).next_of_key = free_;
      free_ = first + i - 1;
    }
  }
  const slot_number out = free_;
  free_ = at(out).next_of_key;
  return out;
}

const shared_text& registration_table::intern(const shared_text& text) {
  shared_text& cached = text_cache_[hash_text(text.view()) % text_cache_.size()];
  if (cached != text) cached = text;
  return cached;
}

registration_table::slot_number registration_table::add(owner owner_number, chain& owner_chain,
                                                        const registration& registration, std::uint64_t hash) {
  const slot_number out = allocate_slot();
  const auto list = keys_.of(hash_text(registration.key.view())).try_emplace(registration.key).first;
  slot& slot = slot_at(out);
  slot.key = list->first;
  slot.entry = {intern(registration.entry.path), registration.entry.incarnation, intern(registration.entry.type)};
  slot.owner_number = owner_number;
  slot.hash = index_hash(hash, owner_number);

  slot.previous_of_key = none;
  slot.next_of_key = list->second.first;
  if (slot.next_of_key != none) slot_at(slot.next_of_key).previous_of_key = out;
  list->second.first = out;
  if (++list->second.count == 1) ++key_count_;
  ++size_;

  append(out, owner_chain);
  const bool is_new = index_.of(slot.hash).insert(out).second;
  MUSTER_INVARIANT(is_new, "a slot that is in use is not handed out again");
  return out;
}

void registration_table::remove(slot_number index, chain& owner_chain) {
  slot& removed = slot_at(index);
  index_.of(removed.hash).erase(index);
  --size_;

  if (removed.next_of_key != none) slot_at(removed.next_of_key).previous_of_key = removed.previous_of_key;
  auto& keys = keys_.of(hash_text(removed.key.view()));
  const auto list = keys.find(removed.key);
  MUSTER_INVARIANT(list != keys.end(), "each registration is in the list of its key");
  (removed.previous_of_key == none ? list->second.first : slot_at(removed.previous_of_key).next_of_key) =
      removed.next_of_key;
  if (--list->second.count == 0) {
    keys.erase(list);
    --key_count_;
  }

  unlink(index, owner_chain);
  removed = slot{};
  removed.next_of_key = free_;
  free_ = index;
}

void registration_table::append(slot_number index, chain& owner_chain) {
  slot_at(index).next_of_owner = none;
  slot_at(index).previous_of_owner = owner_chain.last;
  (owner_chain.last == none ? owner_chain.first : slot_at(owner_chain.last).next_of_owner) = index;
  owner_chain.last = index;
  ++owner_chain.count;
}

void registration_table::unlink(slot_number index, chain& owner_chain) {
  const slot_number previous = at(index).previous_of_owner;
  const slot_number next = at(index).next_of_owner;
  (previous == none ? owner_chain.first : slot_at(previous).next_of_owner) = next;
  (next == none ? owner_chain.last : slot_at(next).previous_of_owner) = previous;
  --owner_chain.count;
}

void registration_table::move_to_end(slot_number index, chain& owner_chain) {
  unlink(index, owner_chain);
  append(index, owner_chain);
}

void registration_table::shrink() {
  index_.shrink();
  keys_.shrink();
  if (size_ == 0) {
    pages_.clear();
    pages_.shrink_to_fit();
    free_ = none;
  }
}

registration_table::key_list registration_table::list_of(std::string_view key) const {
  const auto& shard = keys_.of(hash_text(key));
  const auto found = shard.find(key);
  return found == shard.end() ? key_list{} : found->second;
}

}  // namespace muster::gossip
