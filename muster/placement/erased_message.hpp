#pragma once

#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "muster/actor/actor.hpp"
#include "muster/actor/kernel/undecoded_message.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/message/remote_actor.hpp"
#include "muster/message/sendable.hpp"

namespace muster::placement {

/// A user's message with its type erased, so that the routing code is compiled only once.
///
/// It derives from `envelope`, the element type of a mailbox, so it enters a mailbox without a move or copy of the
/// user's object. The `dispatcher` relies on this: it fills mailboxes under a lock, where no user code may run.
class erased_message : public actor_kernel::envelope {
 public:
  /// A function that restores a message's type and passes it to the receiving actor; see `deliver_as`.
  using deliver_function = void (*)(erased_message& item, actor_kernel::cell& receiver);

  /// False if the message can go only to an actor of this node.
  [[nodiscard]] virtual bool is_sendable() const noexcept { return true; }
  /// Encodes the message. Call `handle_sent` if the bytes then go to another node.
  virtual void write(byte_writer& into) = 0;
  virtual void handle_sent() noexcept = 0;
  /// The node that sent the message, or null for a local message.
  [[nodiscard]] virtual const actor_node* sender() const noexcept { return nullptr; }
  [[nodiscard]] bool is_from_guest() const noexcept {
    return sender() != nullptr && cluster::is_guest_name(sender()->name);
  }
  /// True if another member has routed the message to this node. A guest's messages count as this node's own.
  [[nodiscard]] bool is_forwarded() const noexcept { return sender() != nullptr && !is_from_guest(); }
  /// Tells the sending node that the message was not delivered. Does nothing for a local message.
  virtual void report_undelivered() const {}
  /// Encodes the message with the user's codec.
  [[nodiscard]] bytes to_bytes();

  /// Lets the message enter even a full mailbox. Use it for messages that were accepted earlier, and then had to wait.
  void grant_credit() noexcept { has_credit_ = true; }
  [[nodiscard]] bool has_credit() const noexcept final { return has_credit_; }
  /// Sets the function that passes the message to the actor. Call this before the message enters a mailbox. The
  /// function is not a constructor argument, because the message's sender does not know the actor's type.
  void set_deliver_function(deliver_function function) noexcept { deliver_function_ = function; }
  void deliver(actor_kernel::cell& to) override { deliver_function_(*this, to); }

 private:
  deliver_function deliver_function_{nullptr};
  bool has_credit_{false};
};
using erased_message_ptr = std::unique_ptr<erased_message>;

/// A message from another node. It is routed as bytes, and decoded only in the turn of the key's actor.
class routed_bytes final : public erased_message {
 public:
  routed_bytes(std::unique_ptr<actor_kernel::undecoded_message> arrived,
               const actor_kernel::message_type& decoded_type);

  [[nodiscard]] const actor_kernel::message_type* type() const noexcept override { return &type_; }
  [[nodiscard]] const actor_node* sender() const noexcept override { return &message_->sender(); }
  void report_undelivered() const override { message_->report_undelivered(); }
  void write(byte_writer& into) override { into.raw(message_->content()); }
  void handle_sent() noexcept override { message_->handle_passed_on(); }
  void deliver(actor_kernel::cell& to) override { to.decode_in_turn(*message_, to); }
  [[nodiscard]] std::unique_ptr<actor_kernel::undecoded_message> take() noexcept { return std::move(message_); }

 private:
  std::unique_ptr<actor_kernel::undecoded_message> message_;
  const actor_kernel::message_type& type_;
};

template <typename T>
class typed_message final : public erased_message {
 public:
  explicit typed_message(T&& content) : content_(std::move(content)) { trace = actor_kernel::trace_here(); }

  [[nodiscard]] const actor_kernel::message_type* type() const noexcept override { return &actor_kernel::type_of<T>; }
  [[nodiscard]] bool is_sendable() const noexcept override { return sendable<T>; }
  void write(byte_writer& into) override {
    refs_.clear();  // discard the refs that an earlier encoding of this message has collected
    const message::unsent_refs_scope scope{refs_};
    if constexpr (sendable<T>) message::content_codec<T>::write(content_, into);
  }
  void handle_sent() noexcept override {
    for (const auto& ref : refs_) ref->handle_ref_sent();
  }
  [[nodiscard]] T&& take() noexcept { return std::move(content_); }

 private:
  T content_;
  std::vector<actor_kernel::ref_target_ptr> refs_;  // the refs in `content_`; filled by `write`
};

/// Passes the content of `item` to `receiver`, an actor with message type M. T is the type that senders may send; M may
/// accept more. Does nothing unless the content's type is T or, if T is a variant, one of its alternatives.
template <typename T, typename M>
void deliver_as(erased_message& item, actor_kernel::cell& receiver) {
  if constexpr (actor_kernel::is_variant<T>) {
    [&]<typename... As>(std::type_identity<std::variant<As...>>) {
      (deliver_as<As, M>(item, receiver), ...);
    }(std::type_identity<T>{});
  } else if (is_same_type(*item.type(), actor_kernel::type_of<T>)) {
    auto& typed = static_cast<typed_message<T>&>(item);
    if constexpr (actor_kernel::accepts_message<M, T>) {
      static_cast<actor_kernel::typed_cell<M>&>(receiver).receive(actor_kernel::widen<M>(typed.take()));
    } else {  // T is a `call` that the actor cannot answer
      actor_kernel::refs::target(typed.take().reply_to)
          ->refuse_call(actor_kernel::unanswerable(receiver, actor_kernel::type_of<decltype(T::content)>));
    }
  }
}

}  // namespace muster::placement
