#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/conflated_ref.hpp"
#include "muster/receptionist/key_snapshot.hpp"
#include "muster/receptionist/service_key.hpp"
#include "muster/receptionist/typed_rows.hpp"

namespace muster::receptionist {

/// The limit that a subscription would exceed.
enum class rejection : std::uint8_t { max_subscribers_per_key, max_subscribers_total };
[[nodiscard]] std::string_view to_string(rejection reason) noexcept;

/// Sends the listings of one key to one subscriber. A new listing replaces one that is still in the mailbox.
class listing_channel {
 public:
  listing_channel() = default;
  listing_channel(const listing_channel&) = delete;
  listing_channel& operator=(const listing_channel&) = delete;
  virtual ~listing_channel() = default;
  virtual void tell(const any_key& key, const snapshot_ptr& rows, bool is_complete) const = 0;
  /// Sends a listing after the key's registrations have changed from `before` to `rows`. A subscriber to
  /// `listing<T>` sees only actors that are registered with type T. If those are unchanged, this sends nothing and
  /// returns false.
  virtual bool tell_change(const any_key& key, const snapshot_ptr& before, const snapshot_ptr& rows,
                           bool is_complete) const = 0;
};

/// Hides the C++ type of a listing, so that the receptionist, which is not a template, can send it.
class listing_sender {
 public:
  listing_sender(const listing_sender&) = delete;
  listing_sender& operator=(const listing_sender&) = delete;

  virtual void tell(const any_ref& to, const any_key& key, const snapshot_ptr& rows, bool is_complete) const = 0;
  [[nodiscard]] virtual std::unique_ptr<listing_channel> open_channel(const any_ref& to) const = 0;
  /// Sends a `subscribe_rejected`. Returns false if the subscriber does not accept that type.
  virtual bool reject(const any_ref& to, const any_key& key, rejection reason, std::size_t limit) const = 0;
  [[nodiscard]] virtual const actor_kernel::message_type& rejected_type() const noexcept = 0;

 protected:
  constexpr listing_sender() = default;
  ~listing_sender() = default;
};

/// Returns a ref that sends messages of type A to the actor, or null if the actor does not accept that type.
template <typename A>
[[nodiscard]] actor_ref<A> ref_for(const any_ref& untyped) {
  const auto& target = actor_kernel::refs::target(untyped);
  const auto accept_message = target ? actor_kernel::acceptor_of<A>(*target) : nullptr;
  return accept_message ? actor_kernel::refs::typed<A>(target, accept_message) : actor_ref<A>{};
}

template <typename Listing>
class typed_channel final : public listing_channel {
 public:
  explicit typed_channel(actor_ref<Listing> to) : to_{std::move(to)} {}
  void tell(const any_key& key, const snapshot_ptr& rows, bool is_complete) const override {
    to_.tell(Listing{key, rows, is_complete});
  }
  bool tell_change(const any_key& key, const snapshot_ptr& before, const snapshot_ptr& rows,
                   bool is_complete) const override {
    // For a `listing<T>`, send nothing if the change affects only actors of other message types. An `any_listing` shows
    // all types, so it is always sent.
    if constexpr (requires { typename decltype(Listing::key)::message_type; }) {
      using requested_type = typename decltype(Listing::key)::message_type;
      if (!differs_for_type(before, rows, message_name<requested_type>)) {
        // No listing is sent, but still log the actors that are registered with another type.
        if (rows) typed_rows<requested_type>::log_type_mismatches(*rows);
        return false;
      }
    }
    tell(key, rows, is_complete);
    return true;
  }

 private:
  conflated_ref<Listing> to_;
};

/// Sends listings as messages of type `Listing`, and rejections of subscriptions as messages of type `Rejected`.
template <typename Listing, typename Rejected>
class typed_sender final : public listing_sender {  // NOLINT(cppcoreguidelines-virtual-class-destructor): is final
 public:
  constexpr typed_sender() = default;

  void tell(const any_ref& to, const any_key& key, const snapshot_ptr& rows, bool is_complete) const override {
    ref_for<Listing>(to).tell(Listing{key, rows, is_complete});
  }
  [[nodiscard]] std::unique_ptr<listing_channel> open_channel(const any_ref& to) const override {
    return std::make_unique<typed_channel<Listing>>(ref_for<Listing>(to));
  }
  bool reject(const any_ref& to, const any_key& key, rejection reason, std::size_t limit) const override {
    const auto recipient = ref_for<Rejected>(to);
    // A `conflated_ref` reaches even a full mailbox.
    if (recipient) conflated_ref{recipient}.tell(Rejected{decltype(Rejected::key){key}, reason, limit});
    return static_cast<bool>(recipient);
  }
  [[nodiscard]] const actor_kernel::message_type& rejected_type() const noexcept override {
    return actor_kernel::type_of<Rejected>;
  }
};

}  // namespace muster::receptionist
