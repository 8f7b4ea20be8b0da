#include "muster/gossip/origin_table.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "muster/base/invariant.hpp"
#include "muster/gossip/stable_hash.hpp"

namespace muster::gossip {

origin_table::origin_table(const options& options)
    : options_{options}, log_{options.log_operations_max, options.log_bytes_max} {}

std::vector<origin_table::hash_entry>::const_iterator origin_table::position_of(node_hash name_hash,
                                                                                const node_id& node) const {
  return std::lower_bound(by_name_hash_.begin(), by_name_hash_.end(), std::tie(name_hash, node),
                          [this](const hash_entry& entry, auto& key) {
                            return std::tie(entry.name_hash, records_[entry.number]->id.node) < key;
                          });
}

origin_record* origin_table::find(const node_id& node) {
  return const_cast<origin_record*>(std::as_const(*this).find(node));
}

const origin_record* origin_table::find(const node_id& node) const {
  const auto found = position_of(hash_of_name(node), node);
  if (found == by_name_hash_.end() || records_[found->number]->id.node != node) return nullptr;
  return records_[found->number].get();
}

origin_record& origin_table::open(const origin_id& origin) {
  if (free_numbers_.empty()) {
    free_numbers_.push_back(static_cast<registration_table::owner>(records_.size()));
    records_.emplace_back();
  }
  const auto number = free_numbers_.back();
  free_numbers_.pop_back();
  const node_hash name_hash = hash_of_name(origin.node);
  by_name_hash_.insert(position_of(name_hash, origin.node), hash_entry{name_hash, number});
  records_[number] = std::make_unique<origin_record>();
  origin_record& out = *records_[number];
  out.id = origin;
  out.name_hash = name_hash;
  out.number = number;
  return out;
}

void origin_table::retire(const node_id& node) {
  origin_record* const origin = find(node);
  if (origin == nullptr) return;
  toggle_hash(*origin);
  by_name_hash_.erase(position_of(origin->name_hash, node));
  origin->installing.reset();
  retired_.push_back(origin);
}

std::size_t origin_table::drop_retired(origin_record& origin, std::size_t count_max,
                                       std::vector<registration>* removed) {
  const std::size_t count = std::min<std::size_t>(count_max, origin.stored.count);
  for (std::size_t i = 0; i < count; ++i) {
    const registration_table::slot& slot = registrations_.at(origin.stored.first);
    if (removed != nullptr) removed->push_back({slot.key, slot.entry});
    remove_first(origin);
  }
  if (origin.stored.count > 0) return count;
  std::erase(retired_, &origin);
  free_numbers_.push_back(origin.number);
  records_[origin.number].reset();
  if (removed == nullptr) registrations_.shrink();
  return count;
}

bool origin_table::remove_retired(origin_record& origin, std::string_view key, const entry& entry) {
  const std::uint64_t hash = hash_of(key, entry);
  const auto index = registrations_.find(origin.number, key, entry, hash);
  if (index != registration_table::none) remove_slot(origin, index, hash);
  return index != registration_table::none;
}

void origin_table::toggle_hash(const origin_record& origin) {
  // XOR is its own inverse: one call adds the origin to the root and bucket hashes, and the next call removes it.
  const std::uint64_t hash = origin_hash(origin.name_hash, origin.id.incarnation, origin.current.version);
  root_ ^= hash;
  buckets_[bucket_of(origin.name_hash)] ^= hash;
}

void origin_table::set_current(origin_record& origin, const summary& new_summary) {
  MUSTER_INVARIANT(new_summary.version >= origin.current.version, "the version of an origin never decreases");
  toggle_hash(origin);
  origin.current = new_summary;
  toggle_hash(origin);
}

std::string origin_table::rejection_reason(const origin_record& origin, std::string_view key,
                                           const entry& entry) const {
  const auto too_long_reason = [&](std::string_view field_name, std::size_t size, std::size_t size_max) {
    return fmt::format("the {} of a registration of {} has {} bytes; at most {} are allowed", field_name, origin.id,
                       size, size_max);
  };
  if (key.size() > options_.key_bytes_max) return too_long_reason("key", key.size(), options_.key_bytes_max);
  if (entry.path.size() > options_.path_bytes_max) {
    return too_long_reason("path", entry.path.size(), options_.path_bytes_max);
  }
  if (entry.type.size() > options_.type_bytes_max) {
    return too_long_reason("message type", entry.type.size(), options_.type_bytes_max);
  }
  // Registrations that are about to be removed do not count towards the limits, but moving ones do.
  std::size_t origin_count = origin.stored.count - (origin.installing ? origin.installing->stale_count : 0);
  std::size_t total_count = registrations_.size() - (origin.stored.count - origin_count);
  for (const origin_record* const retired : retired_) {
    if (!retired->is_moving) {
      total_count -= retired->stored.count;
    } else if (retired->id.node == origin.id.node) {
      origin_count += retired->stored.count;
    }
  }
  if (origin_count >= options_.registrations_per_origin_max) {
    return fmt::format("{} has more than {} registrations (registrations_per_origin_max)", origin.id,
                       options_.registrations_per_origin_max);
  }
  if (total_count >= options_.registrations_max) {
    return fmt::format(
        "a registration of node {} would exceed the limit of {} registrations in the cluster (registrations_max)",
        origin.id, options_.registrations_max);
  }
  if (registrations_.key_count() >= options_.keys_max && !registrations_.contains_key(key)) {
    return fmt::format("a registration of node {} would exceed the limit of {} distinct keys in the cluster (keys_max)",
                       origin.id, options_.keys_max);
  }
  return {};
}

bool origin_table::try_add(origin_record& origin, const registration& registration, std::uint64_t hash) {
  if (std::string reason = rejection_reason(origin, registration.key.view(), registration.entry); !reason.empty()) {
    // Mark the copy as not repairable if the key, path or type is too long, because fetching it again would fail in the
    // same way.
    const bool is_too_long = registration.key.size() > options_.key_bytes_max ||
                             registration.entry.path.size() > options_.path_bytes_max ||
                             registration.entry.type.size() > options_.type_bytes_max;
    origin.is_repairable = (origin.complete || origin.is_repairable) && !is_too_long;
    origin.complete = false;
    last_rejection_ = std::move(reason);
    ++left_out_total_;
    return false;
  }
  add(origin, registration, hash);
  return true;
}

void origin_table::add(origin_record& origin, const registration& registration, std::uint64_t hash) {
  const registration_table::slot& slot =
      registrations_.at(registrations_.add(origin.number, origin.stored, registration, hash));
  origin.checksum += hash;
  // Use the slot's strings, not those of `registration`, so that the reported change shares memory with the table.
  changes_.record({slot.key, origin.id, slot.entry, /*vanished=*/false}, hash);
}

void origin_table::remove_slot(origin_record& origin, registration_table::slot_number index, std::uint64_t hash) {
  const registration_table::slot& slot = registrations_.at(index);
  changes_.record({slot.key, origin.id, slot.entry, /*vanished=*/true}, hash);
  origin.checksum -= hash;
  registrations_.remove(index, origin.stored);
}

void origin_table::remove_first(origin_record& origin) {
  const registration_table::slot& slot = registrations_.at(origin.stored.first);
  remove_slot(origin, origin.stored.first, hash_of(slot.key.view(), slot.entry));
}

bool origin_table::contains(const origin_record& origin, std::string_view key, const entry& entry) const {
  return registrations_.find(origin.number, key, entry, hash_of(key, entry)) != registration_table::none;
}

const summary& origin_table::apply_local(origin_record& own, operation operation) {
  const std::uint64_t hash = hash_of(operation.registration.key.view(), operation.registration.entry);
  if (operation.removes) {
    remove_slot(own,
                registrations_.find(own.number, operation.registration.key.view(), operation.registration.entry, hash),
                hash);
  } else {
    add(own, operation.registration, hash);
  }
  set_current(own, {version{own.current.version.value() + 1}, own.stored.count, own.checksum});
  own.last_logged = log_.append(std::move(operation), own.current, own.last_logged);
  return own.current;
}

origin_table::outcome origin_table::apply(origin_record& origin, std::span<const operation> operations,
                                          const summary& after) {
  const bool was_complete = origin.complete;
  const std::uint64_t left_out_before = left_out_total_;
  summary running_summary = origin.current;
  for (const operation& operation : operations) {
    const std::uint64_t hash = hash_of(operation.registration.key.view(), operation.registration.entry);
    const auto index =
        registrations_.find(origin.number, operation.registration.key.view(), operation.registration.entry, hash);
    if (operation.removes && index != registration_table::none) {
      remove_slot(origin, index, hash);
    } else if (!operation.removes && index == registration_table::none) {
      (void)try_add(origin, operation.registration, hash);
    }
    running_summary = {version{running_summary.version.value() + 1}, origin.stored.count, origin.checksum};
    // Log the operation only if this node's copy of the registrations is complete. A log entry holds their count and
    // checksum, which cannot be computed from an incomplete copy.
    if (origin.complete) origin.last_logged = log_.append(operation, running_summary, origin.last_logged);
  }
  set_current(origin, after);
  auto out = outcome::done;
  if (left_out_total_ != left_out_before) {
    out = outcome::left_out;
  } else if (was_complete && running_summary != after) {
    origin.complete = false;
    origin.is_repairable = true;
    out = outcome::diverged;
  } else if (!was_complete && origin.stored.count == after.count && origin.checksum == after.checksum) {
    origin.complete = true;  // the owning node has removed the registrations that this node lacked
    out = outcome::complete_again;
  }
  if (!was_complete || !origin.complete) origin.last_logged = 0;
  return out;
}

void origin_table::begin_install(origin_record& origin, snapshot_content content, const summary& snapshot_summary) {
  origin.installing =
      std::make_unique<origin_record::installation>(origin_record::installation{.content = std::move(content),
                                                                                .summary = snapshot_summary,
                                                                                .stale_count = origin.stored.count,
                                                                                .was_complete = origin.complete});
  origin.complete = false;
  origin.is_repairable = true;
  origin.last_logged = 0;
}

std::optional<origin_table::outcome> origin_table::continue_install(origin_record& origin, std::size_t count_max) {
  // Move each stored registration that is also in the snapshot to the end of the list, instead of removing and adding
  // it again, so that no change is reported. The stale registrations remain at the front, and are removed afterwards.
  auto& state = *origin.installing;
  for (; count_max > 0 && state.content.size() != 0; --count_max) {
    const registration current = state.content.take();
    const std::uint64_t hash = hash_of(current.key.view(), current.entry);
    const auto index = registrations_.find(origin.number, current.key.view(), current.entry, hash);
    // Check the limits even for a registration that is already stored. If the snapshot's earlier registrations have
    // reached a limit, `try_add` rejects this registration, and the stored copy is removed as stale.
    if (index != registration_table::none && rejection_reason(origin, current.key.view(), current.entry).empty()) {
      registrations_.move_to_end(index, origin.stored);
      state.stale_count -= std::min(state.stale_count, 1U);
    } else if (!try_add(origin, current, hash)) {
      state.has_left_out = true;
    }
  }
  for (; count_max > 0 && state.stale_count > 0; --count_max, --state.stale_count) remove_first(origin);
  if (state.content.size() != 0 || state.stale_count > 0) return std::nullopt;

  const auto finished = std::move(origin.installing);
  set_current(origin, finished->summary);
  if (finished->has_left_out) return outcome::left_out;
  if (origin.stored.count != finished->summary.count || origin.checksum != finished->summary.checksum) {
    return outcome::diverged;
  }
  origin.complete = true;
  origin.is_repairable = false;
  return finished->was_complete ? outcome::done : outcome::complete_again;
}

std::vector<const origin_record*> origin_table::between(node_hash first, node_hash last) const {
  const auto begin = std::ranges::lower_bound(by_name_hash_, first, {}, &hash_entry::name_hash);
  const auto end = std::ranges::upper_bound(by_name_hash_, last, {}, &hash_entry::name_hash);
  std::vector<const origin_record*> out;
  for (auto i = begin; i != end; ++i) {
    out.push_back(records_[i->number].get());
  }
  return out;
}

}  // namespace muster::gossip
