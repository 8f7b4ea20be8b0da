#pragma once

#include <Ice/Ice.h>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>
#include "muster/grid/locator/ice_encoding.hpp"
#include "muster/grid/locator/view.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

/// During a migration from IceGrid, a replica forwards lookups and registrations for the servers that still run there.
/// A node, with its servers and adapters, has *migrated* once it has reported to this replica. Until then it is
/// *unmigrated*.
namespace muster::grid::ice {

/// The interface for calling IceGrid's registry. Thread-safe.
class icegrid_client {
 public:
  /// This context key marks each forwarded request. To prevent loops, a replica never forwards a request that has it.
  static constexpr const char* loop_guard = "_muster_move";

  struct request {
    std::string object;  ///< `Locator`, `Query` or `LocatorRegistry`
    std::string operation;
    Ice::OperationMode mode{};
    bytes params;
    std::function<bool()> is_obsolete{};  ///< once this returns true, the call ends without an answer
  };
  struct answer {
    bool is_ok{false};  ///< if false, `body` is a user exception
    bytes body;
    bool is_stale{false};  ///< true if the answer comes from the cache, because IceGrid does not respond
  };
  /// Called once, with nullopt if IceGrid does not answer. Must not block.
  using answer_done = std::function<void(const std::optional<answer>&)>;
  enum class wait_limit : std::uint8_t {
    brief,  ///< wait only briefly, because the caller has an alternative
    full,   ///< wait for as long as IceGrid answers pings
  };

  icegrid_client() = default;
  icegrid_client(const icegrid_client&) = delete;
  icegrid_client& operator=(const icegrid_client&) = delete;
  virtual ~icegrid_client() = default;

  virtual void call(request asked, wait_limit wait, answer_done done) = 0;
  /// Runs `open` once this replica may accept clients, which may require a first answer from IceGrid. `open` must not
  /// block.
  virtual void when_reached(std::function<void()> open) = 0;
  /// Records that neither IceGrid nor Muster has accepted a registration of this server. `given` is IceGrid's answer,
  /// if there was one.
  virtual void note_lost_registration(std::string server, const std::optional<answer>& given) = 0;
};

/// Returns a copy of `view` in which the adapters of `id` that are still in IceGrid count as startable. `id` names an
/// adapter or a replica group. Returns nullopt if none of its adapters is still in IceGrid.
[[nodiscard]] std::optional<locator::view> with_unmigrated_startable(const locator::view& view, std::string_view id);

struct unmigrated_adapters {
  catalog::adapter_map active;
  /// The adapter ids in order of preference. Adapters that are known only from cached answers come last, because they
  /// may have stopped together with IceGrid.
  std::vector<std::string> order;
};

/// Collects adapters from `order` until there are enough to answer a lookup of `id`. Asks IceGrid for the endpoints of
/// those that have not yet migrated to Muster.
void find_unmigrated(icegrid_client& icegrid, registry::replica_runtime& runtime, std::string_view id,
                     std::vector<std::string> order, locator::encoding version,
                     std::function<void(unmigrated_adapters)> done);

/// Wraps a `Locator` or a `Query`, so that IceGrid's own nodes and slaves find their master through it.
[[nodiscard]] std::shared_ptr<Ice::Object> with_icegrid_peers(std::shared_ptr<Ice::Object> servant,
                                                              icegrid_client& icegrid);

/// Wraps a `LocatorRegistry`. If a server has not yet migrated to Muster, its registration goes to IceGrid first, and
/// to `servant` only if that call fails.
[[nodiscard]] std::shared_ptr<Ice::Object> with_icegrid_registrations(std::shared_ptr<Ice::BlobjectArrayAsync> servant,
                                                                      icegrid_client& icegrid,
                                                                      registry::replica_runtime& runtime);

}  // namespace muster::grid::ice
