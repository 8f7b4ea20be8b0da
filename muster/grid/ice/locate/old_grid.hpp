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
#include "muster/grid/registry/service.hpp"

/// What a replica does for the servers that are still IceGrid's, while a grid moves to Muster. A node has *not moved*
/// unless it has reported to this replica.
namespace muster::ice {

/// The way to IceGrid's registry. Any thread may call it.
class old_grid {
 public:
  /// The context of each request has this key. A replica passes on no request that has it.
  static constexpr const char* loop_guard = "_muster_move";

  struct request {
    std::string object;  ///< `Locator`, `Query` or `LocatorRegistry`
    std::string operation;
    Ice::OperationMode mode{};
    bytes params;
    std::function<bool()> is_obsolete{};  ///< once it is, the call ends without an answer
  };
  struct answer {
    bool is_ok{false};  ///< otherwise `body` is a user exception
    bytes body;
    bool is_stale{false};  ///< IceGrid is silent, and this is what it has answered before
  };
  /// It is called once, and must not block. It gets nothing if IceGrid does not answer.
  using answer_done = std::function<void(const std::optional<answer>&)>;
  enum class patience : std::uint8_t {
    brief,  ///< the caller has another answer
    full,   ///< as long as IceGrid answers its pings
  };

  old_grid() = default;
  old_grid(const old_grid&) = delete;
  old_grid& operator=(const old_grid&) = delete;
  virtual ~old_grid() = default;

  virtual void call(request asked, patience wait, answer_done done) = 0;
  /// Runs `open` once this replica may take clients. It must not block.
  virtual void when_reached(std::function<void()> open) = 0;
  /// Neither grid has taken a registration of this stock server. `given` is IceGrid's answer, if there was one.
  virtual void note_lost_registration(std::string server, const std::optional<answer>& given) = 0;
};

/// If the adapter, or a member of the group, is on a node that has not moved: a view in which those can start.
[[nodiscard]] std::optional<locator::view> with_unmoved_startable(const locator::view& view, std::string_view id);

struct unmoved_adapters {
  catalog::adapter_map active;
  /// The order of the search, but with the adapters of stale answers last: they may have stopped along with IceGrid.
  std::vector<std::string> order;
};

/// Goes through `order` until it has as many adapters as the answer for `id` needs, and asks IceGrid for those that
/// have not moved.
void find_unmoved(old_grid& icegrid, registry::service& service, std::string_view id, std::vector<std::string> order,
                  locator::encoding version, std::function<void(unmoved_adapters)> done);

/// Wraps a `Locator` or a `Query`, so that IceGrid's own nodes and slaves find their master through it.
[[nodiscard]] std::shared_ptr<Ice::Object> with_icegrid_peers(std::shared_ptr<Ice::Object> servant, old_grid& icegrid);

/// Wraps a `LocatorRegistry`. It first offers IceGrid the registrations of servers that have not moved.
[[nodiscard]] std::shared_ptr<Ice::Object> with_icegrid_registrations(std::shared_ptr<Ice::BlobjectArrayAsync> servant,
                                                                      old_grid& icegrid, registry::service& service);

}  // namespace muster::ice
