#pragma once

#include <cstdint>
#include <string_view>

namespace muster::cluster {

/// Why a message from another node was not delivered.
enum class delivery_failure : std::uint8_t {
  stopped,      ///< no actor has that path and incarnation
  full,         ///< the mailbox is full
  unhandled,    ///< the actor does not accept this type, or the node has no codec for it
  undecodable,  ///< the content cannot be decoded as the type that the message names
};

[[nodiscard]] std::string_view to_string(delivery_failure value) noexcept;

}  // namespace muster::cluster
