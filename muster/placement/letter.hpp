#pragma once

#include <memory>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/actor/actor.hpp"
#include "muster/message/sendable.hpp"

namespace muster::placement {

/// A type-erased user message, so that the routing code is compiled only once. A letter derives from `envelope`, the
/// item of a mailbox. So it can be put into a queue or a mailbox as it is, and no constructor or destructor of the
/// message has to run.
class letter : public actor_kernel::envelope {
 public:
  /// A pointer to an instantiation of `open_letter`.
  using opener = void (*)(letter& item, actor_kernel::cell& receiver);

  virtual void write(byte_writer& into) const = 0;
  /// Sets the function that passes the message to the actor. Call it before the letter enters a mailbox. The sender
  /// cannot set it, because the sender does not know the actor's type.
  void set_opener(opener open) noexcept { open_ = open; }
  void deliver(actor_kernel::cell& to) final { open_(*this, to); }

 private:
  opener open_{nullptr};
};
using letter_ptr = std::unique_ptr<letter>;

template <typename T>
class typed_letter final : public letter {
 public:
  explicit typed_letter(T&& content) : content_{std::move(content)} {}

  [[nodiscard]] const actor_kernel::message_type* type() const noexcept override { return &actor_kernel::type_of<T>; }
  void write(byte_writer& into) const override { message::content_codec<T>::write(content_, into); }
  [[nodiscard]] T&& take() noexcept { return std::move(content_); }

 private:
  T content_;
};

/// Passes a letter with a T, or with an alternative of T, to an actor that takes M.
template <typename T, typename M>
void open_letter(letter& item, actor_kernel::cell& receiver) {
  if constexpr (actor_kernel::is_variant<T>) {
    [&]<typename... As>(std::type_identity<std::variant<As...>>) {
      (open_letter<As, M>(item, receiver), ...);
    }(std::type_identity<T>{});
  } else if (item.type() == &actor_kernel::type_of<T>) {
    auto& typed = static_cast<typed_letter<T>&>(item);
    static_cast<actor_kernel::typed_cell<M>&>(receiver).receive(actor_kernel::widen<M>(typed.take()));
  }
}

}  // namespace muster::placement
