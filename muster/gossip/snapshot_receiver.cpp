#include "muster/gossip/snapshot_receiver.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "muster/gossip/stable_hash.hpp"

namespace muster::gossip {

snapshot_receiver::add_result snapshot_receiver::add(const origin_id& from, chunk chunk, instant now) {
  auto found = transfers_.find(chunk.origin.node);
  const bool is_new_transfer = found == transfers_.end();
  if (is_new_transfer && transfers_.size() >= options_.transfers_max) return {};
  if (!is_new_transfer) {
    const incoming_transfer& existing = found->second;
    const bool is_same = existing.source == from && existing.origin == chunk.origin &&
                         existing.summary == chunk.summary && existing.chunk_count == chunk.count;
    const bool is_newer = existing.source == from && std::pair{existing.origin.incarnation, existing.summary.version} <
                                                         std::pair{chunk.origin.incarnation, chunk.summary.version};
    if (!is_same && !is_newer) return {};
    if (is_newer) transfers_.erase(found);
  }
  found = transfers_.try_emplace(chunk.origin.node).first;
  incoming_transfer& transfer = found->second;
  if (transfer.chunk_count == 0) {  // the transfer is new, so initialize it
    transfer.origin = chunk.origin;
    transfer.source = from;
    transfer.summary = chunk.summary;
    transfer.chunk_count = chunk.count;
    transfer.deadline = now + options_.transfer_timeout;
    transfer.next_to_request = chunk.index == 0 ? 1 : 0;
  }
  const auto [stored_chunk, is_new_chunk] = transfer.chunks.try_emplace(chunk.index);
  if (!is_new_chunk) return {};
  transfer.deadline = now + options_.transfer_timeout;
  transfer.retries = 0;
  transfer.received_count += chunk.content.size();
  for (const registration& registration : chunk.content) {
    transfer.checksum += hash_of(registration.key.view(), registration.entry);
  }
  // Store at most one registration beyond the limit. That one lets the caller see that the limit is exceeded.
  const std::size_t room = options_.registrations_per_origin_max + 1 - transfer.stored_count;
  chunk.content.resize(std::min(chunk.content.size(), room));
  transfer.stored_count += chunk.content.size();
  stored_chunk->second = std::move(chunk.content);

  add_result out;
  if (transfer.chunks.size() == transfer.chunk_count) {
    out.completed = assemble(std::move(transfer));
    transfers_.erase(found);
    return out;
  }
  // After the first chunk, request `transfer_window_chunks` more. After each later chunk, request one.
  const std::size_t request_count = transfer.chunks.size() == 1 ? options_.transfer_window_chunks : 1;
  want_chunks next{transfer.origin, transfer.summary.version, {}};
  while (next.indexes.size() < request_count && transfer.next_to_request < transfer.chunk_count) {
    next.indexes.push_back(transfer.next_to_request++);
  }
  if (!next.indexes.empty()) out.next = request{transfer.source, std::move(next)};
  return out;
}

snapshot_receiver::completed_transfer snapshot_receiver::assemble(incoming_transfer&& transfer) {
  completed_transfer out{
      transfer.origin,
      transfer.summary,
      {},
      transfer.received_count == transfer.summary.count && transfer.checksum == transfer.summary.checksum};
  for (auto& [index, content] : transfer.chunks) out.content.append(std::move(content));
  return out;
}

void snapshot_receiver::drop_from(const origin_id& source) {
  std::erase_if(transfers_, [&](const auto& entry) { return entry.second.source == source; });
}

std::vector<snapshot_receiver::request> snapshot_receiver::retry_stalled(instant now,
                                                                         std::vector<failed_transfer>& failed) {
  std::vector<request> out;
  for (auto i = transfers_.begin(); i != transfers_.end();) {
    incoming_transfer& transfer = i->second;
    if (transfer.deadline > now) {
      ++i;
      continue;
    }
    if (++transfer.retries > retries_max) {
      failed.push_back({transfer.origin, transfer.source});
      i = transfers_.erase(i);
      continue;
    }
    transfer.deadline = now + options_.transfer_timeout;
    want_chunks missing{transfer.origin, transfer.summary.version, {}};
    for (std::uint32_t index = 0;
         index < transfer.chunk_count && missing.indexes.size() < options_.transfer_window_chunks; ++index) {
      if (!transfer.chunks.contains(index)) {
        missing.indexes.push_back(index);
        transfer.next_to_request = std::max(transfer.next_to_request, index + 1);
      }
    }
    out.push_back({transfer.source, std::move(missing)});
    ++i;
  }
  return out;
}

instant snapshot_receiver::next_deadline() const {
  instant out = instant_never;
  for (const auto& [node, entry] : transfers_) {
    out = std::min(out, entry.deadline);
  }
  return out;
}

}  // namespace muster::gossip
