#pragma once

#include <string_view>

#include "muster/actor/endpoint.hpp"
#include "muster/base/bytes.hpp"

namespace muster::actor_kernel {

/// A message from another node, as bytes. A codec is users' code and may be slow, so it runs in the receiver's turn.
class undecoded_message {
 public:
  undecoded_message() = default;
  undecoded_message(const undecoded_message&) = delete;
  undecoded_message& operator=(const undecoded_message&) = delete;
  /// Runs no codec. But if neither of the last two functions was called, a `reply_to` in the message is still released.
  virtual ~undecoded_message() = default;

  /// Has the message's name, and lives as long as the process. It is not the `type_of` any type.
  [[nodiscard]] virtual const message_type& type() const noexcept = 0;
  [[nodiscard]] virtual byte_view content() const noexcept = 0;
  /// Decodes the message and sends it to `receiver`. A failure is reported to the node that has sent the message.
  virtual void decode_for(const endpoint& receiver) noexcept = 0;
  /// The bytes have gone on to another node.
  virtual void handle_passed_on() noexcept = 0;
};

/// While it exists, this thread decodes a message that was sent to this path. A `reply_to` in it remembers the path.
class decoding_scope {
 public:
  explicit decoding_scope(std::string_view path) noexcept;
  decoding_scope(const decoding_scope&) = delete;
  decoding_scope& operator=(const decoding_scope&) = delete;
  ~decoding_scope();
};

}  // namespace muster::actor_kernel
