#pragma once

#include <cstdint>
#include <span>

#include "muster/base/bytes.hpp"
#include "muster/locator/ice_encoding.hpp"

namespace muster::locator {

/// These functions append a whole reply to `out`, as one encapsulation, in the form that `BlobjectArrayAsync` takes.
/// Pass proxies as the registry stores them: well formed, and in Ice's encoding 1.1. They are rewritten only for a
/// client that uses encoding 1.0. With a reused buffer the functions allocate nothing.

/// Replies with one proxy. The null proxy is two zero bytes.
void append_proxy_reply(encoding version, byte_view proxy, bytes& out);
void append_null_reply(encoding version, bytes& out);
/// Replies with a sequence of proxies (`Ice::ObjectProxySeq`).
void append_proxies_reply(encoding version, std::span<const byte_view> proxies, bytes& out);

/// The reply of an operation that returns nothing.
[[nodiscard]] byte_view void_reply(encoding version) noexcept;

/// The exceptions of `Ice::Locator` and `Ice::LocatorRegistry` that have no members.
enum class locator_exception : std::uint8_t {
  object_not_found,
  adapter_not_found,
  adapter_already_active,
  invalid_replica_group_id,
  server_not_found,
};

/// The reply that carries such an exception, to be sent as a user exception. The bytes are static.
[[nodiscard]] byte_view exception_reply(encoding version, locator_exception exception) noexcept;

}  // namespace muster::locator
