#pragma once

#include <cstdint>
#include <span>

#include "muster/base/bytes.hpp"
#include "muster/grid/locator/ice_encoding.hpp"

namespace muster::grid::locator {

/// Appends a well-formed proxy that is in encoding 1.1, and converts it to `version` if necessary.
void append_stored_proxy(encoding version, byte_view proxy, bytes& out);

/// These functions append a whole reply to `out`, as one encapsulation, which an `Ice::BlobjectArrayAsync` servant can
/// send as it is. `version` is the encoding of the request. The proxies must be well formed and in encoding 1.1, as the
/// registry stores them; the functions convert them to 1.0 if necessary. Nothing is allocated if `out` has room.

/// Replies with one proxy.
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

/// The reply that carries `exception`. The caller sends it as an Ice user exception. The bytes have static lifetime.
[[nodiscard]] byte_view exception_reply(encoding version, locator_exception exception) noexcept;

}  // namespace muster::grid::locator
