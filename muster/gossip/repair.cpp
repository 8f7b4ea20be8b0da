// Anti-entropy: comparing the state of two nodes, and requesting and sending the difference. An *origin* is one
// incarnation of a node, and owns the registrations made there. messages.hpp explains the messages and their terms.

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <boost/unordered/unordered_flat_map.hpp>

#include "muster/gossip/message_codec.hpp"
#include "muster/gossip/replicator_state.hpp"

namespace muster::gossip {

namespace {

/// If the table has at most this many nodes, a differing root hash is answered with a full list of versions (a
/// `digest`). With more nodes, the answer is one hash for each group of nodes (`buckets`).
constexpr std::size_t origins_without_buckets_max = 64;

/// How long digests keep listing a node as removed. Without that entry, peers that have not yet learned of the removal
/// would send the node's registrations again.
constexpr duration forgotten_listing_period{std::chrono::minutes{1}};

constexpr node_hash last_hash{~std::uint64_t{0}};

node_hash first_of_bucket(std::size_t bucket) { return node_hash{static_cast<std::uint64_t>(bucket) << 56U}; }

node_hash last_of_bucket(std::size_t bucket) {
  return bucket + 1 == bucket_count ? last_hash : node_hash{first_of_bucket(bucket + 1).value() - 1};
}

}  // namespace

void replicator::state::compare_with(const origin_id& peer) {
  ++counters_.comparisons_begun;
  send(peer, root{table_.root_hash()});
}

void replicator::state::handle(const origin_id& from, const root& message, instant now) {
  if (message.hash == table_.root_hash()) return;
  ++counters_.comparisons_different;
  if (table_.origin_count() > origins_without_buckets_max) {
    send(from, buckets{table_.bucket_hashes()});
  } else {
    send_digests(from, node_hash{0}, last_hash, now);
  }
}

void replicator::state::handle(const origin_id& from, const buckets& message, instant now) {
  for (std::size_t i = 0; i < bucket_count;) {
    if (message.hashes[i] == table_.bucket_hashes()[i]) {
      ++i;
      continue;
    }
    const std::size_t first = i;
    while (i < bucket_count && message.hashes[i] != table_.bucket_hashes()[i]) {
      ++i;
    }
    send_digests(from, first_of_bucket(first), last_of_bucket(i - 1), now);
  }
}

void replicator::state::send_digests(const origin_id& to, node_hash first, node_hash last, instant now) {
  std::vector<std::pair<node_hash, digest_line>> lines;
  for (const origin_record* record : table_.between(first, last)) {
    if (record->current.version > version{0}) {
      lines.push_back({record->name_hash, {record->id, record->current.version, /*is_forgotten=*/false}});
    }
  }
  members_.for_each_forgotten(now - forgotten_listing_period, [&](const origin_id& origin) {
    const node_hash name_hash = hash_of_name(origin.node);
    if (first <= name_hash && name_hash <= last && !members_.incarnation_of(origin.node)) {
      lines.push_back({name_hash, {origin, version{0}, /*is_forgotten=*/true}});
    }
  });
  std::ranges::sort(lines, {}, [](const auto& line) { return std::tie(line.first, line.second.origin); });

  digest part{first, last, {}};
  std::size_t used_bytes = message_overhead_bytes;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto& [name_hash, line] = lines[i];
    used_bytes += encoded_bytes_max(line.origin) + 10;  // the version takes at most 10 bytes
    // Start a new digest when this one is full, but never between two nodes with the same `name_hash`. A digest covers
    // a range of hashes, and its receiver assumes that this node has no data for any unlisted node in that range.
    if (used_bytes > options_.message_bytes_max && i > 0 && name_hash != lines[i - 1].first) {
      part.last = node_hash{name_hash.value() - 1};
      send(to, std::exchange(part, digest{name_hash, last, {}}));
      used_bytes = message_overhead_bytes + encoded_bytes_max(line.origin) + 10;
    }
    part.lines.push_back(line);
  }
  send(to, std::move(part));
}

void replicator::state::handle(const origin_id& from, const digest& digest, instant now) {
  if (digest.first > digest.last) {
    report_malformed(from, "a digest with an empty range", now);
    return;
  }
  std::size_t budget_bytes = options_.reply_bytes_max;
  boost::unordered_flat_map<node_id, incarnation, text_hash> listed_incarnations;
  for (const digest_line& line : digest.lines) {
    const node_hash name_hash = hash_of_name(line.origin.node);
    if (name_hash < digest.first || name_hash > digest.last) {
      report_malformed(from, "a digest entry for a node outside the digest's hash range", now);
      continue;
    }
    const origin_record* const local_copy = table_.find(line.origin.node);
    if (is_self(line.origin.node)) check_own_identity(from, line.origin, line.version, line.is_forgotten);
    if (line.is_forgotten) {
      listed_incarnations[line.origin.node] = line.origin.incarnation;
      continue;
    }
    if (local_copy != nullptr && line.origin.incarnation < local_copy->id.incarnation) {
      continue;  // the peer knows only an older incarnation; the loop below offers it the newer one
    }
    listed_incarnations[line.origin.node] = line.origin.incarnation;
    if (local_copy != nullptr && local_copy->id == line.origin && line.version < local_copy->current.version) {
      offer(from, *local_copy, line.version, budget_bytes, now);
    } else if (!is_self(line.origin.node) && line.version > version_of(line.origin) &&
               check_is_known_peer(from, line.origin, line.version)) {
      request_if_newer(from, line.origin, line.version, now);
    }
  }
  for (const origin_record* const record : table_.between(digest.first, digest.last)) {
    const auto found = listed_incarnations.find(record->id.node);
    if (record->current.version > version{0} &&
        (found == listed_incarnations.end() || found->second < record->id.incarnation)) {
      offer(from, *record, version{0}, budget_bytes, now);
    }
  }
}

void replicator::state::handle(const origin_id& from, const greeting& message, instant now) {
  const version local_version = version_of(from);
  if (message.own.version > local_version && check_is_known_peer(from, from, message.own.version)) {
    request_operations(from, from, local_version, now);
  }
  if (message.wants_reply) {
    const origin_record* const own = table_.find(self_.node);
    send(from, greeting{own == nullptr ? summary{} : own->current, /*wants_reply=*/false});
  }
}

void replicator::state::handle(const origin_id& from, const want& message, instant now) {
  std::size_t budget_bytes = options_.reply_bytes_max;
  for (const want_line& line : message.lines) {
    const origin_record* const record = table_.find(line.origin.node);
    if (record != nullptr && record->id == line.origin && record->current.version > line.known_version) {
      send_missing(from, *record, line.known_version, budget_bytes, now);
    }
  }
}

void replicator::state::handle(const origin_id& from, const forgotten& message, instant) {
  if (is_self(message.origin.node)) check_own_identity(from, message.origin, version{0}, /*is_forgotten=*/true);
}

void replicator::state::request_operations(const origin_id& source, const origin_id& origin, version local_version,
                                           instant now) {
  if (snapshot_receiver_.is_receiving(origin.node) || installations_.contains(origin.node)) return;
  const auto [deadline, is_first] = request_deadlines_.try_emplace(origin.node, now + options_.want_timeout);
  if (!is_first && deadline->second > now) return;
  deadline->second = now + options_.want_timeout;
  wants_[source].push_back({origin, local_version});
}

void replicator::state::request_if_newer(const origin_id& from, const origin_id& origin, version peer_version,
                                         instant now) {
  const version local_version = version_of(origin);
  const origin_id& source = is_trusted_source(from, origin) ? from : origin;
  if (peer_version > local_version && (source == from || members_.is_up(source))) {
    request_operations(source, origin, local_version, now);
  }
}

void replicator::state::offer(const origin_id& to, const origin_record& origin, version peer_version,
                              std::size_t& budget_bytes, instant now) {
  if (is_trusted_source(self_, origin.id)) {
    send_missing(to, origin, peer_version, budget_bytes, now);
    return;
  }
  // Send only the version of this other node's registrations, not the changes. This node uses `origin_only`, and a peer
  // with the same setting would refuse relayed changes. The version shows the peer that it is behind. It then requests
  // the changes from the owning node, or from this node if it uses `any_member`.
  const std::size_t size = message_overhead_bytes + encoded_bytes_max(origin.id);
  if (size <= budget_bytes) {
    budget_bytes -= size;
    send_answer(to, {.origin = origin.id, .base = origin.current.version, .operations = {}, .after = origin.current},
                size);
  }
}

void replicator::state::send_missing(const origin_id& to, const origin_record& origin, version peer_version,
                                     std::size_t& budget_bytes, instant now) {
  if (!origin.complete) {
    return;  // never send an incomplete copy of the registrations; the peer can get them elsewhere
  }
  const std::size_t overhead = message_overhead_bytes + encoded_bytes_max(origin.id);
  const auto missing = peer_version == version{0} ? std::nullopt : table_.log().since(origin.last_logged, peer_version);
  // Send the missing operations from the log, unless a snapshot would be much shorter.
  if (missing && missing->size() <= 2 * std::size_t{origin.stored.count} + 64) {
    for (std::size_t i = 0; i < missing->size();) {
      if (budget_bytes < options_.message_bytes_max) return;
      origin_update part;
      part.origin = origin.id;
      part.base = version{(*missing)[i]->after.version.value() - 1};
      std::size_t used_bytes = overhead;
      for (; i < missing->size(); ++i) {
        const std::size_t size = encoded_bytes_max((*missing)[i]->operation.registration);
        if (used_bytes + size > options_.message_bytes_max && !part.operations.empty()) break;
        used_bytes += size;
        part.operations.push_back((*missing)[i]->operation);
        part.after = (*missing)[i]->after;
      }
      budget_bytes -= std::min(budget_bytes, used_bytes);
      // If the reply has reached its size limit, tell the receiver how many operations remain. The receiver requests
      // them when this part arrives, so a slow receiver is not flooded.
      part.remaining =
          budget_bytes < options_.message_bytes_max ? origin.current.version.value() - part.after.version.value() : 0;
      send_answer(to, std::move(part), used_bytes);
    }
    return;
  }
  // Send no snapshot while our registrations move to a new incarnation: it would be stale at once.
  if (origin.id == self_ && former_own() != nullptr) return;
  const std::size_t size = snapshot_bytes(table_, origin, options_.message_bytes_max);
  if (std::min(size, options_.message_bytes_max) > budget_bytes) return;
  budget_bytes -= std::min(size, options_.message_bytes_max);
  if (size > options_.message_bytes_max) {
    send(to, snapshot_sender_.first_chunk(table_, origin, version{peer_version.value() + 1}, now));
    return;
  }
  origin_update part;
  part.origin = origin.id;
  part.is_snapshot = true;
  part.after = origin.current;
  table_.registrations().for_each_of(origin.stored, [&](const registration_table::slot& slot) {
    part.operations.push_back({{slot.key, slot.entry}, /*removes=*/false});
  });
  send_answer(to, std::move(part), size);
}

void replicator::state::send_answer(const origin_id& to, origin_update part, std::size_t part_bytes) {
  // Combine small answers to one peer into one message.
  const bool can_append = appendable_answer_bytes_ > 0 && !outbox_.empty() && outbox_.back().to.front() == to;
  if (auto* const last = can_append ? std::get_if<update>(&outbox_.back().message) : nullptr;
      last != nullptr && appendable_answer_bytes_ + part_bytes <= options_.message_bytes_max) {
    last->parts.push_back(std::move(part));
    appendable_answer_bytes_ += part_bytes;
    return;
  }
  send(to, update{/*hops=*/0, {std::move(part)}});
  appendable_answer_bytes_ = part_bytes;
}

void replicator::state::refetch_incomplete_copies(instant now) {
  constexpr duration retry_delay{std::chrono::minutes{1}};
  for (auto i = to_refetch_.begin(); i != to_refetch_.end();) {
    const origin_record* const record = table_.find(i->first);
    // Stop refetching a node's registrations if they were dropped, are now complete, or include one that is too long to
    // store.
    if (record == nullptr || record->complete || !record->is_repairable) {
      i = to_refetch_.erase(i);
      continue;
    }
    instant& not_before = (i++)->second;
    // Count the missing registrations: the number that the owning node announced, minus the number stored here.
    const std::size_t missing_count =
        record->current.count - std::min<std::uint64_t>(record->current.count, record->stored.count);
    if (not_before > now || request_deadlines_.contains(record->id.node) ||
        record->current.count > options_.registrations_per_origin_max ||
        table_.registrations().size() + missing_count > options_.registrations_max ||
        table_.registrations().key_count() + missing_count > options_.keys_max) {
      continue;
    }
    // Prefer to fetch the registrations from the node that made them. Wait `retry_delay` between attempts, because
    // fetching never succeeds if that node announces a wrong count or checksum.
    const auto random_peers = members_.pick(1, random_, self_, record->id);
    if (members_.is_up(record->id) || (!random_peers.empty() && is_trusted_source(random_peers.front(), record->id))) {
      not_before = now + retry_delay;
      request_operations(members_.is_up(record->id) ? record->id : random_peers.front(), record->id, version{0}, now);
    }
  }
}

}  // namespace muster::gossip
