#pragma once

#include <algorithm>
#include <atomic>
#include <concepts>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/gossip/stable_hash.hpp"
#include "muster/receptionist/early_messages.hpp"
#include "muster/receptionist/listing.hpp"
#include "muster/receptionist/listing_sender.hpp"
#include "muster/receptionist/routed_ask.hpp"
#include "muster/receptionist/routing.hpp"
#include "muster/receptionist/strategy.hpp"

namespace muster {

/// A token from `router::pick_least_in_flight`. One message to the chosen actor counts as in flight until the last copy
/// of the token is destroyed. Keep the token until the answer arrives, for example in the callback of an `ask`.
using in_flight = std::shared_ptr<const void>;

/// The base of `group_router` and `path_router`. It chooses among the routees (the possible recipients) and sends to
/// them. A router is not an actor: any thread may use it, and it never blocks. It passes over the actors that wait for
/// their restart, unless all do. Only `broadcast` sends to them anyway.
///
/// `Derived` supplies `routees()`, `kernel()`, `publish_unrouted()` and `no_actor_error()`. `publish_unrouted()`
/// records a dead letter for a message that found no routee.
template <typename T, typename Derived>
class router {
 public:
  using message_type = T;
  using routee_type = actor_ref<T>;
  /// A routing strategy: returns an index into `refs`, which is never empty. For any other index the router throws
  /// `refused`.
  using choice = std::function<std::size_t(std::span<const actor_ref<T>> refs, const T& message)>;

  /// Chooses each actor in turn. Each new router starts one actor further than the previous one for the same target.
  [[nodiscard]] static choice round_robin() { return in_turn(std::make_shared<std::atomic<std::size_t>>(0)); }
  /// Internal: like `round_robin`, with a counter that several routers share.
  [[nodiscard]] static choice in_turn(const receptionist::turn_counter& next) { return built_in{.counter = next}; }
  /// Chooses uniformly at random. The same seed gives the same sequence.
  [[nodiscard]] static choice random(std::uint64_t seed) {
    return built_in{.counter = std::make_shared<std::atomic<std::size_t>>(seed), .is_random = true};
  }
  /// Chooses by the string `key_of(message)`, for example a customer id. For equal strings, every node chooses the same
  /// actor. When an actor is added or removed, strings move only to or from that actor (rendezvous hashing: Thaler and
  /// Ravishankar, 1998).
  template <std::invocable<const T&> KeyOf>
  [[nodiscard]] static choice by_hash(KeyOf key_of) {
    return built_in{.hash_of = [key_of = std::move(key_of)](const T& message) {
      return gossip::hash_text(std::string_view{key_of(message)});
    }};
  }

  /// Applies the strategy `among` to this node's actors, or to the remote actors if there is no local one.
  [[nodiscard]] static choice prefer_local(choice among = round_robin()) {
    if (auto* const known = among.template target<built_in>()) {
      known->prefers_local = true;
      return among;
    }
    return [among = std::move(among)](std::span<const actor_ref<T>> refs, const T& message) {
      return receptionist::choose_local(among, refs, message);
    };
  }

  /// Sends to one actor. If there is none, the message becomes a dead letter. While the node is still in its initial
  /// sync, the message is first buffered for up to 5 s; see also `service_host::service`.
  void tell(T message) const {
    const auto to = pick(message);
    if (!to) return derived().handle_unrouted(std::move(message));
    derived().before_sending();
    to.tell(std::move(message));
  }

  /// Sends to one actor, and returns an error in the same cases as `actor_ref::try_tell`. Also fails with `unavailable`
  /// if the router has no actor.
  [[nodiscard]] result<void> try_tell(T message) const {
    const auto to = pick(message);
    if (!to) return fail(with_delivery_status(missing_routee(), actor_kernel::delivery_status::not_delivered));
    derived().before_sending();
    return to.try_tell(std::move(message));
  }
  /// Asks one actor. Use it outside actors; an actor calls `self.ask(router, request)` instead. If there is no routee
  /// yet, the ask waits for one until its timeout, and then fails with `unavailable`.
  ///
  /// The ask is retried with another actor only if the request is known not to have been delivered, so a request is
  /// handled at most once. A retry skips the actors that are gone. With `round_robin` or `random`, it also skips the
  /// busy ones. With `by_hash`, a request never moves to another actor just because the chosen actor is busy.
  template <actor_kernel::askable Request>
  [[nodiscard]] auto ask(Request request, any_duration timeout = default_ask_timeout) const {
    actor_kernel::future_answer<actor_kernel::answer_type<Request>> answer;
    auto future = answer.promise.get_future();
    start_ask(std::move(request), timeout, std::move(answer), /*asker=*/nullptr);
    return future;
  }
  /// Like the `ask` above, but passes the result to a callback; see `actor_system::ask`.
  template <actor_kernel::askable Request, typename OnReply>
  void ask(Request request, any_duration timeout, OnReply on_reply) const {
    start_ask(std::move(request), timeout,
              actor_kernel::callback_answer<OnReply>{derived().kernel(), std::move(on_reply)}, /*asker=*/nullptr);
  }
  template <actor_kernel::one_way_message<T> Message, typename... Rest, deletion_reason Why = actor_kernel::no_reply>
  void ask(const Message&, const Rest&...) const = delete;  // the message has no `reply` type

  /// These overloads send the message with the given trace instead of `current_trace()`.
  void tell(const std::optional<trace_context>& trace, T message) const {
    const trace_scope traced{trace};
    tell(std::move(message));
  }
  template <actor_kernel::askable Request, typename... Rest>
  auto ask(const std::optional<trace_context>& trace, Request request, Rest&&... rest) const {
    const trace_scope traced{trace};
    return ask(std::move(request), std::forward<Rest>(rest)...);
  }

  /// Internal: starts an ask through this router, and calls `complete` with the result; see
  /// `actor_kernel::ask_request`.
  template <typename Request, typename Complete>
  void start_ask(Request request, duration timeout, Complete complete, actor_kernel::cell* asker) const {
    using typed_ask = receptionist::typed_routed_ask<Derived, Request, Complete>;
    const std::shared_ptr<receptionist::routed_ask> started{actor_kernel::make_as<receptionist::routed_ask, typed_ask>(
        derived(), std::move(request), timeout, std::move(complete), asker)};
    started->attempt();
  }
  /// Sends a copy to every reachable actor, and returns the number of copies. If the node is still in its initial
  /// sync, the actors that it discovers later also get a copy, but are not counted.
  std::size_t broadcast(const T& message) const
    requires std::copy_constructible<T>
  {
    if constexpr (Derived::keeps_early_messages) {
      if (derived().is_syncing()) return broadcast_early(message);
    }
    const auto refs = derived().routees();
    const auto routees = refs.view();
    if (!routees.empty()) derived().before_sending();
    for (const auto& routee : routees) routee.tell(message);
    if (routees.empty()) derived().publish_unrouted();
    return routees.size();
  }
  /// Chooses an actor without sending, for an `ask` or a `watch`. Returns a null ref if there is none.
  [[nodiscard]] actor_ref<T> pick(const T& message) const { return pick_except(message, {}); }

  /// Ignores the strategy and chooses the actor with the fewest messages in flight. Each call counts as one message in
  /// flight until the returned token is destroyed. Copies of a router share these counts. Returns a null ref if there
  /// is no actor.
  [[nodiscard]] std::pair<actor_ref<T>, in_flight> pick_least_in_flight() const {
    const auto refs = derived().routees();
    const auto& index = refs.index();
    const auto routees = index.all();
    if (routees.size() == 0) return {};
    const auto at = [&](std::size_t position) -> const any_ref& { return routees[position]; };
    const actor_ref<T>& chosen = routees[loads_.acquire_least_loaded({routees.size(), index.number, at}, backoffs())];
    // The token is a null pointer; only its deleter matters.
    return {chosen, in_flight{static_cast<const void*>(nullptr),
                              [loads = loads_, chosen](const void*) { loads.release(chosen); }}};
  }
  [[nodiscard]] std::size_t in_flight_to(const any_ref& ref) const { return loads_.in_flight(ref); }

 protected:
  /// `shared_turn` is the counter of all routers with the same target, or null. A round robin that has not been used
  /// yet starts at its value, so that short-lived routers do not all choose the same actor.
  explicit router(choice strategy, const receptionist::turn_counter& shared_turn = nullptr)
      : strategy_{std::move(strategy)}, loads_{shared_turn} {
    const built_in* const known = strategy_.template target<built_in>();
    const auto own_turn = known != nullptr && !known->is_random ? known->counter : nullptr;
    if (shared_turn && own_turn && own_turn != shared_turn && *own_turn == 0) *own_turn = (*shared_turn)++;
  }

  /// Whether the router buffers messages until this node knows the routees. If `Derived` redefines this constant as
  /// true, it must also supply `early()`, `early_key()`, `is_syncing()` and `awaits_first_routee()`.
  static constexpr bool keeps_early_messages = false;

  // Buffers a message that found no routee if the router is still in its initial sync, awaits its first one, or has
  // just found one. Otherwise records a dead letter. `Derived` may redefine this function and `before_sending`.
  void handle_unrouted(T&& message) const {
    if constexpr (Derived::keeps_early_messages) {
      const bool waits = derived().awaits_first_routee();
      if (waits || derived().is_syncing() || has_routee()) {
        return keep(std::move(message), waits ? if_none::waits : if_none::gives_up);
      }
    }
    derived().publish_unrouted();
  }
  void before_sending() const {
    if constexpr (Derived::keeps_early_messages) {
      derived().early().handle_receiver(derived().early_key(), actor_kernel::type_of<T>);
    }
  }

 private:
  template <typename, typename, typename>
  friend class receptionist::typed_routed_ask;

  using built_in = receptionist::built_in_strategy<T>;
  using if_none = receptionist::early_messages::if_none;

  class early_target final : public receptionist::early_messages::target {
   public:
    explicit early_target(const Derived& source)
        : target{source.early_key(), actor_kernel::type_of<T>}, router_{source} {}

    [[nodiscard]] bool is_syncing() const override { return router_.is_syncing(); }
    [[nodiscard]] std::vector<any_ref> receivers() const override {
      const auto refs = router_.routees();
      return {refs.view().begin(), refs.view().end()};
    }
    void publish_unrouted() const override { router_.publish_unrouted(); }

   private:
    const Derived router_;
  };

  void keep(T&& message, if_none rule) const {
    auto send = [copy = derived(), kept = std::move(message)]() mutable {
      const auto to = copy.pick(kept);
      to ? to.tell(std::move(kept)) : copy.publish_unrouted();
    };
    derived().early().keep_for_one(std::make_unique<early_target>(derived()), std::move(send), rule);
  }
  [[nodiscard]] std::size_t broadcast_early(const T& message) const
    requires std::copy_constructible<T>
  {
    const auto send = [message](const any_ref& to) {
      receptionist::ref_for<T>(to).tell(message);
      return true;
    };
    return derived().early().send_to_all(std::make_unique<early_target>(derived()), send);
  }

  /// Chooses an actor that has not refused the message in an earlier attempt. Returns a null ref if there is none.
  [[nodiscard]] actor_ref<T> pick_except(const T& message, const receptionist::refuser_set& refusers) const {
    const auto routees = derived().routees();
    const actor_kernel::backoff_table& waiting = backoffs();
    const built_in* const known = strategy_.template target<built_in>();
    // Leave out the actors that are gone. Leave out the busy ones too, but only if the strategy treats all actors as
    // interchangeable. A strategy such as `by_hash` must keep choosing a busy actor, because that actor may hold the
    // state for the message's key.
    const bool skips_busy = known != nullptr && !known->hash_of;
    const auto choose = [&](bool skips_waiting) {
      const auto skips = [&](const any_ref& routee) {
        return refusers.excludes(routee, skips_busy) || (skips_waiting && waiting.contains(routee));
      };
      if (known != nullptr) {
        const actor_ref<T>* const chosen = known->choose(routees.index(), message, skips);
        return chosen != nullptr && !refusers.contains(*chosen) ? *chosen : actor_ref<T>{};
      }
      if (!refusers.has_gone() && waiting.size() == 0) return choose_custom(routees.view(), message, refusers);
      std::vector<actor_ref<T>> offered;
      std::ranges::remove_copy_if(routees.view(), std::back_inserter(offered), skips);
      return choose_custom(offered, message, refusers);
    };
    if (auto chosen = choose(/*skips_waiting=*/true)) return chosen;
    // If all actors wait for their restart, let the message wait in the mailbox of one of them.
    const auto runs = [&](const any_ref& routee) {
      return !refusers.excludes(routee, /*if_busy=*/false) && !waiting.contains(routee);
    };
    const bool has_running = std::ranges::any_of(routees.view(), runs);
    // Without refusers, a running actor here means that it has restarted since the first choice.
    return has_running && !refusers.empty() ? actor_ref<T>{} : choose(/*skips_waiting=*/false);
  }
  [[nodiscard]] actor_ref<T> choose_custom(std::span<const actor_ref<T>> offered, const T& message,
                                           const receptionist::refuser_set& refusers) const {
    constexpr int choices_max = 8;
    for (int i = 0; i < choices_max && !offered.empty(); ++i) {
      const actor_ref<T>& chosen = receptionist::ref_at(offered, strategy_(offered, message));
      if (!refusers.contains(chosen)) return chosen;
    }
    return {};
  }
  [[nodiscard]] bool has_routee() const { return derived().routees().index().all().size() != 0; }
  /// Says what an ask must wait for if all routees are known to have stopped, or there is none.
  [[nodiscard]] std::optional<actor_kernel::wait_key> wait_for_routee() const {
    const auto routees = derived().routees();
    for (const auto& run : routees.index().all().runs) {
      if (!std::ranges::all_of(run.refs, &any_ref::is_stopped)) return std::nullopt;
    }
    if constexpr (Derived::keeps_early_messages) {
      return derived().early().listing_wait_key(derived().early_key(), actor_kernel::type_of<T>,
                                                receptionist::early_messages::awaited::routee);
    }
    return actor_kernel::wait_key{};
  }
  [[nodiscard]] const actor_kernel::backoff_table& backoffs() const {
    return receptionist::backoffs_of(*derived().kernel());
  }
  [[nodiscard]] std::string_view name_in_metrics() const {
    if constexpr (Derived::keeps_early_messages) return derived().early_key().id();
    return {};
  }
  void prepare_to_send() const { derived().before_sending(); }
  [[nodiscard]] error missing_routee() const { return derived().no_actor_error().error(); }
  [[nodiscard]] const Derived& derived() const noexcept { return static_cast<const Derived&>(*this); }

  choice strategy_;
  receptionist::load_table loads_;
};

}  // namespace muster
