#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/actor/actor_ref.hpp"
#include "muster/base/deletion_reason.hpp"
#include "muster/receptionist/any_listing.hpp"
#include "muster/receptionist/listing.hpp"
#include "muster/receptionist/listing_sender.hpp"
#include "muster/receptionist/service_key.hpp"

/// The receptionist's requests and answers. An actor that wants several kinds of answer takes a `std::variant` of them.
namespace muster::receptionist {

// --- answers ---

/// The answer to `register_`. From now on, the actor can be found under this key.
struct registered {
  any_key key;
  any_ref ref;
};

/// The answer to `deregister`. This node now has no registration of the actor under this key. The answer is the same if
/// there never was one.
struct deregistered {
  any_key key;
  any_ref ref;
};

enum class refusal : std::uint8_t {
  null_ref,
  stopped,      ///< the actor has stopped
  remote,       ///< the actor belongs to another node or actor system; register it there
  invalid_key,  ///< the key's `id()` is empty
  over_bound,   ///< a limit was reached; `register_refused::sentence` names it
  closed,       ///< this node is a guest, is leaving or has left; `register_refused::sentence` says why
};
[[nodiscard]] std::string_view to_string(refusal reason) noexcept;
std::ostream& operator<<(std::ostream& out, printing::streamed<refusal> reason);
std::ostream& operator<<(std::ostream& out, printing::streamed<rejection> reason);

/// The registration failed. The request's `reply_to` gets this answer if its actor or `ask` accepts it, for example as
/// `std::variant<registered, register_refused>`. An `ask<registered>` fails with an error instead. For an actor that
/// does not accept this type, the answer becomes a dead letter and an error is logged.
struct register_refused {
  any_key key;
  any_ref ref;
  refusal reason{};
  std::string sentence;  ///< the error text
};

/// The answer to a `subscribe` that exceeds a limit on subscribers. No listing will follow. If the subscriber does not
/// accept this type, this answer becomes a dead letter and an error is logged.
template <typename T>
struct subscribe_rejected {
  service_key<T> key;
  rejection reason{};
  std::size_t limit{0};
};

/// The answer to a subscription to `any_listing` that exceeds a limit on subscribers. See also `subscribe_rejected`.
struct any_subscribe_rejected {
  any_key key;
  rejection reason{};
  std::size_t limit{0};
};

/// The object through which the receptionist, which does not know T, sends `listing<T>` and `subscribe_rejected<T>`.
template <typename T>
inline constexpr typed_sender<listing<T>, subscribe_rejected<T>> sender_of{};
[[nodiscard]] const listing_sender& any_listing_sender() noexcept;

/// True if an actor with message type M accepts neither `listing<T>` nor `any_listing`.
template <typename M, typename T>
concept refuses_listings_of =
    !actor_kernel::accepts_message<M, listing<T>> && !actor_kernel::accepts_message<M, any_listing>;
inline constexpr deletion_reason wrong_listener{
    "the actor must accept muster::listing<T>, where T is the message type of the key"};

// --- requests ---

/// Registers a local actor under a key, so that all nodes can find it. The answer is `registered`, also for a repeated
/// registration. A key may have many actors, and an actor many keys.
///
///     receptionist.tell(register_{api_key, api}.while_alive());
///
/// With `while_alive()` the registration ends when the actor stops. Without it, even a stopped actor stays listed
/// until `deregister`, and messages to that actor become dead letters.
class register_ {  // NOLINT(readability-identifier-naming): `register` is a keyword
 public:
  /// The receptionist may handle this request on the sender's thread, inside `tell`.
  static constexpr bool may_run_inline = true;
  static constexpr bool teller_may_handle = may_run_inline;  ///< another name for `may_run_inline`

  template <typename T>
  register_(const service_key<T>& requested_key, std::type_identity_t<actor_ref<T>> service,
            actor_ref<registered> answer_to = {})
      : key{requested_key}, ref{std::move(service)}, type{&actor_kernel::type_of<T>}, reply_to{std::move(answer_to)} {}

  [[nodiscard]] register_ while_alive(this register_ request) {
    request.ends_with_actor = true;
    return request;
  }

  any_key key;
  any_ref ref;
  const actor_kernel::message_type* type;
  actor_ref<registered> reply_to;
  bool ends_with_actor{false};
};

/// Removes a registration; the actor keeps running. The answer is `deregistered`, even if the actor was not registered.
class deregister {
 public:
  static constexpr bool may_run_inline = true;
  static constexpr bool teller_may_handle = may_run_inline;  ///< another name for `may_run_inline`

  deregister(const any_key& requested_key, any_ref service, actor_ref<deregistered> answer_to = {})
      : key{requested_key}, ref{std::move(service)}, reply_to{std::move(answer_to)} {}

  any_key key;
  any_ref ref;
  actor_ref<deregistered> reply_to;
};

/// Requests one `listing<T>` with this node's current view; other nodes are not asked. With an `any_key`, the answer is
/// an `any_listing`, which lists the key's actors of every message type.
class find {
 public:
  static constexpr bool may_run_inline = true;
  static constexpr bool teller_may_handle = may_run_inline;  ///< another name for `may_run_inline`

  template <typename T>
  find(const service_key<T>& requested_key, std::type_identity_t<actor_ref<listing<T>>> answer_to)
      : key{requested_key}, reply_to{std::move(answer_to)}, kind{&sender_of<T>} {}
  find(const any_key& requested_key, actor_ref<any_listing> answer_to)
      : key{requested_key}, reply_to{std::move(answer_to)}, kind{&any_listing_sender()} {}
  template <typename T, refuses_listings_of<T> M, deletion_reason Why = wrong_listener>
  find(const service_key<T>&, const actor_ref<M>&) = delete;  // the actor must accept muster::listing<T>

  /// Returns a request that is answered only once the listing `is_complete`, so give the ask a timeout. The answer is
  /// an incomplete listing if the node has left or lacks a majority, or if 10,000 such requests are already waiting.
  [[nodiscard]] find when_complete() const {
    find waiting = *this;
    waiting.awaits_complete = true;
    return waiting;
  }

  any_key key;
  any_ref reply_to;
  const listing_sender* kind;  ///< builds and sends the requested kind of listing: `listing<T>` or `any_listing`
  bool awaits_complete{false};
};

/// Requests a `listing<T>` now and after each change. If a subscriber limit is reached, the only answer is
/// `subscribe_rejected<T>`. Subscribing again resends the current listing and does not count towards the limits again.
/// A subscriber that stops is unsubscribed.
///
/// With an `any_key`, the subscriber gets an `any_listing`, which lists the key's actors of every message type. The
/// same rules and limits apply. An actor has at most one subscription to a key; its latest request decides which kind
/// of listing it gets.
class subscribe {
 public:
  static constexpr bool may_run_inline = true;
  static constexpr bool teller_may_handle = may_run_inline;  ///< another name for `may_run_inline`

  template <typename T>
  subscribe(const service_key<T>& requested_key, std::type_identity_t<actor_ref<listing<T>>> listener)
      : key{requested_key}, subscriber{std::move(listener)}, kind{&sender_of<T>} {}
  subscribe(const any_key& requested_key, actor_ref<any_listing> listener)
      : key{requested_key}, subscriber{std::move(listener)}, kind{&any_listing_sender()} {}
  template <typename T, refuses_listings_of<T> M, deletion_reason Why = wrong_listener>
  subscribe(const service_key<T>&, const actor_ref<M>&) = delete;  // the actor must accept muster::listing<T>

  any_key key;
  any_ref subscriber;
  const listing_sender* kind;  ///< builds and sends the requested kind of listing: `listing<T>` or `any_listing`
};

/// Ends a subscription. A listing that was already sent may still arrive.
class unsubscribe {
 public:
  static constexpr bool may_run_inline = true;
  static constexpr bool teller_may_handle = may_run_inline;  ///< another name for `may_run_inline`

  unsubscribe(const any_key& requested_key, any_ref listener) : key{requested_key}, subscriber{std::move(listener)} {}

  any_key key;
  any_ref subscriber;
};

/// Any request to a receptionist.
using request = std::variant<register_, deregister, find, subscribe, unsubscribe>;

}  // namespace muster::receptionist

namespace muster {
using receptionist::any_subscribe_rejected;
using receptionist::subscribe_rejected;

template <>
inline constexpr bool formats_by_name<receptionist::refusal> = true;
template <>
inline constexpr bool formats_by_name<receptionist::rejection> = true;
}  // namespace muster
