#pragma once

#include <cstdint>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/base/prng.hpp"
#include "muster/catalog/identity.hpp"
#include "muster/locator/ice_encoding.hpp"
#include "muster/locator/round_robin_counters.hpp"
#include "muster/locator/view.hpp"

namespace muster::locator {

/// The answer to a locate request. Clients treat the last two statuses differently: they retry an unavailable name, and
/// report an unknown one as an error.
struct locate_result {
  enum class status_code : std::uint8_t {
    found,        ///< reply with `proxy`
    unavailable,  ///< known, but without endpoints now: reply with the null proxy
    unknown,      ///< reply with the operation's exception
  };

  status_code status{status_code::unknown};
  /// The encoded proxy, which is in the view or in the caller's buffer. The null proxy if unavailable; empty if
  /// unknown.
  byte_view proxy;
  bool is_group{false};  ///< the id is that of a replica group
  /// The adapters to activate. If the status is `unavailable`, the request should wait for them.
  activation_candidates to_activate{};

  [[nodiscard]] bool should_wait() const noexcept { return !is_found() && !to_activate.adapters.empty(); }
  [[nodiscard]] bool is_found() const noexcept { return status == status_code::found; }
};

/// Answers locate requests with the semantics of IceGrid 3.7. It reads the given view and never waits. Any number of
/// threads may share a resolver, each with its own random generator and buffer. Locating an object or a dynamic adapter
/// allocates no memory. With a reused buffer, neither does locating an active deployed adapter, or a dynamic group of
/// up to 8 members.
class resolver {
 public:
  /// `Locator::findObjectById`: the proxy exactly as registered. If it is indirect, the client resolves it further.
  [[nodiscard]] static locate_result find_object(const view& current, catalog::identity_view id) noexcept;

  /// `Locator::findAdapterById`, for adapters and replica groups.
  ///
  /// - A dynamic adapter: the proxy that its server registered.
  /// - A dynamic group: the endpoints of all its members, always in the same order (key_order.hpp).
  /// - A deployed group: the endpoints of as many active members as its n-replicas says (0 = all). Its load balancing
  ///   selects them in random order, round-robin, by ascending priority, or by load (balancing.hpp).
  ///
  /// A member is left out if its server does not support the encoding of the request (a 1.0 server and a 1.1 request).
  /// The answer for a group or a deployed adapter is built in `buffer`, whose content is overwritten.
  [[nodiscard]] locate_result find_adapter(const view& current, std::string_view id, encoding requested, prng& random,
                                           bytes& buffer);

  /// Like `find_adapter`, for a request that has waited for adapters to become active. The first attempt has already
  /// advanced the group's round-robin counter, so this function does not advance it again.
  [[nodiscard]] static locate_result find_adapter_after_waiting(const view& current, std::string_view id,
                                                                encoding requested, prng& random, bytes& buffer);

 private:
  round_robin_counters counters_;
};

}  // namespace muster::locator
