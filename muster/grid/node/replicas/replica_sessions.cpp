#include "muster/grid/node/replicas/replica_sessions.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/ranges.h>

#include "muster/base/release.hpp"

namespace muster::grid::node {
namespace {

using lineage::lag_cause;
using session_kind = protocol::session_event::kind;

constexpr duration retry_delay_first = std::chrono::milliseconds{40};
constexpr duration retry_delay_max = protocol::arrival_time / 5;
/// The longest pause between searches while a replica is missing. A returning replica may be unable to reach the
/// master, and then only a search finds it.
constexpr duration search_delay_with_absentee = protocol::arrival_time / 2;
/// The longest pause between searches while all replicas respond. It is long, because the master announces each replica
/// that becomes active.
constexpr duration search_delay_with_master = std::chrono::seconds{15};
/// The pause before a search is repeated for a locator that has not answered. It exceeds the timeout of a search.
constexpr duration search_delay_without_answer = std::chrono::seconds{4};
/// How long a replica's port may fail before the node reports it. That is the time for two attempts.
constexpr duration unreached_delay = 2 * search_delay_without_answer;
constexpr duration retry_delay_after_refusal = std::chrono::seconds{5};
constexpr duration handshake_timeout = std::chrono::seconds{5};
/// How long a starting node waits for the master before it takes its list of servers from a slave. The slave's list may
/// be out of date.
constexpr duration master_wait_timeout = std::chrono::milliseconds{500};
constexpr duration no_session_warning_delay = std::chrono::seconds{2};
constexpr std::size_t replicas_max = 1024;

/// The number of the replica's last term. Ignores terms that a restored or cloned database began without `--force`.
std::uint64_t chosen_term_of(const protocol::replica_status& replica) {
  const auto found = std::find_if_not(replica.terms.rbegin(), replica.terms.rend(),
                                      [](const protocol::term_start& one) { return one.is_begun_by_copy; });
  return found == replica.terms.rend() ? replica.log_position.term : found->number;
}

/// Whether this replica is, or follows, a master whose term an operator has forced (`term_origin::decision`). A
/// database's first term never counts as forced.
bool has_forced_master(const protocol::replica_status& replica) {
  if (replica.terms.empty() || (!replica.is_master && replica.replicas.size() < 2)) return false;
  const lineage::term last{replica.terms.back().number, replica.terms.back().id};
  return last.number > 1 && last.origin() == lineage::term_origin::decision;
}

std::string endpoints_of(const catalog::encoded_proxy& proxy) { return catalog::endpoints_text(proxy.view()); }

}  // namespace

replica_sessions::replica_sessions(context& shared, own_grid& grid)
    : shared_{shared},
      grid_{grid},
      search_backoff_{retry_delay_first},
      search_at_{shared.now},
      warn_at_{shared.now + no_session_warning_delay} {}

// --- Inputs ---

void replica_sessions::handle_replica_found(const catalog::encoded_proxy& internal_proxy, found_by origin) {
  if (origin == found_by::last_address && !grid_.database()) return;  // a new node could not recognize its grid
  auto* peer = find_or_add(internal_proxy);
  if (peer == nullptr) return;
  peer->is_found = true;
  if (peer->is_open) peer->awaited_since = instant_never;
  // Only a starting node lets an answer to IceLocatorDiscovery choose its grid, because any process on the network can
  // send such an answer.
  if (origin == found_by::configuration || (origin == found_by::discovery && !has_assignment())) peer->is_named = true;
}

void replica_sessions::handle_closed(link_id link, const std::string& reason) {
  if (has_link(link)) close(replica_of(link), reason);
}

void replica_sessions::handle_traffic(link_id link) {
  auto& peer = replica_of(link);
  if (!peer.is_open) return;
  peer.deadline = peer.session_timeout == duration{} ? instant_never : shared_.now + peer.session_timeout;
  note_silence(peer);  // check for silence first: its deadline may have passed while this process was paused
  if (std::exchange(peer.is_silent, false)) shared_.tell_agent({session_kind::responsive, link});
  peer.silent_at = shared_.now + protocol::replica_silence_max;
}

void replica_sessions::note_silence(replica& peer) {
  if (shared_.now < peer.silent_at) return;
  peer.silent_at = instant_never;
  peer.is_silent = true;
  search_soon();
  shared_.tell_agent({session_kind::silent, *peer.link});
}

void replica_sessions::handle(link_id link, const protocol::refusal& message) {
  auto& peer = replica_of(link);
  close(peer, message.reason.message);
  if (message.reason.code != errc::unavailable) peer.deadline = shared_.now + retry_delay_after_refusal;
}

void replica_sessions::handle(link_id link, const protocol::welcome& message) {
  auto& peer = replica_of(link);
  if (message.version < protocol::version_oldest) return refuse_old_replica(peer, message.replica);
  if (message.version > protocol::version_newest) {
    return close(peer, fmt::format("the replica chose version {} of the protocol, which this node has not offered",
                                   message.version));
  }
  peer.name = message.replica;
  if (is_foreign(message.status) && !follow_foreign_replica(peer, message)) return;
  peer.status = message.status;
  if (dismiss_if_stale_copy(peer)) return;
  peer.status = {};
  // A new node joins the grid as soon as a configured replica answers. If it waited for its list of servers, a replica
  // of another grid could answer first at one of the listed replicas' addresses.
  if (!grid_.database() && peer.is_named) grid_.join_first(message.replica, message.status.log_position.database);
  peer.is_open = true;
  peer.version = message.version;
  peer.awaited_since = instant_never;
  peer.session_timeout = message.session_timeout;
  peer.retry_backoff.reset();
  peer.logged_failure.clear();
  warn_at_.reset();
  if (!master_wait_deadline_) master_wait_deadline_ = shared_.now + master_wait_timeout;
  shared_.effects.events.push_back(event{severity::info, "session_opened"}.with("replica", peer.name));
  shared_.tell_agent({session_kind::opened, link, peer.name});
  if (reported_problems_.erase(peer.name) != 0) report_problem(/*text=*/{});
  handle_traffic(link);
  handle(link, message.status);
}

void replica_sessions::refuse_old_replica(replica& peer, const std::string& name) {
  const auto reason = old_peer_refusal(name, protocol::releases_before_oldest_version).message;
  if (std::exchange(peer.logged_failure, reason) != reason) {
    shared_.effects.events.push_back(
        event{severity::warning, "replica_too_old"}.with("replica", name).with("message", reason));
  }
  close(peer, reason);
  peer.deadline = shared_.now + retry_delay_after_refusal;
}

void replica_sessions::handle(link_id link, const protocol::replica_status& message) {
  const auto old_status = std::exchange(replica_of(link).status, message);
  if (!message.is_master) replica_of(link).members.clear();
  learn_replicas_from(replica_of(link));
  review(replica_of(link));
  for (const auto& address : message.replicas) {
    if (std::ranges::contains(old_status.replicas, address)) continue;
    // Connect at once and reset the backoff, because the listed replica has just become active.
    if (auto* peer = find_or_add(address.internal); peer != nullptr && !peer->link) {
      peer->retry_backoff.reset();
      peer->deadline = peer->awaited_since = shared_.now;
      // Also search, to learn the endpoints of this replica's locator. If the replica later restarts with other
      // internal endpoints, the node can ask that locator for them.
      search_soon();
    }
  }
}

void replica_sessions::handle(link_id link, const protocol::member_list& message) {
  replica_of(link).members = message.replicas;
  learn_replicas_from(replica_of(link));
}

void replica_sessions::handle(link_id link, const protocol::ping& message) {
  replica_of(link).status.log_position = message.log_position;
  review(replica_of(link));
}

std::optional<authority> replica_sessions::accept(link_id link, const protocol::assignment& message) {
  auto& peer = replica_of(link);
  peer.status.log_position = message.log_position;
  if (link != source_) return std::nullopt;
  if (!may_be_source(peer)) {
    shared_.effects.messages.push_back({link, protocol::subscription{/*is_wanted=*/false}});
    source_.reset();
    return std::nullopt;
  }
  if (!message.is_complete) follow_source(peer);
  if (!message.is_complete && (awaits_complete_assignment_ || was_source_stale_)) return std::nullopt;
  const auto found = grid_.compare_with(peer.status);
  authority granted{.is_stale = is_stale(peer), .seen_up_to = grid_.history().serial};
  granted.is_restored = std::ranges::any_of(peer.status.terms, &protocol::term_start::is_begun_by_copy);
  const bool has_history = !grid_.history().terms.empty();  // false if the node has just joined this database
  // `compare_with` ignores missing changes that were made on a restored database and never replicated. Count them as
  // missing here, so that a second restore does not stop the programs that those changes deployed.
  const bool lacks_changes = found.lag_cause == lag_cause::none
                                 ? granted.is_restored && found.fork.value() < granted.seen_up_to
                                 : found.lag_cause != lag_cause::given_up;
  if (granted.is_stale || lacks_changes) granted.known_up_to = found.fork.value();
  granted.overrules = !granted.is_stale && (has_history ? found.overrules : has_forced_master(peer.status));
  awaits_complete_assignment_ = false;
  was_source_stale_ = granted.is_stale;
  if (applied_position_ && applied_position_->database != message.log_position.database) latest_term_ = 0;
  latest_term_ = std::max(latest_term_, chosen_term_of(peer.status));
  applied_position_ = message.log_position;
  if (!granted.is_stale) grid_.set_history(peer.status, /*concerns_servers=*/true);
  if (shared_.settings.traces_replicas) {
    shared_.effects.events.push_back(event{severity::info, "servers_assigned"}
                                         .with("replica", peer.name)
                                         .with("serial", message.log_position.serial)
                                         .with("servers", message.servers.size()));
  }
  return granted;
}

bool replica_sessions::may_remove(link_id link) const {
  const auto& peer = *find(link);
  return is_believed_master(peer) && peer.status.log_position.term >= latest_term_;
}

// --- Links ---

void replica_sessions::advance() {
  for (auto next = replicas_.begin(); next != replicas_.end();) {
    const auto it = next++;
    auto& [endpoints, peer] = *it;
    note_silence(peer);
    if (shared_.now < peer.deadline) continue;
    if (peer.link) {
      close(peer, peer.is_open ? "the replica has stopped responding" : "the replica does not answer");
    } else if (is_worth_trying(endpoints, peer)) {
      peer.is_found = peer.is_just_lost = false;
      peer.link = link_id{++last_link_};
      peer.serial_due = grid_.history().serial;
      peer.deadline = shared_.now + handshake_timeout;
      shared_.effects.new_links.push_back({*peer.link, peer.internal_proxy});
    } else {
      replicas_.erase(it);
    }
  }
  choose_source();
  for (auto& [endpoints, peer] : replicas_) {
    if (peer.is_open && is_foreign(peer.status)) dismiss(peer, peer.status.log_position.database);
    if (peer.is_open) dismiss_if_stale_copy(peer);
  }
  search_if_due();
  report_unreached();
}

void replica_sessions::close(replica& peer, const std::string& reason) {
  if (peer.is_open) {
    shared_.effects.events.push_back(event{severity::warning, "session_lost"}
                                         .with("replica", peer.name)
                                         .with("message", reason + "; the node tries to reconnect"));
    peer.is_just_lost = true;
    peer.awaited_since = shared_.now;
    search_soon();
  } else if (std::exchange(peer.logged_failure, reason) != reason) {
    shared_.effects.events.push_back(
        event{severity::warning, "session_failed"}
            .with("endpoints", endpoints_of(peer.internal_proxy))
            .with("message", "the node cannot open a session with this replica: " + reason));
  }
  if (source_ == peer.link) source_.reset();
  shared_.effects.closed_links.push_back(*std::exchange(peer.link, std::nullopt));
  shared_.tell_agent({session_kind::closed, shared_.effects.closed_links.back()});
  peer.is_open = peer.is_named = peer.is_silent = peer.is_stale = false;
  peer.silent_at = instant_never;
  peer.last_told = {};
  peer.last_unreached = {};
  peer.status = {};
  peer.members.clear();
  peer.deadline = shared_.now + peer.retry_backoff.next(retry_delay_max, shared_.random);
}

void replica_sessions::close_all() {
  for (const auto& [endpoints, peer] : std::exchange(replicas_, {})) {
    if (peer.link) shared_.effects.closed_links.push_back(*peer.link);
  }
}

void replica_sessions::close_links_to(const std::string& name) {
  for (auto& [endpoints, peer] : replicas_) {
    if (!peer.link || (peer.is_open && peer.name != name)) continue;
    peer.is_found |= !peer.is_open;
    close(peer, fmt::format("the certificates of '{}' were revoked", name));
  }
}

void replica_sessions::search_soon() {
  search_backoff_.reset();
  search_at_ = std::min(search_at_, shared_.now + retry_delay_first);
}

instant replica_sessions::search_due() const noexcept {
  const auto owes_answer = [](const auto& entry) {
    return entry.second.is_open && entry.second.awaited_since != instant_never;
  };
  if (std::ranges::none_of(replicas_, owes_answer)) return search_at_;
  return std::min(search_at_, searched_at_ + search_delay_without_answer);
}

void replica_sessions::search_if_due() {
  if (shared_.now < search_due()) return;
  searched_at_ = shared_.now;
  const bool has_master = hears_source() && replica_of(*source_).status.is_master && !was_source_stale_;
  shared_.effects.wants_search = true;
  if (has_master && !replica_of(*source_).members.empty()) shared_.effects.members = grid_.replicas();
  for (auto& [endpoints, peer] : replicas_) {
    if (peer.is_open) shared_.effects.connected_replicas.insert(endpoints);
    peer.awaited_since = std::min(peer.awaited_since, shared_.now);
  }
  const auto is_heard = [](const auto& entry) { return entry.second.is_open && !entry.second.is_silent; };
  const bool hears_all = std::cmp_greater_equal(std::ranges::count_if(replicas_, is_heard), grid_.replica_count());
  const auto delay_with_master = hears_all ? search_delay_with_master : search_delay_with_absentee;
  search_at_ = shared_.now + search_backoff_.next(has_master ? delay_with_master : retry_delay_max, shared_.random);
  if (!warn_at_ || shared_.now < *warn_at_) return;
  warn_at_.reset();
  shared_.effects.events.push_back(
      event{severity::warning, "no_replica"}.with("message",
                                                  "the node has not reached a replica yet, and keeps trying; check "
                                                  "Ice.Default.Locator or --join, and that a replica is running"));
}

void replica_sessions::report_unreached() {
  using protocol::replica_port;
  protocol::unreached_replicas found;
  for (const auto& [endpoints, peer] : replicas_) {
    const auto* listed = peer.awaited_since <= shared_.now - unreached_delay ? find_listed(endpoints) : nullptr;
    if (listed != nullptr) found.ports[listed->name] = peer.is_open ? replica_port::client : replica_port::internal;
  }
  for (auto& [endpoints, peer] : replicas_) {
    if (!peer.is_open || peer.version < protocol::version_with_unreached) continue;
    if (std::exchange(peer.last_unreached, found) != found) shared_.effects.messages.push_back({*peer.link, found});
  }
}

// --- The node's grid, and replicas of other grids ---

bool replica_sessions::is_foreign(const protocol::replica_status& status) const {
  const auto database = grid_.database();
  return database && status.log_position.database != *database;
}

/// The node moves to the new grid only if all its replicas were replaced, as when an operator wipes them to start over.
/// A single wiped replica must not take the node away from the others, even while they are down. The new replica must
/// also come from the node's configured locator, because any grid may answer at other addresses.
bool replica_sessions::follow_foreign_replica(replica& peer, const protocol::welcome& message) {
  const auto& database = message.status.log_position.database;
  grid_.note_foreign_replica(message.status);
  if (peer.is_named) grid_.note_configured_foreign_replica(message.replica, database);
  auto holders = grid_.replicas_not_replaced(database);
  for (const auto& [endpoints, other] : replicas_) {
    if (other.is_open && !is_foreign(other.status) && std::ranges::count(holders, other.name) == 0) {
      holders.push_back(other.name);
    }
  }
  if (peer.is_named && holders.empty()) {
    grid_.join_with_servers(database);
    return true;
  }
  if (peer.is_named) {
    const auto& facts = shared_.settings.facts;
    // Advise the operator to overwrite the empty grid, not the one with data. A grid with serial 1 counts as empty,
    // because that change only created its first token.
    const bool is_own_grid_empty = grid_.history().serial <= 1 && message.status.log_position.serial > 1;
    const auto& emptied = is_own_grid_empty ? holders.front() : message.replica;
    const auto& source = is_own_grid_empty ? message.replica : holders.front();
    const auto text = fmt::format(
        "node '{0}' belongs to the grid of replica '{2}' (database {1}), but its locator also leads to replica '{3}' "
        "of another grid (database {4}); "
        "if '{5}' has lost its data, start it once with --initdb-from-replica {6} and a locator or --join that "
        "names '{6}'; if another grid has taken that address, remove it from the node's locator or --join; to move "
        "the node instead, stop it and run `muster nodes leave {7}` on its machine",
        facts.name, *grid_.database(), fmt::join(holders, "', '"), message.replica, database, emptied, source,
        facts.data_directory);
    report_problem_with(peer, text);
  }
  dismiss(peer, database);
  return false;
}

std::vector<std::string> replica_sessions::replicas_that_may_be_ahead_of(const replica& peer) const {
  auto holders = grid_.replicas_apart_from(peer.name, peer.status);
  // If the list is empty, add the master that the node follows. `peer` may be a restored or cloned copy of that master
  // with the same name, in which case the call above has omitted the master.
  const auto* source = source_ && source_ != peer.link ? find(*source_) : nullptr;
  if (holders.empty() && source != nullptr && source->status.is_master) holders.push_back(source->name);
  return holders;
}

bool replica_sessions::dismiss_if_stale_copy(replica& peer) {
  const auto found = grid_.compare_with(peer.status);
  const bool has_gone_back = found.relation == lineage::relation::behind && peer.status.is_master && !peer.is_open &&
                             found.fork.value() < peer.serial_due;
  if (found.lag_cause != lag_cause::by_copy && !has_gone_back) return false;
  const auto holders = replicas_that_may_be_ahead_of(peer);
  if (holders.empty()) return false;
  report_problem_with(
      peer,
      fmt::format(
          "node '{0}' keeps following replica '{1}' instead of '{2}', because '{2}' runs on a restored or cloned "
          "database that lacks later changes; stop that copy, or restart it with --force to discard those changes",
          shared_.settings.facts.name, fmt::join(holders, "', '"), peer.name));
  close(peer, "the replica runs on a restored or cloned database that lacks later changes");
  peer.deadline = shared_.now + retry_delay_max;
  return true;
}

void replica_sessions::report_problem_with(const replica& peer, const std::string& text) {
  if (!peer.is_open) shared_.effects.messages.push_back({*peer.link, protocol::problem_report{text}});
  report_problem(text);
  if (reported_problems_.size() < replicas_max && reported_problems_.try_emplace(peer.name, text).second) {
    shared_.effects.events.push_back(event{severity::error, "other_grid"}.with("message", text));
  }
}

void replica_sessions::report_problem(const std::string& text) {
  for (const auto link : open_links()) shared_.effects.messages.push_back({link, protocol::problem_report{text}});
}

void replica_sessions::dismiss(replica& peer, const uuid& other_database) {
  shared_.effects.foreign_replicas.insert(endpoints_of(peer.internal_proxy));
  close(peer, fmt::format("the replica belongs to another grid: it has database {}, and this node's grid has {}",
                          other_database, *grid_.database()));
  peer.is_found = peer.is_just_lost = false;
}

void replica_sessions::learn_replicas_from(const replica& peer) {
  if (!grid_.database()) return;
  if (is_foreign(peer.status)) return grid_.note_foreign_replica(peer.status);
  if (!peer.members.empty() && is_believed_master(peer) && may_be_source(peer)) {
    grid_.set_replicas(peer.members, peer.status.log_position.term);
  }
  grid_.add_replicas(peer.status.replicas);
}

bool replica_sessions::is_stale(const replica& peer) const {
  const auto found = grid_.compare_with(peer.status);
  switch (found.lag_cause) {
    case lag_cause::none:
      // A slave of an earlier term is stale if it has changes that the later term has discarded.
      return !peer.status.is_master && found.relation == lineage::relation::predecessor &&
             found.copy == lineage::copy_side::neither && peer.status.log_position.serial > found.fork.value();
    case lag_cause::lag:
      // A deposed master stays stale, even if all replicas follow it again, or if one of its slaves has the same name
      // as the master that replaced it.
      if (found.relation == lineage::relation::predecessor) return true;
      [[fallthrough]];
    case lag_cause::by_copy:
      // A slave that lacks changes is stale. A master that lacks them was restored from a backup, and is stale as long
      // as another replica may still have them.
      return !peer.status.is_master || !replicas_that_may_be_ahead_of(peer).empty();
    case lag_cause::by_promotion:
    case lag_cause::given_up:
      // A master does not count as stale here, because it may have been promoted without knowing the later terms. A
      // slave is stale if it is left over from an old term, or if it knows its master's term but does not have that
      // master's data yet.
      return !peer.status.is_master && (found.relation != lineage::relation::successor ||
                                        peer.status.log_position.serial + 1 < peer.status.terms.back().first_serial);
  }
  return false;
}

void replica_sessions::review(replica& peer) {
  follow_source(peer);
  const auto found = grid_.compare_with(peer.status);
  // A slave gets each change just after its master, so it is stale only if it still lags at its next message.
  const auto due = std::exchange(peer.serial_due, grid_.history().serial);
  const bool is_late = found.fork.value() < due && is_stale(peer);
  if (std::exchange(peer.is_stale, is_late) != is_late) {
    shared_.tell_agent({is_late ? session_kind::stale : session_kind::believed, *peer.link});
  }
  report_master_problem(peer);
  auto missing = grid_.missing_changes(found, peer.is_stale);
  if (missing == peer.last_told) return;
  peer.last_told = missing;
  shared_.effects.messages.push_back({*peer.link, std::move(missing)});
}

// Reports a problem if all connected masters are stale. Otherwise the grid would look healthy while no change reaches
// this node.
void replica_sessions::report_master_problem(const replica& peer) {
  const auto is_current_master = [](const auto& entry) {
    return entry.second.is_open && entry.second.status.is_master && !entry.second.is_stale;
  };
  const auto is_master = [](const auto& entry) { return entry.second.status.is_master; };
  if (std::ranges::any_of(replicas_, is_current_master) || std::ranges::none_of(replicas_, is_master)) {
    if (std::exchange(has_master_problem_, false)) report_problem(/*text=*/{});
  } else if (peer.status.is_master) {
    has_master_problem_ = true;
    const auto holders = replicas_that_may_be_ahead_of(peer);
    const auto holder = holders.empty() ? std::string{"the master that made those changes"}
                                        : fmt::format("replica '{}'", fmt::join(holders, "', '"));
    report_problem_with(
        peer,
        fmt::format(
            "node '{0}' takes no updates from master '{2}', because '{2}' lacks changes that the node has seen; bring "
            "back {1}, or keep '{2}' and restart it with --force, which discards those changes and the programs that "
            "they deployed",
            shared_.settings.facts.name, holder, peer.name));
  }
}

void replica_sessions::follow_source(const replica& peer) {
  if (peer.link != source_ || awaits_complete_assignment_ || !may_be_source(peer)) return;
  const auto found = grid_.compare_with(peer.status);
  awaits_complete_assignment_ = was_source_stale_
                                    ? !is_stale(peer)
                                    : found.lag_cause != lag_cause::none || (found.overrules && grid_.keeps_servers());
  if (awaits_complete_assignment_) {
    shared_.effects.messages.push_back({*source_, protocol::subscription{/*is_wanted=*/true}});
  } else if (!was_source_stale_) {
    grid_.set_history(peer.status, /*concerns_servers=*/false);
  }
}

// --- The source: the replica that tells this node which servers to run ---

bool replica_sessions::may_be_source(const replica& peer) const {
  if (!peer.is_open || is_foreign(peer.status)) return false;
  const auto may_name_grid = [](const auto& entry) { return entry.second.is_named && entry.second.link.has_value(); };
  if (!grid_.database() && !peer.is_named && shared_.now < master_wait_deadline_ &&
      std::ranges::any_of(replicas_, may_name_grid)) {
    return false;
  }
  const auto& position = peer.status.log_position;
  if (is_believed_master(peer)) {
    // If another replica reports a later term of the same database, this master has been deposed.
    return std::ranges::none_of(replicas_, [&](const auto& entry) {
      const auto& other = entry.second.status;
      return other.log_position.database == position.database && chosen_term_of(other) > chosen_term_of(peer.status) &&
             other.log_position.term > position.term;
    });
  }
  // Switch to a stale master only if no replica has assigned servers since this node started, as after a power cut.
  // Stale plans are then better than none, and `keep_newer_servers` prevents a rollback.
  if (peer.status.is_master && applied_position_ && peer.link != source_) return false;
  if (applied_position_ && grid_.compare_with(peer.status).lag_cause == lag_cause::by_copy) return false;
  if (applied_position_ && applied_position_->database == grid_.database()) {
    return std::tie(position.term, position.serial) >= std::tie(applied_position_->term, applied_position_->serial);
  }
  // A starting node waits briefly for links that are still opening, because one may lead to the master.
  const auto is_connecting = [](const auto& entry) { return entry.second.link && !entry.second.is_open; };
  return peer.link == source_ || shared_.now >= master_wait_deadline_ || std::ranges::none_of(replicas_, is_connecting);
}

void replica_sessions::choose_source() {
  const auto rank = [&](const replica& peer) {
    const auto& position = peer.status.log_position;
    const bool is_preferred = grid_.database() || peer.is_named;
    const bool is_source = peer.link == source_;
    const bool is_master = is_believed_master(peer);
    // Two masters with the same `chosen_term_of` are an original and a restored or cloned copy of it. Stay with the
    // master that the node already follows until they have resolved the conflict themselves.
    const bool stays = is_source && is_master;
    return std::tuple{is_master,       is_preferred, chosen_term_of(peer.status), stays, position.term,
                      position.serial, is_source};
  };
  const replica* best = nullptr;
  for (const auto& [endpoints, peer] : replicas_) {
    if (may_be_source(peer) && (best == nullptr || rank(peer) > rank(*best))) best = &peer;
  }
  const auto new_source = best != nullptr ? best->link : std::nullopt;
  if (best != nullptr && !grid_.database()) {
    grid_.join_first(best->name, best->status.log_position.database);
    learn_replicas_from(*best);
  }
  if (new_source == source_) return;
  if (source_) shared_.effects.messages.push_back({*source_, protocol::subscription{/*is_wanted=*/false}});
  if (new_source) shared_.effects.messages.push_back({*new_source, protocol::subscription{/*is_wanted=*/true}});
  source_ = new_source;
  awaits_complete_assignment_ = true;
}

// --- State ---

instant replica_sessions::next_deadline() const noexcept {
  auto next = search_due();
  if (master_wait_deadline_ > shared_.now) next = std::min(next, *master_wait_deadline_);
  for (const auto& [endpoints, peer] : replicas_) next = std::min({next, peer.deadline, peer.silent_at});
  return next;
}

std::vector<replica_contact> replica_sessions::contacts() const {
  std::vector<replica_contact> out;
  for (const auto& [endpoints, peer] : replicas_) {
    if (peer.link && peer.is_open) out.push_back({{peer.name, peer.internal_proxy}, peer.is_silent, peer.is_stale});
  }
  return out;
}

std::vector<std::string> replica_sessions::failures() const {
  std::vector<std::string> out;
  if (std::ranges::any_of(replicas_, [](const auto& entry) { return entry.second.is_open; })) return out;
  for (const auto& [name, text] : reported_problems_) out.push_back(text);
  for (const auto& [endpoints, peer] : replicas_) {
    if (!peer.logged_failure.empty()) out.push_back(peer.logged_failure);
  }
  return out;
}

std::vector<link_id> replica_sessions::open_links(std::uint32_t version_min) const {
  std::vector<link_id> links;
  for (const auto& [endpoints, peer] : replicas_) {
    if (peer.is_open && peer.version >= version_min) links.push_back(*peer.link);
  }
  return links;
}

const replica_sessions::replica* replica_sessions::find(link_id link) const {
  const auto found = std::ranges::find_if(replicas_, [&](const auto& entry) { return entry.second.link == link; });
  return found == replicas_.end() ? nullptr : &found->second;
}

replica_sessions::replica& replica_sessions::replica_of(link_id link) { return *const_cast<replica*>(find(link)); }

replica_sessions::replica* replica_sessions::find_or_add(const catalog::encoded_proxy& internal_proxy) {
  const auto endpoints = endpoints_of(internal_proxy);
  if (const auto found = replicas_.find(endpoints); found != replicas_.end()) return &found->second;
  if (!internal_proxy.has_endpoints() || replicas_.size() >= replicas_max) return nullptr;
  return &replicas_.emplace(endpoints, replica{internal_proxy, backoff{retry_delay_first}}).first->second;
}

bool replica_sessions::is_worth_trying(const std::string& endpoints, const replica& peer) const {
  // Reconnect after a lost session, because the replica may still be running. The exception is a replica that the node
  // already reaches at other endpoints. A replica keeps only one link per node, so two links to it would evict each
  // other forever.
  const auto has_same_name = [&](const auto& entry) { return entry.second.is_open && entry.second.name == peer.name; };
  return peer.is_found || find_listed(endpoints) != nullptr ||
         (peer.is_just_lost && std::ranges::none_of(replicas_, has_same_name));
}

const protocol::replica_address* replica_sessions::find_listed(const std::string& endpoints) const {
  for (const auto& [unused, peer] : replicas_) {
    for (const auto& address : peer.status.replicas) {
      if (endpoints_of(address.internal) == endpoints) return &address;
    }
  }
  return nullptr;
}

}  // namespace muster::grid::node
