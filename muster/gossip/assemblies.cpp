#include "muster/gossip/assemblies.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "muster/gossip/stable_hash.hpp"

namespace muster::gossip {

assemblies::taken assemblies::add(const origin_id& from, chunk chunk, instant now) {
  auto found = assemblies_.find(chunk.origin.node);
  const bool is_new = found == assemblies_.end();
  if (is_new && assemblies_.size() >= options_.transfers_max) return {};
  if (!is_new) {
    const assembly& present = found->second;
    const bool is_same = present.source == from && present.origin == chunk.origin && present.at == chunk.at &&
                         present.count == chunk.count;
    const bool is_newer = present.source == from && std::pair{present.origin.incarnation, present.at.at} <
                                                        std::pair{chunk.origin.incarnation, chunk.at.at};
    if (!is_same && !is_newer) return {};
    if (is_newer) assemblies_.erase(found);
  }
  found = assemblies_.try_emplace(chunk.origin.node).first;
  assembly& transfer = found->second;
  if (transfer.count == 0) {
    transfer.origin = chunk.origin;
    transfer.source = from;
    transfer.at = chunk.at;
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

  taken out;
  if (transfer.chunks.size() == transfer.count) {
    out.completed = join(std::move(transfer));
    assemblies_.erase(found);
    return out;
  }
  // After the first chunk, request a full window. After each later chunk, request one more.
  const std::size_t wanted = transfer.chunks.size() == 1 ? options_.transfer_window_chunks : 1;
  want_chunks next{transfer.origin, transfer.at.at, {}};
  while (next.indexes.size() < wanted && transfer.next_to_ask < transfer.count) {
    next.indexes.push_back(transfer.next_to_ask++);
  }
  if (!next.indexes.empty()) out.next = request{transfer.source, std::move(next)};
  return out;
}

assemblies::whole assemblies::join(assembly&& transfer) {
  whole out{transfer.origin,
            transfer.at,
            {},
            transfer.registrations == transfer.at.count && transfer.checksum == transfer.at.checksum};
  out.content.reserve(transfer.kept);
  for (auto& [index, content] : transfer.chunks) {
    std::ranges::move(content, std::back_inserter(out.content));
  }
  return out;
}

void assemblies::drop_from(const origin_id& source) {
  std::erase_if(assemblies_, [&](const auto& entry) { return entry.second.source == source; });
}

std::vector<assemblies::request> assemblies::ask_again(instant now, std::vector<given_up>& lost) {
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
    want_chunks missing{transfer.origin, transfer.at.at, {}};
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

instant assemblies::next_deadline() const {
  instant out = instant_never;
  for (const auto& [node, entry] : assemblies_) {
    out = std::min(out, entry.due);
  }
  return out;
}

}  // namespace muster::gossip
