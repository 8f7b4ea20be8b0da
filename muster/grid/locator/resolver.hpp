#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/prng.hpp"
#include "muster/grid/catalog/identity.hpp"
#include "muster/grid/locator/balancing.hpp"
#include "muster/grid/locator/ice_encoding.hpp"
#include "muster/grid/locator/round_robin_counters.hpp"
#include "muster/grid/locator/view.hpp"

namespace muster::grid::locator {

/// The answer to a locate request. An Ice client reports the status `unavailable` as `NoEndpointException`, and
/// `unknown` as `NotRegisteredException`.
struct locate_result {
  enum class status_code : std::uint8_t {
    found,        ///< reply with `proxy`
    unavailable,  ///< known, but without endpoints now: reply with the null proxy
    unknown,      ///< reply with ObjectNotFoundException or AdapterNotFoundException
  };

  status_code status{status_code::unknown};
  /// The encoded proxy. It points into the `view` or the buffer that the caller gave to the resolver. It is the null
  /// proxy if the status is `unavailable`, and empty if the status is `unknown`.
  byte_view proxy;
  bool is_group{false};  ///< the requested id names a replica group
  /// If not empty, the request should wait for these adapters and then ask again. The other fields hold the answer for
  /// a request that does not wait.
  activation_candidates to_activate{};

  [[nodiscard]] bool should_wait() const noexcept { return !to_activate.adapters.empty(); }
  [[nodiscard]] bool is_found() const noexcept { return status == status_code::found; }
};

/// Answers locate requests with the semantics of IceGrid 3.7. It reads the given view and never waits. Any number of
/// threads may share a resolver, each with its own random generator and buffer.
///
/// An adapter or replica group is *deployed* if an application defines it, and *dynamic* if servers merely register it
/// at run time. Locating an object or a dynamic adapter allocates no memory. If the buffer has room, the same holds for
/// an active deployed adapter, and for a dynamic group of up to 8 members.
class resolver {
 public:
  /// `Locator::findObjectById`: the proxy exactly as registered. If it is indirect, the client resolves it further.
  [[nodiscard]] static locate_result find_object(const view& current, catalog::identity_view id) noexcept;

  /// `Locator::findAdapterById`, for adapters and replica groups.
  ///
  /// - A dynamic adapter: the proxy that its server registered.
  /// - A dynamic group: its members' endpoints in a fixed order (key_order.hpp), without failing ones unless all fail.
  /// - A deployed group: the endpoints of up to `n-replicas` active members, or of all if that setting is 0. The
  ///   group's policy selects the members at random, round-robin, by ascending priority, or by load (balancing.hpp).
  ///
  /// A member is left out if its server does not support `requested`, the encoding of the request.
  /// The answer for a group or a deployed adapter is built in `buffer`, whose content is overwritten.
  [[nodiscard]] locate_result find_adapter(const view& current, std::string_view id, encoding requested, prng& random,
                                           bytes& buffer);

  /// Repeats `find_adapter` after the request has waited for adapters to become active, or for a filter's result. It
  /// does not advance the group's round robin, because the first attempt has done so.
  [[nodiscard]] static locate_result find_adapter_again(const view& current, std::string_view id, encoding requested,
                                                        prng& random, bytes& buffer,
                                                        const member_preference& preference);

  /// Returns the id of the replica group's filter, which is an empty string for a dynamic group. Returns nothing if
  /// `id` is not a replica group.
  [[nodiscard]] static std::optional<std::string_view> filter_of(const view& current, std::string_view id) noexcept;
  /// Returns the ids of the replica group's members that could serve the request, in load-balancing order. This list is
  /// the input of the group's filter.
  [[nodiscard]] std::vector<std::string> list_members(const view& current, std::string_view group, encoding requested,
                                                      prng& random);

 private:
  round_robin_counters counters_;
};

}  // namespace muster::grid::locator
