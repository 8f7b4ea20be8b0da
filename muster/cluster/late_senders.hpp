#pragma once

#include "muster/base/instant.hpp"

namespace muster::cluster {

/// Decides whether messages may be lost after a drain has timed out because they kept arriving. Internal to this
/// folder.
///
/// Such messages may only be responses to what the leaving node's own timers keep sending, and then they end when its
/// actors stop. So a node that shuts down listens for one more quiet period after its actors have stopped. Without that
/// period, the node must assume that the messages continue.
class late_senders {
 public:
  /// Begins the quiet period. Returns false if it has already begun.
  [[nodiscard]] bool try_begin_listening(duration quiet, instant now) noexcept {
    if (pieces_count_from_ != instant_never) return false;
    pieces_count_from_ = now + quiet / 2;
    may_lose_messages_ = false;
    return true;
  }
  void handle_message() noexcept { may_lose_messages_ = true; }
  /// A piece of a large message has arrived. At first it may belong to the answer to a last ask. If it belongs to
  /// another message, `handle_message` follows, or the pieces continue.
  void handle_piece(instant now) noexcept { may_lose_messages_ = may_lose_messages_ || now >= pieces_count_from_; }

  [[nodiscard]] bool may_lose_messages() const noexcept { return may_lose_messages_; }

 private:
  instant pieces_count_from_{instant_never};
  bool may_lose_messages_{true};
};

}  // namespace muster::cluster
