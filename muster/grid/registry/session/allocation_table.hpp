#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/grid/registry/session/offer.hpp"
#include "muster/grid/registry/session/session_table.hpp"

namespace muster::grid::registry::session {

/// A request asks for one object by identity, or for any object of a type.
using allocation_target = std::variant<Ice::Identity, std::string>;

/// Identifies a request. A later request has a greater ticket.
using allocation_ticket = strong<struct allocation_ticket_tag, std::uint64_t>;

struct allocation_limits {
  std::size_t waiting_max{100'000};
  std::size_t waiting_per_session_max{10'000};
};

/// The output of the `allocation_table`. The caller performs the effects in the order of this struct's members. So a
/// session becomes a server's owner before the session gets its answer.
struct allocation_effects {
  struct owner_change {
    std::string server;
    std::optional<session_id> owner;
  };
  struct answer {
    allocation_ticket ticket;
    session_id requester;
    /// The granted object. The error is `not_found` if the object does not exist, and `timed_out` if the deadline has
    /// passed. Callers need not tell other error codes apart.
    result<Ice::Identity> outcome;
  };

  std::vector<owner_change> owner_changes;
  std::set<session_id> changed_sessions;  ///< the sessions whose objects or servers may have changed
  std::vector<answer> answers;
};

/// Tracks which session holds which object, and which requests wait. Does no I/O, and is not thread-safe.
///
/// These rules hold after each call:
/// - An object has at most one holder. The object stays held until the holder releases it, the session ends, or the
///   object is removed.
/// - A request waits only if it cannot be granted. If several requests could get an object, by identity or by type, the
///   oldest one gets it.
/// - Only one session at a time, the *owner*, may hold objects of an *exclusive* server. A new offer may make a server
///   exclusive while several sessions hold its objects. Those sessions keep their objects, but the server's free
///   objects are not granted until at most one holder is left. A new offer that makes a server non-exclusive takes
///   effect only when the server has no owner.
///
/// Each request gets exactly one answer. A call costs O(log waiting requests) for each answer. It also passes over the
/// free objects that a request cannot get because another session owns their server.
class allocation_table {
 public:
  explicit allocation_table(std::uint64_t seed, allocation_limits limits = {}) : limits_{limits}, random_{seed} {}
  allocation_table(const allocation_table&) = delete;
  allocation_table& operator=(const allocation_table&) = delete;

  /// Replaces the `offer`, the list of servers and objects that sessions can allocate. A waiting request fails if its
  /// object or type is not in the new offer. All other requests keep their places in the queues.
  void handle_offer(offer new_offer);
  /// Adds an allocation request, and returns its ticket. If the request is not granted, it fails in the first
  /// `poll_effects` at or after `deadline`.
  [[nodiscard]] allocation_ticket handle_request(session_id requester, const allocation_target& target,
                                                 instant deadline);
  /// Fails with `not_found` for an unknown object, and with `conflict` if `holder` does not hold the object.
  [[nodiscard]] result<void> handle_release(session_id holder, const Ice::Identity& id);
  void handle_ended(session_id session);
  void fail_all_requests(const error& cause);

  [[nodiscard]] allocation_effects poll_effects(instant now);
  [[nodiscard]] instant next_deadline() const noexcept;

  [[nodiscard]] const std::set<Ice::Identity>& objects_of(session_id holder) const;
  /// Returns the id of the object's server. The object must be in the current offer.
  [[nodiscard]] const std::string& server_of(const Ice::Identity& id) const {
    return objects_.at(id).server->offered->id;
  }
  [[nodiscard]] std::optional<session_id> owner_of(const std::string& server) const;
  [[nodiscard]] std::size_t held_count() const noexcept { return held_count_; }
  [[nodiscard]] std::size_t waiting_count() const noexcept { return waiters_.size(); }
  /// How often the table has examined an object for a request.
  [[nodiscard]] std::uint64_t examined_count() const noexcept { return examined_count_; }

 private:
  struct queue;
  struct server_state {
    const offered_server* offered{nullptr};
    /// True if only one session at a time may hold this server's objects. If a new offer lifts that restriction, it
    /// stays true while the server has an owner.
    bool is_exclusive{false};
    std::map<session_id, std::size_t> holders{};  ///< the number of objects that each session holds
  };
  struct object_state {
    const offered_object* offered{nullptr};
    server_state* server{nullptr};
    bool is_held{false};
    std::vector<queue*> dropped_by{};  ///< the queues to whose `candidates` the object returns when it is released
  };
  /// The waiting requests for one object or type, and the objects that can satisfy them.
  struct queue {
    /// In no particular order. A search drops each held object that it meets, so no later search meets it again.
    std::vector<object_state*> candidates;
    /// Used only if the target is a type. False if all servers that have an object of this type are disabled.
    bool is_enabled{false};
    std::set<allocation_ticket> tickets;
    std::set<std::pair<session_id, allocation_ticket>> by_session;

    [[nodiscard]] std::optional<allocation_ticket> first_ticket_of(session_id requester) const;
  };
  struct waiter {
    session_id requester;
    allocation_target target;
    instant deadline;
  };
  struct session_state {
    std::set<Ice::Identity> objects;
    std::set<allocation_ticket> tickets;
  };
  struct match {
    allocation_ticket ticket;
    object_state* object;
  };
  /// The queues that `serve` has yet to check. The key is the ticket of the queue's next request to check.
  using pending_queues = std::map<allocation_ticket, queue*>;

  // Rebuilds `servers_`, `objects_` and `queues_` from `offer_`. Defined in allocation_offer.cpp.
  void index_offer();
  void restore_holders();

  [[nodiscard]] result<void> check(session_id requester, const allocation_target& target) const;
  [[nodiscard]] static error unknown_target_error(const allocation_target& target);
  void enqueue(allocation_ticket ticket, const waiter& request);
  void finish(allocation_ticket ticket, result<Ice::Identity> outcome);
  static void add_pending(queue& target_queue, pending_queues& pending);
  void serve(pending_queues pending);
  [[nodiscard]] std::optional<match> oldest_grantable(queue& target_queue);
  void grant(const match& next_match);
  void hold(session_id holder, object_state& object);
  void release(session_id holder, object_state& object, pending_queues& pending);
  void update_owner(const std::string& server);

  const allocation_limits limits_;
  prng random_;

  // `servers_`, `objects_` and `queues_` point into `offer_` and into each other. Each new offer rebuilds them.
  offer offer_;
  std::map<std::string, server_state> servers_;
  std::map<Ice::Identity, object_state> objects_;
  std::map<allocation_target, queue> queues_;

  std::map<session_id, session_state> sessions_;
  std::map<std::string, session_id> owners_;
  std::map<allocation_ticket, waiter> waiters_;
  std::set<std::pair<instant, allocation_ticket>> deadlines_;
  std::size_t held_count_{0};
  std::uint64_t examined_count_{0};
  std::uint64_t last_ticket_{0};
  allocation_effects effects_;
};

}  // namespace muster::grid::registry::session
