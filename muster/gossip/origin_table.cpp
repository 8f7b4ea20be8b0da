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

std::vector<origin_table::place_entry>::const_iterator origin_table::position_of(place at, const node_id& node) const {
  return std::lower_bound(by_place_.begin(), by_place_.end(), std::tie(at, node),
                          [this](const place_entry& entry, auto& key) {
                            return std::tie(entry.at, records_[entry.number]->id.node) < key;
                          });
}

origin_record* origin_table::find(const node_id& node) {
  return const_cast<origin_record*>(std::as_const(*this).find(node));
}

const origin_record* origin_table::find(const node_id& node) const {
  const auto found = position_of(place_of(node), node);
  if (found == by_place_.end() || records_[found->number]->id.node != node) return nullptr;
  return records_[found->number].get();
}

origin_record& origin_table::open(const origin_id& origin) {
  if (free_numbers_.empty()) {
    free_numbers_.push_back(static_cast<registration_table::owner>(records_.size()));
    records_.emplace_back();
  }
  const auto number = free_numbers_.back();
  free_numbers_.pop_back();
  const place at = place_of(origin.node);
  by_place_.insert(position_of(at, origin.node), place_entry{at, number});
  records_[number] = std::make_unique<origin_record>();
  origin_record& out = *records_[number];
  out.id = origin;
  out.place = at;
  out.number = number;
  return out;
}

void origin_table::drop(const node_id& node) {
  origin_record* const origin = find(node);
  if (origin == nullptr) return;
  take_all_out(*origin);
  toggle_digest(*origin);
  by_place_.erase(position_of(origin->place, node));
  free_numbers_.push_back(origin->number);
  records_[origin->number].reset();
  registrations_.shrink();
}

void origin_table::toggle_digest(const origin_record& origin) {
  // XOR is its own inverse, so the same call adds and removes the origin's hash.
  const std::uint64_t hash = digest_of(origin.place, origin.id.incarnation, origin.current.version);
  root_ ^= hash;
  buckets_[bucket_of(origin.place)] ^= hash;
}

void origin_table::move_to(origin_record& origin, const mark& at) {
  MUSTER_INVARIANT(at.version >= origin.current.version, "the version of an origin never decreases");
  toggle_digest(origin);
  origin.current = at;
  toggle_digest(origin);
}

std::string origin_table::rejection_reason(const origin_record& origin, std::string_view key,
                                           const entry& entry) const {
  const auto too_long = [&](std::string_view part, std::size_t size, std::size_t most) {
    return fmt::format("the {} of a registration of {} has {} bytes; at most {} are allowed", part, origin.id, size,
                       most);
  };
  if (key.size() > options_.key_bytes_max) return too_long("key", key.size(), options_.key_bytes_max);
  if (entry.path.size() > options_.path_bytes_max) return too_long("path", entry.path.size(), options_.path_bytes_max);
  if (entry.type.size() > options_.type_bytes_max) {
    return too_long("message type", entry.type.size(), options_.type_bytes_max);
  }
  if (origin.stored.count >= options_.registrations_per_origin_max) {
    return fmt::format("{} has more than {} registrations (registrations_per_origin_max)", origin.id,
                       options_.registrations_per_origin_max);
  }
  if (registrations_.size() >= options_.registrations_max) {
    return fmt::format("a registration of {} would exceed the limit of {} (registrations_max)", origin.id,
                       options_.registrations_max);
  }
  if (registrations_.key_count() >= options_.keys_max && !registrations_.contains_key(key)) {
    return fmt::format("a registration of {} would exceed the limit of {} keys (keys_max)", origin.id,
                       options_.keys_max);
  }
  return {};
}

bool origin_table::admit(origin_record& origin, const registration& registration, std::uint64_t hash) {
  if (std::string objection = rejection_reason(origin, registration.key.view(), registration.entry);
      !objection.empty()) {
    // A registration that is too long will never fit, so fetching it again is useless.
    const bool is_too_long = registration.key.size() > options_.key_bytes_max ||
                             registration.entry.path.size() > options_.path_bytes_max ||
                             registration.entry.type.size() > options_.type_bytes_max;
    origin.may_heal = (origin.complete || origin.may_heal) && !is_too_long;
    origin.complete = false;
    last_rejection_ = std::move(objection);
    ++left_out_total_;
    return false;
  }
  const registration_table::slot& slot =
      registrations_.at(registrations_.add(origin.number, origin.stored, registration, hash));
  origin.checksum += hash;
  // Use the table's texts, so that consumers of the change share them.
  changes_.record({slot.key, origin.id, slot.entry, false}, hash);
  return true;
}

void origin_table::take_out(origin_record& origin, registration_table::slot_number index, std::uint64_t hash) {
  const registration_table::slot& slot = registrations_.at(index);
  changes_.record({slot.key, origin.id, slot.entry, true}, hash);
  origin.checksum -= hash;
  registrations_.remove(index, origin.stored);
}

void origin_table::take_all_out(origin_record& origin) {
  while (origin.stored.first != registration_table::none) {
    const registration_table::slot& slot = registrations_.at(origin.stored.first);
    take_out(origin, origin.stored.first, hash_of(slot.key.view(), slot.entry));
  }
}

bool origin_table::contains(const origin_record& origin, std::string_view key, const entry& entry) const {
  return registrations_.find(origin.number, key, entry, hash_of(key, entry)) != registration_table::none;
}

const mark& origin_table::apply_local(origin_record& own, operation operation) {
  const std::uint64_t hash = hash_of(operation.registration.key.view(), operation.registration.entry);
  if (operation.removes) {
    take_out(own,
             registrations_.find(own.number, operation.registration.key.view(), operation.registration.entry, hash),
             hash);
  } else {
    const bool is_taken = admit(own, operation.registration, hash);
    MUSTER_INVARIANT(is_taken, "a local operation has passed the bounds check");
  }
  move_to(own, {version{own.current.version.value() + 1}, own.stored.count, own.checksum});
  own.last_logged = log_.append(std::move(operation), own.current, own.last_logged);
  return own.current;
}

origin_table::outcome origin_table::apply(origin_record& origin, std::span<const operation> operations,
                                          const mark& after) {
  const bool was_complete = origin.complete;
  const std::uint64_t left_out_before = left_out_total_;
  mark running = origin.current;
  for (const operation& operation : operations) {
    const std::uint64_t hash = hash_of(operation.registration.key.view(), operation.registration.entry);
    const auto index =
        registrations_.find(origin.number, operation.registration.key.view(), operation.registration.entry, hash);
    if (operation.removes && index != registration_table::none) {
      take_out(origin, index, hash);
    } else if (!operation.removes && index == registration_table::none) {
      (void)admit(origin, operation.registration, hash);
    }
    running = {version{running.version.value() + 1}, origin.stored.count, origin.checksum};
    // Each log entry holds the count and checksum of the origin's registrations after the operation. If this node lacks
    // some of the registrations, it cannot compute these values, so it logs nothing for peers.
    if (origin.complete) origin.last_logged = log_.append(operation, running, origin.last_logged);
  }
  move_to(origin, after);
  auto out = outcome::done;
  if (left_out_total_ != left_out_before) {
    out = outcome::left_out;
  } else if (was_complete && running != after) {
    origin.complete = false;
    origin.may_heal = true;
    out = outcome::diverged;
  } else if (!was_complete && origin.stored.count == after.count && origin.checksum == after.checksum) {
    origin.complete = true;  // the origin has removed the registrations that were left out
    out = outcome::complete_again;
  }
  if (!was_complete || !origin.complete) origin.last_logged = 0;
  return out;
}

origin_table::outcome origin_table::install(origin_record& origin, std::span<const registration> content,
                                            const mark& at) {
  take_all_out(origin);
  const bool was_complete = origin.complete;
  const std::uint64_t left_out_before = left_out_total_;
  origin.complete = true;
  origin.may_heal = false;
  origin.last_logged = 0;
  for (const registration& registration : content) {
    const std::uint64_t hash = hash_of(registration.key.view(), registration.entry);
    if (registrations_.find(origin.number, registration.key.view(), registration.entry, hash) ==
        registration_table::none) {
      (void)admit(origin, registration, hash);
    }
  }
  move_to(origin, at);
  if (left_out_total_ != left_out_before) return outcome::left_out;
  if (origin.stored.count != at.count || origin.checksum != at.checksum) {
    origin.complete = false;
    origin.may_heal = true;
    return outcome::diverged;
  }
  return was_complete ? outcome::done : outcome::complete_again;
}

std::vector<const origin_record*> origin_table::between(place first, place last) const {
  const auto begin = std::ranges::lower_bound(by_place_, first, {}, &place_entry::at);
  const auto end = std::ranges::upper_bound(by_place_, last, {}, &place_entry::at);
  std::vector<const origin_record*> out;
  for (auto i = begin; i != end; ++i) {
    out.push_back(records_[i->number].get());
  }
  return out;
}

}  // namespace muster::gossip
