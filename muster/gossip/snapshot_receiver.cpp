#include "muster/gossip/snapshot_receiver.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "muster/gossip/stable_hash.hpp"

namespace muster::gossip {

snapshot_receiver::add_result snapshot_receiver::add(const origin_id& from, chunk chunk, instant now) {
  auto found = assemblies_.find(chunk.origin.node);
  const bool is_new = found == assemblies_.end();
  if (is_new && assemblies_.size() >= options_.transfers_max) return {};
  if (!is_new) {
    const assembly& present = found->second;
    const bool is_same = present.source == from && present.origin == chunk.origin && present.mark == chunk.mark &&
                         present.count == chunk.count;
    const bool is_newer = present.source == from && std::pair{present.origin.incarnation, present.mark.version} <
                                                        std::pair{chunk.origin.incarnation, chunk.mark.version};
    if (!is_same && !is_newer) return {};
    if (is_newer) assemblies_.erase(found);
  }
  found = assemblies_.try_emplace(chunk.origin.node).first;
  assembly& transfer = found->second;
  if (transfer.count == 0) {
    transfer.origin = chunk.origin;
    transfer.source = from;
    transfer.mark = chunk.mark;
    transfer.count = chunk.count;
    transfer.due = now + options_.transfer_timeout;
    transfer.next_to_ask = chunk.index == 0 ? 1 : 0;
  }
  const auto [kept_at, is_first] = transfer.chunks.try_emplace(chunk.index);
  if (!is_first) return {};
  transfer.due = now + options_.transfer_timeout;
  transfer.retries = 0;
  transfer.registrations += chunk.content.size();
  for (const registration& registration : chunk.content) {
    transfer.checksum += hash_of(registration.key.view(), registration.entry);
  }
  // If the transfer has too many registrations, keep one more than the limit, so that `origin_table::install` notices
  // the excess.
  const std::size_t room = options_.registrations_per_origin_max + 1 - transfer.kept;
  chunk.content.resize(std::min(chunk.content.size(), room));
  transfer.kept += chunk.content.size();
  kept_at->second = std::move(chunk.content);

  add_result out;
  if (transfer.chunks.size() == transfer.count) {
    out.completed = join(std::move(transfer));
    assemblies_.erase(found);
    return out;
  }
  // After the first chunk, request a full window. After each later chunk, request one more.
  const std::size_t wanted = transfer.chunks.size() == 1 ? options_.transfer_window_chunks : 1;
  want_chunks next{transfer.origin, transfer.mark.version, {}};
  while (next.indexes.size() < wanted && transfer.next_to_ask < transfer.count) {
    next.indexes.push_back(transfer.next_to_ask++);
  }
  if (!next.indexes.empty()) out.next = request{transfer.source, std::move(next)};
  return out;
}

snapshot_receiver::completed_transfer snapshot_receiver::join(assembly&& transfer) {
  completed_transfer out{transfer.origin,
                         transfer.mark,
                         {},
                         transfer.registrations == transfer.mark.count && transfer.checksum == transfer.mark.checksum};
  out.content.reserve(transfer.kept);
  for (auto& [index, content] : transfer.chunks) {
    std::ranges::move(content, std::back_inserter(out.content));
  }
  return out;
}

void snapshot_receiver::drop_from(const origin_id& source) {
  std::erase_if(assemblies_, [&](const auto& entry) { return entry.second.source == source; });
}

std::vector<snapshot_receiver::request> snapshot_receiver::retry_stalled(instant now,
                                                                         std::vector<failed_transfer>& lost) {
  std::vector<request> out;
  for (auto i = assemblies_.begin(); i != assemblies_.end();) {
    assembly& transfer = i->second;
    if (transfer.due > now) {
      ++i;
      continue;
    }
    if (++transfer.retries > retries_max) {
      lost.push_back({transfer.origin, transfer.source});
      i = assemblies_.erase(i);
      continue;
    }
    transfer.due = now + options_.transfer_timeout;
    want_chunks missing{transfer.origin, transfer.mark.version, {}};
    for (std::uint32_t index = 0; index < transfer.count && missing.indexes.size() < options_.transfer_window_chunks;
         ++index) {
      if (!transfer.chunks.contains(index)) {
        missing.indexes.push_back(index);
        transfer.next_to_ask = std::max(transfer.next_to_ask, index + 1);
      }
    }
    out.push_back({transfer.source, std::move(missing)});
    ++i;
  }
  return out;
}

instant snapshot_receiver::next_deadline() const {
  instant out = instant_never;
  for (const auto& [node, entry] : assemblies_) {
    out = std::min(out, entry.due);
  }
  return out;
}

}  // namespace muster::gossip
