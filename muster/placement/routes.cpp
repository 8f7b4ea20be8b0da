#include "muster/placement/routes.hpp"

#include <algorithm>

namespace muster::placement {

const actor_node* route_table::remote_owner(std::size_t slot) const {
  const auto owner = std::ranges::find_if(current_.remote, [&](const auto& entry) { return entry.second[slot]; });
  return owner == current_.remote.end() ? nullptr : &owner->first;
}

std::optional<route_table::holder> route_table::holder_of(key_hash hash) const {
  if (const kept_key* const own = find_kept(own_kept_, hash)) return holder{nullptr, own->needed_depth};
  for (const auto& [node, keys] : current_.kept) {
    if (const kept_key* const found = find_kept(keys, hash)) return holder{&node, found->needed_depth};
  }
  return std::nullopt;
}

bool route_table::is_at(key_hash hash, const actor_node& host) const {
  const auto kept_by = holder_of(hash);
  const actor_node* const node = kept_by ? kept_by->node : remote_owner(slot_of(hash));
  return node != nullptr && *node == host;
}

bool route_table::is_leaving(key_hash hash) const {
  const std::size_t slot = slot_of(hash);
  return vacating_[slot] && (!own_kept_slots_[slot] || find_kept(own_kept_, hash) != nullptr);
}

void route_table::update(routes current) {
  vacating_ |= current_.local & ~current.local;
  current_ = std::move(current);
}

void route_table::set_own_kept(kept_keys keys, const slot_set& stopping) {
  const slot_set former_slots = std::exchange(own_kept_slots_, slots_of(keys));
  own_kept_ = std::move(keys);
  vacating_ &= ~former_slots | own_kept_slots_ | stopping;
}

void route_table::handle_lost_lease() noexcept {
  current_.local.reset();
  vacating_.reset();
}

}  // namespace muster::placement
