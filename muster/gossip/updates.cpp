// Applies and relays updates, and transfers a snapshot of all registrations of an origin in chunks. An *origin* is one
// incarnation of a node; only the origin changes its registrations.

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "muster/gossip/message_codec.hpp"
#include "muster/gossip/replicator_state.hpp"

namespace muster::gossip {
namespace {

/// Moves `part` into an update. An initializer list would copy it, with all its operations.
update update_of(origin_update part, std::uint8_t hops) {
  update out{.hops = hops, .parts = {}};
  out.parts.push_back(std::move(part));
  return out;
}

}  // namespace

void replicator::state::handle(const origin_id& from, const update& update, instant now) {
  const std::uint8_t hops = std::min(update.hops, hops_needed());
  for (const origin_update& part : update.parts) {
    handle_part(from, part, hops, now);
  }
}

void replicator::state::handle_part(const origin_id& from, const origin_update& part, std::uint8_t hops, instant now) {
  // Ignore updates about this node itself, and about node incarnations that are not known members.
  if (!check_is_known_peer(from, part.origin, part.after.version)) return;
  // Ignore the update while a snapshot of the same node's registrations is being installed. `install_some` requests the
  // missed changes afterwards.
  if (installations_.contains(part.origin.node)) return;
  const version local_version = version_of(part.origin);
  if (!is_trusted_source(from, part.origin)) {
    request_if_newer(from, part.origin, part.after.version, now);
    return;
  }
  if (part.is_snapshot) {
    std::vector<registration> content;
    content.reserve(part.operations.size());
    std::ranges::transform(part.operations, std::back_inserter(content), &operation::registration);
    install_snapshot(from, part.origin, part.after, snapshot_content{std::move(content)}, /*is_chunked=*/false, now);
  } else {
    if (part.after.version <= local_version) return;
    if (part.base > local_version) {
      ++counters_.gaps_seen;
      request_operations(from, part.origin, local_version, now);
      return;
    }
    origin_record* origin = table_.find(part.origin.node);
    if (origin == nullptr) origin = &table_.open(part.origin);
    // Skip the operations that this node has already applied.
    const auto new_operations = std::span{part.operations}.subspan(local_version.value() - part.base.value());
    counters_.operations_applied += new_operations.size();
    report_outcome(from, *origin, table_.apply(*origin, new_operations, part.after), now);
  }
  if (version_of(part.origin) == local_version) return;
  request_deadlines_.erase(part.origin.node);
  if (part.remaining > 0) request_operations(from, part.origin, version_of(part.origin), now);
  if (hops > 0) to_relay_.push_back({part, static_cast<std::uint8_t>(hops - 1), from});
}

void replicator::state::install_snapshot(const origin_id& from, const origin_id& origin,
                                         const summary& snapshot_summary, snapshot_content content, bool is_chunked,
                                         instant now) {
  origin_record* record = table_.find(origin.node);
  const version local_version = record == nullptr ? version{0} : record->current.version;
  const bool replaces_incomplete_copy =
      record != nullptr && !record->complete && snapshot_summary.version == local_version;
  if (snapshot_summary.version <= local_version && !replaces_incomplete_copy) return;
  if (record == nullptr) record = &table_.open(origin);
  snapshot_receiver_.drop(origin.node);
  // After installing a large snapshot, request the changes that follow it. The registrations have probably changed
  // while the snapshot was sent and installed.
  const bool is_large = content.size() + record->stored.count > slice_size();
  installations_.emplace(origin.node, installation{from, /*asks_for_later_operations=*/is_chunked || is_large});
  table_.begin_install(*record, std::move(content), snapshot_summary);
  if (!is_large) install_some(origin.node, now);
}

void replicator::state::report_outcome(const origin_id& from, origin_record& origin, origin_table::outcome outcome,
                                       instant now) {
  if (!origin.complete && origin.is_repairable) to_refetch_.try_emplace(origin.id.node, now);
  switch (outcome) {
    case origin_table::outcome::done: return;
    case origin_table::outcome::left_out:
      report(event_kind::over_bound, origin.id,
             fmt::format("{}: this node ignores the registrations that exceed the limit; give all nodes the same, "
                         "sufficient limits in gossip::options",
                         table_.last_rejection()),
             now);
      return;
    case origin_table::outcome::diverged:
      report(event_kind::diverged, origin.id,
             fmt::format("the registrations of {} at version {}, sent by {}, do not match their checksum; this node "
                         "fetches them again automatically",
                         origin.id, origin.current.version, from),
             now);
      return;
    case origin_table::outcome::complete_again:
      report(event_kind::within_bounds_again, origin.id,
             fmt::format("all {} registrations of {} have arrived, so this node's copy of them is complete again",
                         origin.stored.count, origin.id),
             now);
      return;
  }
}

void replicator::state::handle(const origin_id& from, const chunk& chunk, instant now) {
  if (!check_is_known_peer(from, chunk.origin, chunk.summary.version) || installations_.contains(chunk.origin.node)) {
    return;
  }
  const origin_record* const record = table_.find(chunk.origin.node);
  const version local_version = record == nullptr ? version{0} : record->current.version;
  if (!is_trusted_source(from, chunk.origin)) {
    request_if_newer(from, chunk.origin, chunk.summary.version, now);
    return;
  }
  if (chunk.summary.version < local_version ||
      (chunk.summary.version == local_version && (record == nullptr || record->complete))) {
    snapshot_receiver_.drop(chunk.origin.node);
    return;
  }
  snapshot_receiver::add_result progress = snapshot_receiver_.add(from, chunk, now);
  if (progress.next) send(progress.next->to, std::move(progress.next->message));
  if (!progress.completed) return;
  snapshot_receiver::completed_transfer& transfer = *progress.completed;
  if (!transfer.matches_summary) {
    report_malformed(
        from, fmt::format("a snapshot of the registrations of {} that does not match its checksum", transfer.origin),
        now);
    return;
  }
  install_snapshot(from, transfer.origin, transfer.summary, std::move(transfer.content), /*is_chunked=*/true, now);
}

void replicator::state::handle(const origin_id& from, const want_chunks& message, instant now) {
  std::size_t budget_bytes = options_.reply_bytes_max;
  for (const std::uint32_t index : message.indexes) {
    if (budget_bytes < options_.message_bytes_max) return;
    budget_bytes -= options_.message_bytes_max;
    std::optional<chunk> requested_chunk = snapshot_sender_.chunk_of(message.origin, message.version, index, now);
    if (!requested_chunk) {
      // This node has no such chunk, for example because the snapshot has expired. Restart the transfer.
      const origin_record* const origin = table_.find(message.origin.node);
      if (origin != nullptr && origin->id == message.origin && origin->complete) {
        send(from, snapshot_sender_.first_chunk(table_, *origin, message.version, now));
      }
      return;
    }
    send(from, *std::move(requested_chunk));
  }
}

std::uint8_t replicator::state::hops_needed() const {
  // Add three hops to the theoretical minimum, because some relayed messages go to nodes that already have the update.
  std::uint8_t hops = 3;
  for (std::size_t reached = options_.push_fan_out; reached < members_.up_count(); reached *= options_.relay_fan_out) {
    ++hops;
  }
  return hops;
}

void replicator::state::push_own(ready& out) {
  const std::vector<own_operation> pending = std::exchange(to_push_, {});
  if (pending.empty() || members_.up_count() == 0) return;
  // Under `origin_only`, nodes do not trust relayed updates, so send to every peer directly.
  const bool sends_to_all =
      members_.up_count() <= options_.push_peers_max || options_.taken_from == update_source::origin_only;
  const std::uint8_t hops = sends_to_all ? 0 : hops_needed();
  const std::vector<origin_id> to = sends_to_all ? std::vector(members_.up().begin(), members_.up().end())
                                                 : members_.pick(options_.push_fan_out, random_, self_, self_);
  const std::size_t overhead = message_overhead_bytes + encoded_bytes_max(self_);
  for (std::size_t i = 0; i < pending.size();) {
    origin_update part;
    part.origin = self_;
    part.base = version{pending[i].after.version.value() - 1};
    for (std::size_t used_bytes = overhead; i < pending.size(); ++i) {
      used_bytes += encoded_bytes_max(pending[i].operation.registration);
      if (used_bytes > options_.message_bytes_max && !part.operations.empty()) break;
      part.operations.push_back(pending[i].operation);
      part.after = pending[i].after;
    }
    out.messages.push_back({to, update_of(std::move(part), hops)});
  }
}

void replicator::state::relay(ready& out) {
  for (pending_relay& pending : std::exchange(to_relay_, {})) {
    std::vector<origin_id> to = members_.pick(options_.relay_fan_out, random_, pending.from, pending.part.origin);
    if (!to.empty()) {
      // Clear `remaining`, the number of further changes that can be requested, before relaying. Otherwise the
      // receivers would ask this node for changes that it may not have yet.
      pending.part.remaining = 0;
      out.messages.push_back({std::move(to), update_of(std::move(pending.part), pending.hops)});
    }
  }
}

}  // namespace muster::gossip
