#include "muster/gossip/snapshot_sender.hpp"

#include <algorithm>
#include <utility>

#include "muster/gossip/message_codec.hpp"

namespace muster::gossip {

std::size_t snapshot_bytes(const origin_table& table, const origin_record& origin, std::size_t enough) {
  std::size_t out = message_overhead_bytes + encoded_bytes_max(origin.id);
  const registration_table& all = table.registrations();
  for (auto i = origin.stored.first; i != registration_table::none && out <= enough; i = all.at(i).next_of_owner) {
    out += encoded_bytes_max({all.at(i).key, all.at(i).entry});
  }
  return out;
}

chunk snapshot_sender::first_chunk(const origin_table& table, const origin_record& origin, version at_least,
                                   instant now) {
  auto found = std::ranges::find(frozen_, origin.id, &stored_snapshot::origin);
  if (found != frozen_.end() && found->mark.version >= std::min(at_least, origin.current.version) &&
      (found->mark.version == origin.current.version || table.log().since(origin.last_logged, found->mark.version))) {
    found->last_used = now;
    return cut(*found, 0);
  }
  if (found == frozen_.end()) {
    if (frozen_.size() >= options_.transfers_max) {
      frozen_.erase(std::ranges::min_element(frozen_, {}, &stored_snapshot::last_used));
    }
    frozen_.emplace_back();
    found = std::prev(frozen_.end());
  }
  *found = stored_snapshot{origin.id, origin.current, {}, {0}, now};
  found->all.reserve(origin.stored.count);
  const std::size_t overhead = message_overhead_bytes + encoded_bytes_max(origin.id);
  std::size_t filled = overhead;
  table.registrations().for_each_of(origin.stored, [&](const registration_table::slot& slot) {
    registration registration{slot.key, slot.entry};
    const std::size_t size = encoded_bytes_max(registration);
    if (filled + size > options_.message_bytes_max && filled > overhead) {
      found->starts.push_back(found->all.size());
      filled = overhead;
    }
    filled += size;
    found->all.push_back(std::move(registration));
  });
  return cut(*found, 0);
}

std::optional<chunk> snapshot_sender::chunk_of(const origin_id& origin, version at, std::uint32_t index, instant now) {
  const auto found = std::ranges::find(frozen_, origin, &stored_snapshot::origin);
  if (found == frozen_.end() || found->mark.version != at || index >= found->starts.size()) return std::nullopt;
  found->last_used = now;
  return cut(*found, index);
}

chunk snapshot_sender::cut(const stored_snapshot& from, std::uint32_t index) {
  const auto begin = from.all.begin() + static_cast<std::ptrdiff_t>(from.starts[index]);
  const auto end = index + 1 < from.starts.size()
                       ? from.all.begin() + static_cast<std::ptrdiff_t>(from.starts[index + 1])
                       : from.all.end();
  return {from.origin, from.mark, index, static_cast<std::uint32_t>(from.starts.size()), {begin, end}};
}

void snapshot_sender::drop(const node_id& node) {
  std::erase_if(frozen_, [&](const stored_snapshot& snapshot) { return snapshot.origin.node == node; });
}

void snapshot_sender::expire(instant now) {
  std::erase_if(frozen_,
                [&](const stored_snapshot& snapshot) { return snapshot.last_used + options_.frozen_timeout <= now; });
}

}  // namespace muster::gossip
