#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <Ice/Communicator.h>
#include <IceGrid/Admin.h>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/front_end/api/routes.hpp"

namespace muster::grid::ice {

/// The client's end of an administrative session with a registry, Muster's or IceGrid's. The destructor ends the
/// session. All calls block, so do not make them on a thread that must stay responsive. Each has a timeout, except as
/// described at `waiting`.
///
/// Errors: `not_found` (no such application), `conflict` (the registry refuses; the error's message says why),
/// `locked` (another session holds the update lock), `permission_denied`, and `outcome_unknown` (the change may or may
/// not be stored). `to_error` converts all other Ice exceptions.
class admin_client {
 public:
  /// Chooses the replica at which to log in. If `IceGridAdmin.Replica` is set, `for_writing` and `for_reading` use only
  /// that replica instead.
  enum class purpose {
    for_writing,    ///< connects only to the master
    for_reading,    ///< prefers a master that works, and otherwise uses any other replica
    for_promoting,  ///< prefers a master that works, and otherwise uses the replica named by `IceGridAdmin.Replica`
  };
  /// Whether the replica runs in another process, or in the client's own communicator (`collocated`).
  enum class location { remote, collocated };
  /// Whether a change to an application may restart its servers. Whatever the value, Muster's registry fails the change
  /// unless each connected node confirms that the application's servers match the descriptor.
  enum class restarts {
    allowed,    ///< restarts servers as needed, including those whose properties were changed while they were running
    staggered,  ///< like `allowed`, but Muster's registry restarts the members of a group one at a time
    refused,
  };
  /// Whether `sync`, which replaces an application's descriptor, may end that application's unfinished rollout.
  enum class running_rollout { spared, ended };

  /// Whether a change to an application waits for the application's servers: it does if the value is set. The string is
  /// the delay of a rolling update, and is empty for other updates.
  ///
  /// A call that waits for servers or continues a rollout has no timeout. To detect a hanging registry meanwhile, call
  /// `works` from another thread, and then `abort`.
  using waiting = std::optional<std::string>;

  struct login_timeouts {
    duration first_attempt;  ///< how long each replica gets at first
    duration total;          ///< until when slow replicas get a second attempt
  };

  /// Logs in through the communicator's default locator. The communicator's properties `IceGridAdmin.Username`,
  /// `.Password`, `.AuthenticateUsingSSL` and `.Replica` mean what they mean for `icegridadmin`. If `if_rejected` is
  /// set, it is the error returned when the registry rejects the credentials. It does not apply to TLS failures.
  [[nodiscard]] static result<admin_client> log_in(const Ice::CommunicatorPtr& communicator, purpose session_purpose,
                                                   location where = location::remote,
                                                   const std::optional<error>& if_rejected = {},
                                                   login_timeouts timeouts = {std::chrono::seconds{3},
                                                                              std::chrono::seconds{30}});

  admin_client(admin_client&&) noexcept = default;
  admin_client& operator=(admin_client&&) = delete;
  ~admin_client();

  /// The session's `Admin` proxy, for operations that this class does not wrap. Calls through it throw exceptions.
  [[nodiscard]] const std::shared_ptr<IceGrid::AdminPrx>& proxy() const { return admin_; }

  [[nodiscard]] result<std::vector<std::string>> application_names() const;
  [[nodiscard]] result<IceGrid::ApplicationInfo> application(const std::string& name) const;
  /// All applications, the oldest first. The order matters: as in the registry, the older application wins if two use
  /// the same server, adapter or object name.
  [[nodiscard]] result<std::vector<IceGrid::ApplicationInfo>> applications() const;
  [[nodiscard]] result<IceGrid::ApplicationDescriptor> default_templates() const;
  [[nodiscard]] result<IceGrid::ServerState> server_state(const std::string& id) const;
  /// Returns the server's process id, or 0 if the server has no process.
  [[nodiscard]] result<int> server_pid(const std::string& id) const;
  /// The names of the nodes that have been connected since the replica started, or that it still expects. IceGrid's
  /// registry also lists nodes that are only named in an application.
  [[nodiscard]] result<std::vector<std::string>> seen_nodes() const;

  [[nodiscard]] result<void> add(const IceGrid::ApplicationDescriptor& descriptor, const waiting& wait = {}) const;
  /// Replaces the deployed application that has the same name as `descriptor`.
  [[nodiscard]] result<void> sync(const IceGrid::ApplicationDescriptor& descriptor, restarts policy,
                                  const waiting& wait = {}, running_rollout rollout = running_rollout::spared,
                                  const std::string& rollout_id = {}) const;
  [[nodiscard]] result<void> remove(const std::string& name) const;

  /// Sends an API request through the session. Fails with `incompatible` if the registry is IceGrid.
  [[nodiscard]] result<front_end::api::response> call(const front_end::api::request& asked) const;

  /// Whether the replica shows within the timeout that it can work. One whose disk hangs does not.
  [[nodiscard]] bool works(duration timeout) const;
  /// Closes the connection, which ends the session and all pending calls.
  void abort() const;

 private:
  /// Logs in at `registry`. Throws Ice's exceptions.
  admin_client(const std::shared_ptr<Ice::ObjectPrx>& registry, Ice::Properties& properties);

  std::shared_ptr<IceGrid::AdminSessionPrx> session_;
  std::shared_ptr<IceGrid::AdminPrx> admin_;
  // Null for a collocated replica. A proxy cannot provide it later, because it forgets its connection after a timeout.
  Ice::ConnectionPtr connection_;
};

}  // namespace muster::grid::ice
