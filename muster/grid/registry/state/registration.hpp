#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "muster/base/error.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::grid::registry {

/// The original sender of a registration, even if a slave has forwarded it.
struct registrant {
  std::string name;  ///< the name in the sender's certificate; empty without one
  std::string address;
  bool is_other_user{false};  ///< it is a local user whom a grid without TLS does not trust
};

/// A server's request to register one of its adapters, through `Ice::LocatorRegistry`. A null proxy removes the
/// registration.
struct adapter_registration {
  std::string adapter_id;
  std::string replica_group_id;  ///< empty if the adapter is in no group
  catalog::encoded_proxy proxy;
  std::string address{};               ///< the network address of the server, or of the slave that forwards the request
  std::optional<registrant> caller{};  ///< set if the grid's certificates have roles, or for another user
};

/// A server's request to register its `Ice::Process` object: `Ice::LocatorRegistry::setServerProcessProxy`.
struct process_registration {
  std::string server_id;
  catalog::encoded_proxy process;
  std::optional<registrant> caller{};  ///< set if the grid's certificates have roles, or for another user
};

/// Why a registration failed. The server receives the exception named beside the value, or `Ice::UnknownException`
/// if none is named.
enum class registration_failure {
  adapter_unknown,        ///< Ice::AdapterNotFoundException
  adapter_active,         ///< Ice::AdapterAlreadyActiveException
  replica_group_invalid,  ///< Ice::InvalidReplicaGroupIdException
  server_unknown,         ///< Ice::ServerNotFoundException
  unavailable,            ///< nothing was stored, for example because there is no master or the disk is full
  outcome_unknown,        ///< the change may have been stored
};

/// The failure, with a message for the log and for those exceptions that carry a text.
struct registration_refusal {
  registration_failure failure{};
  std::string reason;
};

using registration_outcome = std::expected<void, registration_refusal>;
using registration_done = std::function<void(registration_outcome)>;

/// Whether the catalog allows this registration. The rules are those of dynamic registration in Ice 3.7:
/// - The adapter's id is not empty, and is not the id of a replica group.
/// - The adapter is not part of a deployed application.
/// - The replica group's id is not the id of an adapter, or of a group that an application deploys. This rule does not
///   apply when a registration is removed.
/// - Dynamic registration is on. Otherwise even an adapter that has registered before gets `adapter_unknown`.
[[nodiscard]] registration_outcome may_register(const catalog::state& state, const adapter_registration& registration,
                                                bool dynamic_registration);

/// Succeeds if dynamic registration is on, or if the adapter is part of a deployed application.
[[nodiscard]] registration_outcome may_register_id(const catalog::state& state, const std::string& adapter_id,
                                                   bool dynamic_registration);

/// Checks the registration of an adapter that is part of a deployed application. The registration must name either no
/// replica group, or the one in the adapter's descriptor.
[[nodiscard]] registration_outcome may_register_deployed(const catalog::descriptor::adapter_entry& adapter,
                                                         const adapter_registration& registration);

/// Translates an error of the catalog or of the replication core into the failure that the server receives.
[[nodiscard]] registration_refusal to_refusal(const error& cause, const adapter_registration& registration);

}  // namespace muster::grid::registry
