#include "muster/gossip/snapshot_sender.hpp"

#include <algorithm>
#include <utility>

#include "muster/gossip/message_codec.hpp"

namespace muster::gossip {

std::size_t snapshot_bytes(const origin_table& table, const origin_record& origin, std::size_t limit_bytes) {
  std::size_t out = message_overhead_bytes + encoded_bytes_max(origin.id);
  const registration_table& registrations = table.registrations();
  for (auto i = origin.stored.first; i != registration_table::none && out <= limit_bytes;
       i = registrations.at(i).next_of_owner) {
    out += encoded_bytes_max({registrations.at(i).key, registrations.at(i).entry});
  }
  return out;
}

chunk snapshot_sender::first_chunk(const origin_table& table, const origin_record& origin, version version_min,
                                   instant now) {
  auto found = std::ranges::find(snapshots_, origin.id, &stored_snapshot::origin);
  // Reuse the stored snapshot if it is recent enough, and if the log still has all changes after the snapshot's version
  // (`since` then returns a value).
  if (found != snapshots_.end() && found->summary.version >= std::min(version_min, origin.current.version) &&
      (found->summary.version == origin.current.version ||
       table.log().since(origin.last_logged, found->summary.version))) {
    found->last_used = now;
    return make_chunk(*found, /*index=*/0);
  }
  if (found == snapshots_.end()) {
    if (snapshots_.size() >= options_.transfers_max) {
      snapshots_.erase(std::ranges::min_element(snapshots_, {}, &stored_snapshot::last_used));
    }
    snapshots_.emplace_back();
    found = std::prev(snapshots_.end());
  }
  *found = stored_snapshot{origin.id, origin.current, {}, /*chunk_starts=*/{0}, now};
  found->registrations.reserve(origin.stored.count);
  const std::size_t overhead = message_overhead_bytes + encoded_bytes_max(origin.id);
  std::size_t used_bytes = overhead;
  table.registrations().for_each_of(origin.stored, [&](const registration_table::slot& slot) {
    registration registration{slot.key, slot.entry};
    const std::size_t size = encoded_bytes_max(registration);
    if (used_bytes + size > options_.message_bytes_max && used_bytes > overhead) {
      found->chunk_starts.push_back(found->registrations.size());
      used_bytes = overhead;
    }
    used_bytes += size;
    found->registrations.push_back(std::move(registration));
  });
  return make_chunk(*found, /*index=*/0);
}

std::optional<chunk> snapshot_sender::chunk_of(const origin_id& origin, version snapshot_version, std::uint32_t index,
                                               instant now) {
  const auto found = std::ranges::find(snapshots_, origin, &stored_snapshot::origin);
  if (found == snapshots_.end() || found->summary.version != snapshot_version || index >= found->chunk_starts.size()) {
    return std::nullopt;
  }
  found->last_used = now;
  return make_chunk(*found, index);
}

chunk snapshot_sender::make_chunk(const stored_snapshot& snapshot, std::uint32_t index) {
  const auto begin = snapshot.registrations.begin() + static_cast<std::ptrdiff_t>(snapshot.chunk_starts[index]);
  const auto end = index + 1 < snapshot.chunk_starts.size()
                       ? snapshot.registrations.begin() + static_cast<std::ptrdiff_t>(snapshot.chunk_starts[index + 1])
                       : snapshot.registrations.end();
  return {
      snapshot.origin, snapshot.summary, index, static_cast<std::uint32_t>(snapshot.chunk_starts.size()), {begin, end}};
}

void snapshot_sender::drop(const node_id& node) {
  std::erase_if(snapshots_, [&](const stored_snapshot& snapshot) { return snapshot.origin.node == node; });
}

void snapshot_sender::expire(instant now) {
  std::erase_if(snapshots_,
                [&](const stored_snapshot& snapshot) { return snapshot.last_used + options_.frozen_timeout <= now; });
}

}  // namespace muster::gossip
