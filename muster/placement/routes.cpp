#include "muster/placement/routes.hpp"

#include <algorithm>

namespace muster::placement {

const actor_node* route_table::remote_owner(std::size_t slot) const {
  const auto owner = std::ranges::find_if(current_.remote, [&](const auto& entry) { return entry.second[slot]; });
  return owner == current_.remote.end() ? nullptr : &owner->first;
}

std::optional<route_table::holder> route_table::holder_of(key_hash hash) const {
  if (const pinned_key* const own = find_pinned(own_pinned_, hash)) return holder{nullptr, own->needed_depth};
  for (const auto& [node, keys] : current_.pinned) {
    if (const pinned_key* const found = find_pinned(keys, hash)) return holder{&node, found->needed_depth};
  }
  return std::nullopt;
}

bool route_table::is_at(key_hash hash, const actor_node& host) const {
  const auto pinned_by = holder_of(hash);
  const actor_node* const node = pinned_by ? pinned_by->node : remote_owner(slot_of(hash));
  return node != nullptr && *node == host;
}

bool route_table::is_leaving(key_hash hash) const {
  const std::size_t slot = slot_of(hash);
  return vacating_[slot] && (!own_pinned_slots_[slot] || find_pinned(own_pinned_, hash) != nullptr);
}

void route_table::update(routes current) {
  vacating_ |= current_.local & ~current.local;
  current_ = std::move(current);
}

void route_table::set_own_pinned(pinned_keys keys, const slot_set& stopping) {
  const slot_set former_slots = std::exchange(own_pinned_slots_, slots_of(keys));
  own_pinned_ = std::move(keys);
  vacating_ &= ~former_slots | own_pinned_slots_ | stopping;
}

void route_table::handle_lost_lease() noexcept {
  current_.local.reset();
  vacating_.reset();
}

}  // namespace muster::placement
