#include "muster/gossip/replicator.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "muster/gossip/message_codec.hpp"
#include "muster/gossip/replicator_state.hpp"

namespace muster::gossip {

replicator::state::state(const options& options, origin_id self, prng& random, instant now)
    : options_{options},
      self_{std::move(self)},
      random_{random},
      table_{options_},
      snapshot_sender_{options_},
      snapshot_receiver_{options_} {
  table_.open(self_);
  // A random offset keeps nodes that start together from comparing their registrations with peers at the same time.
  next_comparison_ =
      now +
      duration{static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(options_.gossip_interval.count())))};
}

// --- this node's registrations ---

result<bool> replicator::state::add(const shared_text& key, const entry& entry) {
  if (key.empty() || entry.path.empty()) {
    return fail(errc::invalid_argument, "a registration needs a key and a path; the {} is empty",
                key.empty() ? "key" : "path");
  }
  origin_record& own = *table_.find(self_.node);
  const origin_record* const former = former_own();
  if (table_.contains(own, key.view(), entry) || (former != nullptr && table_.contains(*former, key.view(), entry))) {
    return false;
  }
  if (std::string reason = table_.rejection_reason(own, key.view(), entry); !reason.empty()) {
    return fail(errc::limit_exceeded, "{}", reason);
  }
  apply_own({{key, entry}, /*removes=*/false});
  return true;
}

bool replicator::state::remove(const shared_text& key, const entry& entry) {
  if (!table_.contains(*table_.find(self_.node), key.view(), entry)) {
    origin_record* const former = former_own();
    return former != nullptr && table_.remove_retired(*former, key.view(), entry);
  }
  apply_own({{key, entry}, /*removes=*/true});
  return true;
}

void replicator::state::apply_own(operation own) {
  const summary& after = table_.apply_local(*table_.find(self_.node), own);
  to_push_.push_back({std::move(own), after});
}

std::size_t replicator::state::remove_oldest(std::size_t count_max) {
  if (origin_record* const former = former_own()) count_max -= table_.drop_retired(*former, count_max);
  const origin_record& own = *table_.find(self_.node);
  for (; count_max > 0 && own.stored.count > 0; --count_max) {
    const registration_table::slot& oldest = table_.registrations().at(own.stored.first);
    // Pass copies of the key and the entry, because the removal frees the slot that holds them.
    (void)remove(shared_text{oldest.key}, entry{oldest.entry});
  }
  return own_count();
}

std::size_t replicator::state::own_count() const {
  const origin_record* const former = former_own();
  return table_.find(self_.node)->stored.count + (former != nullptr ? former->stored.count : 0);
}

result<void> replicator::state::reincarnate(incarnation next) {
  const incarnation above = std::max(self_.incarnation, highest_refused_own_incarnation_);
  if (next <= above) {
    return fail(errc::invalid_argument, "node {} cannot rejoin with incarnation {}; it must be above {}", self_.node,
                next, above);
  }
  finish_drop({self_.node, former_incarnation_});
  table_.find(self_.node)->is_moving = true;
  table_.retire(self_.node);
  snapshot_sender_.drop(self_.node);
  former_incarnation_ = std::exchange(self_.incarnation, next);
  to_push_.clear();
  forgotten_self_.reset();
  // Stop refusing the incarnations that this node has removed. During a long partition it may have removed all other
  // nodes, and refusing them would force each of them to rejoin too.
  members_.clear_forgotten();
  refused_members_.clear();
  table_.open(self_);
  drop_some(*former_own(), slice_size());
  return {};
}

// --- members ---

void replicator::state::handle_member_up(const origin_id& origin, instant now) {
  if (is_self(origin.node)) {
    // If `origin` is a higher incarnation of this node's name, this node needs a new incarnation.
    check_own_identity(/*from=*/origin, /*mentioned=*/origin, version{0}, /*is_forgotten=*/false);
    return;
  }
  if (members_.is_forgotten(origin)) {
    send(origin, forgotten{members_.highest_forgotten(origin.node)});
    refused_members_.insert_or_assign(origin.node, origin.incarnation);
    report(event_kind::forgotten_came_back, origin,
           fmt::format("node {} is reported as a member although it was removed from the cluster earlier; this node "
                       "tells it to rejoin with a new incarnation",
                       origin),
           now);
    return;
  }
  refused_members_.erase(origin.node);
  finish_drop(origin);
  const std::optional<incarnation> current = members_.incarnation_of(origin.node);
  if (current && *current > origin.incarnation) return;
  if (current && *current < origin.incarnation) {
    const origin_id older{origin.node, *current};
    supersede(older, origin, now);
    snapshot_receiver_.drop_from(older);
    members_.forget(older, now, now + options_.forgotten_horizon, options_.forgotten_max);
  }
  const bool was_up = members_.is_up(origin);
  members_.mark_up(origin);
  if (was_up) return;
  if (members_.up_count() <= options_.push_peers_max) greet(origin);
  if (members_.up_count() == 1) compare_with(origin);
}

void replicator::state::greet(const origin_id& origin) {
  send(origin, greeting{table_.find(self_.node)->current, /*wants_reply=*/true});
}

void replicator::state::handle_member_unreachable(const origin_id& origin) {
  members_.mark_unreachable(origin);
  remove_refused_member(origin);
  snapshot_receiver_.drop_from(origin);
}

void replicator::state::forget(const origin_id& origin, instant now) {
  if (is_self(origin.node)) {
    // Unless `origin` is an earlier incarnation, this node itself was removed and needs a new incarnation.
    check_own_identity(/*from=*/origin, /*mentioned=*/origin, version{0}, /*is_forgotten=*/true);
    return;
  }
  members_.forget(origin, now, now + options_.forgotten_horizon, options_.forgotten_max);
  remove_refused_member(origin);
  const std::optional<incarnation> current = members_.incarnation_of(origin.node);
  if (!current || *current > origin.incarnation) return;
  const origin_record* const record = table_.find(origin.node);
  report(event_kind::origin_forgotten, origin,
         fmt::format("node {} was removed from the cluster, and its {} registrations were dropped", origin,
                     record == nullptr ? 0 : record->stored.count),
         now);
  drop_origin(origin.node);
  snapshot_receiver_.drop_from({origin.node, *current});
  members_.remove(origin.node);
}

void replicator::state::drop_member(const origin_id& origin) {
  remove_refused_member(origin);
  if (members_.contains(origin)) {
    drop_origin(origin.node);
    snapshot_receiver_.drop_from(origin);
    members_.remove(origin.node);
  }
}

// --- messages and time ---

void replicator::state::handle_message(const origin_id& from, const message& content, instant now) {
  ++counters_.messages_received;
  if (!members_.contains(from)) {
    // A `forgotten` message says that its sender has removed this node's incarnation. Accept it even from a non-member,
    // because two nodes may have removed each other. If each answered with another `forgotten`, the exchange would
    // never end. If both ignored the message, neither would take a new incarnation.
    if (const auto* const refusal = std::get_if<forgotten>(&content)) {
      handle(from, *refusal, now);
      return;
    }
    ++counters_.messages_dropped;
    if (members_.is_forgotten(from)) {
      send(from, forgotten{members_.highest_forgotten(from.node)});
      report(event_kind::forgotten_came_back, from,
             fmt::format("node {} sent a message although it was removed from the cluster earlier; this node drops the "
                         "message, and tells the sender to rejoin with a new incarnation",
                         from),
             now);
    }
    return;
  }
  std::visit([&](const auto& item) { handle(from, item, now); }, content);
}

void replicator::state::handle_tick(instant now) {
  std::vector<snapshot_receiver::failed_transfer> failed_transfers;
  for (snapshot_receiver::request& request : snapshot_receiver_.retry_stalled(now, failed_transfers)) {
    send(request.to, std::move(request.message));
  }
  for (const snapshot_receiver::failed_transfer& transfer : failed_transfers) {
    report(event_kind::transfer_failed, transfer.origin,
           fmt::format("the transfer of the registrations of {} from {} has stalled and will be retried; if this "
                       "repeats, check the network",
                       transfer.origin, transfer.source),
           now);
  }
  if (now < next_comparison_) return;
  members_.expire(now);
  snapshot_sender_.expire(now);
  std::erase_if(request_deadlines_, [&](const auto& entry) { return entry.second <= now; });
  remind_refused_members(now);
  refetch_incomplete_copies(now);
  if (const auto peer = members_.pick(1, random_, self_, self_); !peer.empty()) compare_with(peer.front());
  // Vary the interval by up to 10%, so that the nodes do not all send at the same time.
  const auto interval = static_cast<std::uint64_t>(options_.gossip_interval.count());
  next_comparison_ =
      now + duration{static_cast<duration::rep>(interval - interval / 10 + random_.below(interval / 5 + 1))};
}

void replicator::state::set_gossip_interval(duration interval, instant now) {
  options_.gossip_interval = interval;
  next_comparison_ = std::min(next_comparison_, now + interval);
}

instant replicator::state::next_deadline() const {
  return std::min(next_comparison_, snapshot_receiver_.next_deadline());
}

ready replicator::state::poll_ready() {
  ready out;
  out.changes = table_.changes().take();
  // Send updates before the greetings in `outbox_`. A greeting announces the version of this node's registrations, so a
  // peer that got it first would request updates that are already on their way.
  push_own(out);
  relay(out);
  std::ranges::move(std::exchange(outbox_, {}), std::back_inserter(out.messages));
  appendable_answer_bytes_ = 0;
  // Pack the requests for missing operations into `want` messages. Each line of a `want` asks about one node's
  // registrations.
  for (auto& [to, lines] : std::exchange(wants_, {})) {
    constexpr std::size_t lines_in_a_message_max = 256;
    constexpr std::size_t version_bytes_max = 10;
    for (std::size_t i = 0; i < lines.size();) {
      want part;
      std::size_t used_bytes = message_overhead_bytes;
      for (; i < lines.size() && part.lines.size() < lines_in_a_message_max; ++i) {
        used_bytes += encoded_bytes_max(lines[i].origin) + version_bytes_max;
        if (used_bytes > options_.message_bytes_max && !part.lines.empty()) break;
        part.lines.push_back(std::move(lines[i]));
      }
      out.messages.push_back({{to}, std::move(part)});
    }
  }
  out.forgotten_self = std::exchange(forgotten_self_, std::nullopt);
  out.events = std::exchange(events_, {});
  return out;
}

gossip::counters replicator::state::counters() const {
  gossip::counters out = counters_;
  out.registrations_left_out = table_.left_out_total();
  return out;
}

// --- the public interface ---

result<std::unique_ptr<replicator>> replicator::make(const options& options, origin_id self, prng& random,
                                                     instant now) {
  if (auto valid = options.check(); !valid) return fail(std::move(valid).error());
  if (self.node.value().empty() || self.node.value().size() > options.node_bytes_max) {
    return fail(errc::invalid_argument, "the node's name has {} bytes; it must have 1 to {}", self.node.value().size(),
                options.node_bytes_max);
  }
  if (self.incarnation == incarnation{0}) {
    return fail(errc::invalid_argument, "the incarnation of {} is 0; it must be at least 1", self.node);
  }
  return std::unique_ptr<replicator>{new replicator{std::make_unique<state>(options, std::move(self), random, now)}};
}

replicator::replicator(std::unique_ptr<state> impl) noexcept : state_{std::move(impl)} {}
replicator::~replicator() = default;

result<bool> replicator::add(const shared_text& key, const entry& entry) { return state_->add(key, entry); }
bool replicator::remove(const shared_text& key, const entry& entry) { return state_->remove(key, entry); }
std::size_t replicator::remove_oldest(std::size_t count_max) { return state_->remove_oldest(count_max); }
std::size_t replicator::own_registration_count() const { return state_->own_count(); }
result<void> replicator::reincarnate(incarnation next) { return state_->reincarnate(next); }

void replicator::handle_member_up(const origin_id& origin, instant now) { state_->handle_member_up(origin, now); }
void replicator::greet(const origin_id& origin) { state_->greet(origin); }

void replicator::handle_member_unreachable(const origin_id& origin) { state_->handle_member_unreachable(origin); }
void replicator::forget(const origin_id& origin, instant now) { state_->forget(origin, now); }
void replicator::drop_member(const origin_id& origin) { state_->drop_member(origin); }

void replicator::handle_message(const origin_id& from, const message& content, instant now) {
  state_->handle_message(from, content, now);
}
void replicator::handle_tick(instant now) { state_->handle_tick(now); }
void replicator::set_gossip_interval(duration interval, instant now) { state_->set_gossip_interval(interval, now); }
instant replicator::next_deadline() const { return state_->next_deadline(); }
bool replicator::has_slices() const noexcept { return state_->has_slices(); }
void replicator::do_slice(instant now) { state_->do_slice(now); }
bool replicator::is_dropping(const origin_id& origin) const { return state_->find_retired(origin) != nullptr; }
ready replicator::poll_ready() { return state_->poll_ready(); }

const origin_id& replicator::self() const noexcept { return state_->self(); }

void replicator::for_each_entry(std::string_view key,
                                const std::function<void(const origin_id&, const entry&)>& visit) const {
  const origin_table& table = state_->table();
  table.registrations().for_each_of_key(
      key, [&](const registration_table::slot& slot) { visit(table.owner_of(slot).id, slot.entry); });
}

std::size_t replicator::entry_count(std::string_view key) const {
  return state_->table().registrations().count_of(key);
}

void replicator::for_each_key(const std::function<void(const shared_text&, std::size_t)>& visit) const {
  state_->table().registrations().for_each_key(visit);
}

std::size_t replicator::key_count() const noexcept { return state_->table().registrations().key_count(); }
std::size_t replicator::registration_count() const noexcept { return state_->table().registrations().size(); }

void replicator::for_each_registration(const node_id& node,
                                       const std::function<void(const shared_text&, const entry&)>& visit) const {
  const origin_record* const former = node == self().node ? state_->former_own() : nullptr;
  for (const origin_record* const origin : {state_->table().find(node), former}) {
    if (origin == nullptr) continue;
    state_->table().registrations().for_each_of(
        origin->stored, [&](const registration_table::slot& slot) { visit(slot.key, slot.entry); });
  }
}

std::vector<change> replicator::all_registrations() const {
  const origin_table& table = state_->table();
  auto origins = table.between(node_hash{0}, node_hash{~std::uint64_t{0}});
  origins.insert(origins.end(), table.retired().begin(), table.retired().end());
  std::vector<change> out;
  out.reserve(table.registrations().size());
  for (const origin_record* const origin : origins) {
    table.registrations().for_each_of(origin->stored, [&](const registration_table::slot& slot) {
      out.push_back({slot.key, origin->id, slot.entry, /*vanished=*/false});
    });
  }
  return out;
}

std::optional<origin_status> replicator::status_of(const node_id& node) const {
  const origin_record* const record = state_->table().find(node);
  return record == nullptr || record->current.version == version{0}
             ? std::nullopt
             : std::optional{
                   origin_status{record->id, record->current.version, record->stored.count, record->complete}};
}

void replicator::for_each_origin(const std::function<void(const origin_status&)>& visit) const {
  for (const origin_record* const record : state_->table().between(node_hash{0}, node_hash{~std::uint64_t{0}})) {
    if (record->current.version > version{0}) {
      visit({record->id, record->current.version, record->stored.count, record->complete});
    }
  }
}

std::uint64_t replicator::root_hash() const noexcept { return state_->table().root_hash(); }
gossip::counters replicator::counters() const { return state_->counters(); }

}  // namespace muster::gossip
