#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <variant>
#include <vector>

#include "muster/actor/actor.hpp"
#include "muster/receptionist/listing_table.hpp"
#include "muster/receptionist/messages.hpp"
#include "muster/receptionist/registration_store.hpp"
#include "muster/receptionist/shared_state.hpp"

namespace muster::receptionist {

/// The receptionist sends this to itself when it has work left over. It continues that work after the queued messages.
struct continue_job {
  static constexpr bool skips_dead_letter = true;
  static constexpr bool may_run_inline = true;
};

using message = std::variant<register_, deregister, find, subscribe, unsubscribe, store_update, continue_job>;

/// The actor at /system/cluster/receptionist. It keeps registrations and subscriptions in a `listing_table`. It sends
/// local registrations to other nodes through a `registration_store`, which reports remote ones in `store_update`
/// messages.
///
/// The receptionist handles several messages in one *turn*. At the end of a turn it commits local changes to the
/// store, makes the changes visible to `lookup`, acknowledges requests and notifies subscribers, in that order. So
/// once a caller has received `registered`, every local query finds the registered actor.
///
/// Two jobs can be too large for one turn: applying a `store_update`, and removing the registrations of a stopped
/// actor. These jobs wait in a *backlog*, which the receptionist processes in pieces between other messages.
///
/// An exception while handling a message is logged and counted, and the actor continues.
class receptionist_actor final : public actor<message> {
 public:
  explicit receptionist_actor(std::shared_ptr<shared_state> state);

  void on_start(context& self) override;
  void receive(context& self, message incoming) override;
  void on_drained(context& self) override;
  void on_terminated(context& self, const terminated& notice) override;
  void on_stop(context& self) override;

 private:
  /// An actor that has subscriptions, or registrations that end when it stops (`register_::while_alive`), or both.
  struct watched_actor {
    struct subscription {
      const listing_sender* sender;              ///< creates `channel`, and recreates it when needed
      std::unique_ptr<listing_channel> channel;  ///< sends the key's listings to this actor
      bool is_complete{false};                   ///< whether the last listing sent was complete
    };
    subscriber_id id;
    std::map<any_key, subscription> subscriptions;
    std::set<any_key> while_alive_keys;
  };
  using answer =
      std::variant<std::pair<actor_ref<registered>, registered>, std::pair<actor_ref<deregistered>, deregistered>>;

  void handle(context& self, register_& command);
  void handle(context& self, deregister& command);
  void handle(context& self, find& command);
  void handle(context& self, subscribe& command);
  void handle(context& self, unsubscribe& command);
  void handle(context& self, store_update& update);
  void handle(context& self, continue_job& signal);

  void refuse(context& self, const register_& command, refusal reason, std::string explanation);
  void reject(context& self, const subscribe& command, listing_table::outcome outcome);
  /// Removes all registrations of one actor under a key.
  void withdraw(const any_key& key, const any_ref& ref);
  /// Passes local changes to the store, makes all changes visible to `lookup`, and then sends acknowledgements and
  /// listings. If `cluster_update` is not null, it says which listings are now complete, and its changes must already
  /// be applied.
  void end_turn(context& self, const cluster::registration_update* cluster_update = nullptr);
  /// Notifies the subscribers whose listings have become complete, and answers the `find::when_complete` requests that
  /// no longer need to wait.
  void report_views(context& self);
  /// Calls `end_turn`, then processes the next part of the queued work (store updates, and deregistrations of
  /// stopped actors). Schedules another turn if work remains.
  void take_next_turn(context& self);
  /// Applies up to `changes_max` changes of the queued work: store updates, and deregistrations of stopped actors.
  void process_backlog(context& self, std::size_t changes_max);
  void finish_update(context& self, const store_update& update);
  /// Starts rejecting new registrations. Called when the node has left its cluster or was removed.
  void close(const cluster::registration_update::closing& closing);
  /// Called when the node has rejoined. Adds the local registrations to the store again.
  void reopen(context& self);
  /// Ends the turn now if many changes have accumulated. Otherwise the turn ends when the mailbox is empty.
  void schedule_turn_end(context& self);

  watched_actor& watch(context& self, const any_ref& ref);
  /// Stops watching the actor if it has no subscription and no `while_alive` registration.
  void unwatch_if_unused(context& self, const any_ref& ref);

  /// Returns the actor's path. Recent paths are cached, so that the registrations of one actor share a string.
  [[nodiscard]] const gossip::shared_text& path_of(const any_ref& ref);
  [[nodiscard]] gossip::entry entry_of(const any_ref& ref, std::string_view type);
  /// Warns, once per key, that other nodes cannot use the actor because its message type has no name (see
  /// message_name.hpp).
  void warn_of_unnamed_type(context& self, const register_& command);

  /// Calls `function`; an exception is logged and counted.
  template <typename Function>
  void catch_and_log(context& self, std::string_view activity, Function&& function) noexcept;

  const std::shared_ptr<shared_state> shared_;
  listing_table table_;
  std::unordered_map<any_ref, watched_actor> watched_;
  std::unordered_map<subscriber_id, watched_actor*> watched_by_id_;
  std::uint64_t last_id_{0};
  std::vector<answer> answers_;
  std::vector<find> waiting_finds_;
  /// The backlog of work, oldest first: store updates to apply, and stopped actors to deregister from their keys.
  std::deque<listing_table::pending_update> pending_updates_;
  std::deque<std::pair<any_ref, std::set<any_key>>> to_withdraw_;
  bool is_continue_queued_{false};
  std::map<std::string_view, gossip::shared_text> type_names_;  // a cache; each `string_view` points to a static string
  std::array<gossip::shared_text, 16> recent_paths_;
  std::set<any_key> warned_keys_;  ///< the keys that `warn_of_unnamed_type` has logged
  std::string closed_reason_;      ///< the error text for refusing registrations; empty if they are accepted
  /// The local registrations that were removed when the node was forced out of its cluster. `reopen` restores them
  /// after a rejoin.
  std::vector<gossip::registration> withheld_;
};

}  // namespace muster::receptionist
