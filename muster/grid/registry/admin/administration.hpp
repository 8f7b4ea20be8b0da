#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <IceGrid/AdminTypes.h>

#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/registry/deploy/application_changes.hpp"
#include "muster/grid/registry/deploy/rollout_coordinator.hpp"

namespace muster::grid::registry {

struct node_description {
  catalog::descriptor::node_facts facts;
  node::protocol::load_averages load;
};

enum class process_kind : std::uint8_t { server, node, replica };

struct process_name {
  process_kind kind{};
  std::string name;
  std::string node{};  ///< the server's former node, for reading the files of a server that is no longer deployed
};

/// Reads the templates and property sets in an XML file. The program supplies this function, because it does I/O.
using template_reader = std::function<result<IceGrid::ApplicationDescriptor>(const std::string& path)>;

/// Checks and carries out the requests that administrators send to one replica, no matter which interface they arrive
/// through. Create one instance for each `registry::replica_runtime`, in a `shared_ptr`.
///
/// Any thread may call it. Each `answer` callback runs once, within a bounded time, and must not block. It runs either
/// before the call returns, or on the *strand*, the thread that owns the replica's mutable state.
class administration : public std::enable_shared_from_this<administration> {
 public:
  struct ports {
    registry::replica_runtime& runtime;
    event_log& log;
    std::function<std::int64_t()> wall_clock_ms;
    std::function<std::string()> make_uuid;
    template_reader read_templates;  ///< needed only if the settings name default templates
  };

  using done = admin_answer<void>;

  /// `settings` must outlive this object.
  administration(const daemon::registry_settings& settings, ports dependencies);

  /// Fails with `not_master` unless this replica accepts changes. On a slave, the error message names the master. Each
  /// function that changes objects, adapters or applications calls this first.
  [[nodiscard]] result<void> may_change() const { return changes_->may_change(); }

  // --- Objects and adapters ---

  /// Runs only the checks of `add_object`. A caller uses it before making a remote call to learn the object's type.
  [[nodiscard]] result<void> may_add_object(const catalog::encoded_proxy& proxy) const;
  /// Adds a well-known object. Like `update_object` and `remove_object`, it rejects an identity whose category is
  /// reserved for the registry's own objects.
  void add_object(const requester& caller, catalog::encoded_proxy proxy, std::string type, done answer);
  void update_object(const requester& caller, catalog::encoded_proxy proxy, done answer);
  void remove_object(const requester& caller, const Ice::Identity& id, done answer);
  void remove_adapter(const requester& caller, const std::string& id, done answer);

  // --- Tokens ---

  void add_token(const requester& caller, catalog::access_token token, done answer);
  /// Removes a token. If `Muster.Registry.FirstTokenFile` is set, refuses to remove the only token, or the last token
  /// with the right `admin`.
  void remove_token(const requester& caller, const std::string& name, const done& answer);

  // --- Applications ---

  /// Takes the update lock: until it is released, other sessions cannot change applications. Waits until all changes
  /// that were accepted earlier are visible. Then answers with the serial number that observers get with the
  /// latest application change.
  void start_update(const requester& caller, admin_answer<std::int32_t> answer);
  void finish_update(const requester& caller, done answer);

  /// The next five functions change applications. Each answers once the connected nodes have applied the change. The
  /// change succeeds even if a node is disconnected or, unless `policy.is_reviewed` is set, does not answer. If a node
  /// cannot install or update a server, the change stays stored, and the answer is an error that says so. A sync with
  /// `policy.rolling_delay` is different: it runs as a rollout, which rolls back after a failure.
  void add_application(const requester& caller, IceGrid::ApplicationDescriptor application, const update_policy& policy,
                       done answer);
  void sync_application(const requester& caller, IceGrid::ApplicationDescriptor application,
                        const update_policy& policy, done answer);
  void update_application(const requester& caller, IceGrid::ApplicationUpdateDescriptor update,
                          const update_policy& policy, done answer);
  void remove_application(const requester& caller, const std::string& name, const update_policy& policy, done answer);
  void instantiate_server(const requester& caller, const std::string& application, const std::string& node,
                          IceGrid::ServerInstanceDescriptor instance, done answer);

  [[nodiscard]] rollout_coordinator& rollouts() noexcept { return *rollouts_; }

  /// Returns the stored application. On success, the pointer is never null.
  [[nodiscard]] admin_result<std::shared_ptr<const IceGrid::ApplicationInfo>> application_info(
      const std::string& name) const;
  /// Reads the templates from the file that the property `IceGrid.Registry.DefaultTemplates` names. This call blocks.
  [[nodiscard]] admin_result<IceGrid::ApplicationDescriptor> default_templates() const;
  /// Muster does not distribute files (IcePatch2), so a patch request succeeds only if there are no files to
  /// distribute.
  [[nodiscard]] admin_result<void> patch_application(const std::string& name) const;
  [[nodiscard]] admin_result<void> patch_server(const std::string& id) const;

  // --- Servers, nodes and replicas. Up to `drain_node`, these work on every replica, also without a master. ---

  /// Describes a deployed server. If the server's node is connected, the `${node.*}` variables in the descriptor are
  /// replaced with that node's values.
  [[nodiscard]] admin_result<IceGrid::ServerInfo> server_info(const std::string& id) const;
  /// Answers with the server's status, as its node last reported it.
  void server_status(const std::string& id, admin_answer<node::protocol::server_status> answer) const;
  /// Starts a server, and answers when it is active.
  void start_server(const requester& caller, const std::string& id, done answer) const;
  /// Stops a server, and answers when its process has exited.
  void stop_server(const requester& caller, const std::string& id, done answer) const;
  /// Restarts one server, as one step of a rolling restart that the caller controls. Refuses to restart a disabled
  /// server. Unless `policy.allows_down_nodes` is set, also refuses to restart the last available instance of a
  /// service.
  void restart_server(const requester& caller, const std::string& id, const update_policy& policy, const done& answer);
  /// Sends a signal, given by name or number, to the server's process.
  void signal_server(const requester& caller, const std::string& id, const std::string& signal, done answer) const;
  void enable_server(const requester& caller, const std::string& id, bool is_enabled, done answer) const;

  /// The connected nodes and the nodes that occur in an application, sorted.
  [[nodiscard]] std::vector<std::string> node_names() const;
  /// The nodes that have been connected since this replica started, or that it still expects, sorted.
  [[nodiscard]] std::vector<std::string> seen_node_names() const;
  /// If the node is connected, answers with its last report. Otherwise calls `query_node_load`, which waits for a node
  /// that is expected to connect soon, and fails for any other.
  void describe_node(const std::string& name, admin_answer<node_description> answer) const;
  /// Asks the node for its current load.
  void query_node_load(const std::string& name, admin_answer<node_description> answer) const;
  void ping_node(const std::string& name, done answer) const;
  void shut_down_node(const requester& caller, const std::string& name, done answer) const;
  /// Drains or resumes a node. Answers when the node has taken its adapters out of service, or has put them back.
  /// Unless `is_forced`, refuses to drain the last available instance of a replica group or a deployed service.
  void drain_node(const requester& caller, const std::string& name, node::protocol::drain_node command, bool is_forced,
                  const done& answer);

  /// Makes the replicas forget the replica `name`. Fails if that replica is unknown or still running.
  void forget_replica(const requester& caller, const std::string& name, done answer) const;
  /// Makes the replicas forget the missing agent `name`. Fails if that agent is unknown or still running, or if servers
  /// are deployed on it.
  void forget_agent(const requester& caller, const std::string& name, done answer) const;
  /// Makes the replica `name` the master; see `role_commands::promote`.
  void promote_replica(const requester& caller, const std::string& name, bool force, done answer) const;
  void pause_takeover(const requester& caller, bool pauses, done answer) const;

  // --- Facets and files. On a slave, these work for all servers and nodes, but not for other replicas. ---

  /// Returns the name of the daemon that handles requests about `process`: a server's node, or else the node or replica
  /// itself. Fails if the process is unknown.
  [[nodiscard]] admin_result<std::string> host_of(const process_name& process) const;
  /// Calls an operation on an admin facet of a server, a node or a replica. Here and in `read_file`, `answer` may run
  /// on any thread.
  void call_facet(const requester& caller, const process_name& process, node::protocol::facet_call call,
                  admin_answer<node::protocol::facet_reply> answer) const;
  void read_file(const process_name& process, node::protocol::file_read request,
                 admin_answer<node::protocol::file_chunk> answer) const;

 private:
  /// Checks that this replica accepts changes, and that the identity is not reserved. `verb` is for the error message:
  /// "adding", "updating" or "removing".
  [[nodiscard]] result<void> may_change_object(const Ice::Identity& id, std::string_view verb) const;
  [[nodiscard]] result<void> may_change_object(const catalog::encoded_proxy& proxy, std::string_view verb) const;

  void change_application(const requester& caller, const std::string& name, catalog::change change,
                          const update_policy& policy, done answer);
  void take_restart_steps(const requester& caller, const std::string& id, const update_policy& policy,
                          const done& answer) const;
  /// Sends the drain command to the node, unless it would cause an outage and is not forced. Runs on the strand.
  void begin_drain(const requester& caller, const std::string& name, node::protocol::drain_node command, bool is_forced,
                   const done& answer);
  /// Runs `work` on the strand. If the replica has stopped, or `check_command_age` fails, calls `answer` with an error
  /// instead.
  void post(const done& answer, std::function<void()> work);
  void inspect(const process_name& process, node::protocol::inspection request,
               admin_answer<node::protocol::inspection_result> answer) const;

  const daemon::registry_settings& settings_;
  const ports ports_;
  const std::shared_ptr<application_changes> changes_;
  const std::shared_ptr<rollout_coordinator> rollouts_;
  change_queue token_removals_;  ///< orders the removals of tokens; used only on the strand
};

}  // namespace muster::grid::registry
