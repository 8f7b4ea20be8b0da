#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include "muster/base/event.hpp"
#include "muster/config/ip_network.hpp"
#include "muster/grid/daemon/http/loop_inbox.hpp"
#include "muster/grid/local_locator/ice_port.hpp"
#include "muster/grid/local_locator/node_access.hpp"
#include "muster/grid/node/processes/listening_process.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::local_locator {

/// Answers the requests that concern the node's own servers, and needs no replica for that. Only the port's thread may
/// call it, and the callbacks run there.
class own_servers {
 public:
  enum class search : std::uint8_t {
    /// Match only an active adapter's own id, not its replica group's, because the group's filter may have excluded
    /// this adapter.
    active_adapter,
    active_member,
    with_activation,
  };

  /// Only a server's own processes may register its adapters. That check runs on `slow_work`. Unless `uses_tls` is set,
  /// root and the node's user pass it too.
  own_servers(node_access node, bool uses_tls, std::shared_ptr<daemon::loop_inbox> inbox, os::strand& slow_work,
              event_log& log)
      : node_{std::move(node)}, uses_tls_{uses_tls}, inbox_{std::move(inbox)}, slow_work_{slow_work}, log_{log} {}

  /// Answers `findAdapterById`. Calls `otherwise` unless an enabled server of this node has an active adapter with this
  /// id or in this replica group. If there is none, `search::with_activation` first tries to start an on-demand server.
  void locate(const call_pointer& call, search how, const std::function<void()>& otherwise);
  /// Passes on a replica's answer to `findAdapterById`. If it lists servers of this node at the `advertised` address,
  /// the caller gets their own endpoints instead, because a machine behind NAT may be unable to reach that address.
  void relay(const call_pointer& call, const ice_answer& answer, const std::string& advertised);
  /// Handles the operations of `LocatorRegistry`. Calls `otherwise` if a replica must handle the registration.
  void take_registration(const call_pointer& call, const std::function<void()>& otherwise);

 private:
  struct registration;
  struct caller_check {
    call_pointer call;
    int pid{0};
    std::function<void(caller_relation)> done;
  };

  void find(const std::string& adapter_or_group, std::function<void(std::vector<node::own_server>)> done);
  void find_owner(const call_pointer& call, const registration& wanted, const std::function<void()>& otherwise);
  [[nodiscard]] bool needs_no_check(const call_pointer& call) const;
  void check_caller(const call_pointer& call, const registration& wanted, const node::own_server& owner);
  void continue_checks();
  void carry_out(const call_pointer& call, const registration& wanted, const std::string& server);
  void refuse(const call_pointer& call, const registration& wanted, const std::string& reason,
              const std::optional<ice_answer>& exception = {});

  const node_access node_;
  const bool uses_tls_;
  const std::shared_ptr<daemon::loop_inbox> inbox_;
  os::strand& slow_work_;
  event_log& log_;
  std::deque<caller_check> checks_;  ///< only the first one is running on `slow_work_`
  instant next_log_at_{};
};

}  // namespace muster::grid::local_locator
