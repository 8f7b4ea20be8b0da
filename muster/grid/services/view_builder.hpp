#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/grid/daemon/settings/service_settings.hpp"
#include "muster/grid/services/sources.hpp"
#include "muster/grid/services/view_editor.hpp"

namespace muster::grid::services {

/// The parts of a replica's published state from which the service view is built.
struct view_inputs {
  catalog::state stored{};
  deployment::grid_state grid{};
  catalog::named_map<actor_offer> offers{};
  catalog::named_map<catalog::hosted> agents{};        ///< by name
  std::map<std::string, service_instance> replicas{};  ///< by name
  bool is_in_cluster{false};                           ///< the replica serves the members of a cluster of actors
};

/// Builds a replica's `view` incrementally. Sans-IO, and owned by one strand.
///
/// An instance that has registered itself is *excluded* from the view while it uses a name or id that is reserved for a
/// deployed instance, no matter which came first. It stays registered, and returns to the view when the reservation
/// ends.
class view_builder {
 public:
  explicit view_builder(std::int64_t wall_clock_ms, const daemon::service_settings& settings = {});

  /// Updates the view. Processes only the inputs that have changed since the last call.
  void update(view_inputs next, std::int64_t wall_clock_ms);
  [[nodiscard]] const view& current() const noexcept { return editor_.current(); }
  /// Returns a log event for each instance that was hidden since the last call because its name or id is reserved.
  [[nodiscard]] std::vector<event> poll_events() { return std::exchange(events_, {}); }

 private:
  using names = std::set<std::string, std::less<>>;
  struct server_places {
    names adapters;
    std::set<place> shown;
    std::int32_t pid{0};                        ///< the server's process id in its node's last report
    bool is_in_reload{false};                   ///< its node is reloading, so its passing instances stay passing
    std::optional<std::uint32_t> exit_count{};  ///< the unexpected exits in its node's last report
    bool has_failed{false};                     ///< it has exited unexpectedly since it last passed
    bool has_fault{false};                      ///< its node's last report has a fault
    std::int64_t cleared_failure_ms{0};         ///< the time of the last failure whose fault its node has cleared
  };

  /// Updates `addresses_` and `audience_`. Returns true if the audience has changed.
  [[nodiscard]] bool update_audience(const view_inputs& previous);
  void update_address(std::string_view machine);
  [[nodiscard]] names take_changed_servers(const view_inputs& previous);
  void update_server(const std::string& id);
  /// Updates `known.is_in_reload`, which keeps a server's passing instances passing while its node reloads. A reload
  /// leaves the server running, but its health is unknown until the node has reconnected and checked it again.
  void follow_reload(const catalog::descriptor::server_entry& server, server_places& known) const;
  void follow_exits(const catalog::descriptor::server_entry& server, server_places& known) const;
  [[nodiscard]] bool passes_on(const place& at, std::string_view node) const;
  void update_host(std::string_view name, const catalog::hosted* before, const catalog::hosted* after);
  void update_replicas(const view_inputs& previous);
  [[nodiscard]] std::shared_ptr<const catalog::host> host_of_agent(std::string_view name) const;
  void update_adapters(const catalog::state& previous);
  void replace(std::string_view key, const std::optional<instance>& before, std::optional<instance> after);
  /// Adds a self-registered instance to the view, or excludes it if its name or id is reserved for a deployed instance.
  void admit(const place& at, instance next);
  void enforce_claims(const claims& previous);
  /// Returns the self-registered instances that may conflict with a name or id that has been reserved since `previous`.
  [[nodiscard]] std::map<place, instance> conflicts_since(const claims& previous) const;
  void count_claims(const instance& one, int step);
  void put(const place& at, instance next);
  void erase(const place& at);

  view_inputs inputs_;
  view_editor editor_;
  /// The instances whose servers still run although the database lacks them. They reserve no names or ids.
  std::set<place> kept_;
  std::vector<event> events_;
  std::map<std::string, server_places, std::less<>> servers_;
  std::map<std::string, names, std::less<>> servers_of_node_;
  /// The address of each agent, node and replica, by its name. Omits those on loopback, which share a machine.
  std::map<std::string, std::string> addresses_;
  bool has_remote_callers_{false};
  audience audience_{audience::one_machine};
  std::int64_t now_ms_{0};
};

}  // namespace muster::grid::services
