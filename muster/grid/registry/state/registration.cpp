#include "muster/grid/registry/state/registration.hpp"

#include <utility>

#include <fmt/format.h>

namespace muster::grid::registry {
namespace {

template <typename... Args>
std::unexpected<registration_refusal> refuse(registration_failure failure, fmt::format_string<Args...> format,
                                             Args&&... args) {
  return std::unexpected<registration_refusal>{{failure, fmt::format(format, std::forward<Args>(args)...)}};
}

}  // namespace

registration_outcome may_register_id(const catalog::state& state, const std::string& adapter_id,
                                     bool dynamic_registration) {
  if (dynamic_registration || state.find_deployed_adapter(adapter_id) != nullptr) return {};
  return refuse(registration_failure::adapter_unknown,
                "no application describes adapter '{}', and dynamic registration is off. To allow it, set "
                "IceGrid.Registry.DynamicRegistration=1 on the master and on the replica that the server uses",
                adapter_id);
}

registration_outcome may_register(const catalog::state& state, const adapter_registration& registration,
                                  bool dynamic_registration) {
  if (registration.adapter_id.empty()) {
    return refuse(
        registration_failure::adapter_unknown,
        "a server registers an adapter without an id. Set '<adapter>.AdapterId' in the server's configuration");
  }
  if (const auto* deployed = state.find_deployed_adapter(registration.adapter_id)) {
    return refuse(registration_failure::adapter_unknown,
                  "adapter '{}' belongs to server '{}' of application '{}', so it cannot register dynamically",
                  registration.adapter_id, deployed->entry.server, deployed->application->text());
  }
  if (auto allowed = may_register_id(state, registration.adapter_id, dynamic_registration); !allowed) return allowed;
  if (state.find_replica_group(registration.adapter_id) != nullptr) {
    return refuse(registration_failure::adapter_unknown, "'{}' is the id of a replica group, not of an adapter",
                  registration.adapter_id);
  }
  // The group is not checked when a registration is removed: the group may have become invalid in the meantime.
  if (registration.replica_group_id.empty() || registration.proxy.is_null()) return {};
  if (registration.replica_group_id == registration.adapter_id) {
    return refuse(registration_failure::replica_group_invalid, "adapter '{}' cannot be its own replica group",
                  registration.adapter_id);
  }
  if (state.find_adapter(registration.replica_group_id) != nullptr ||
      state.find_deployed_adapter(registration.replica_group_id) != nullptr) {
    return refuse(registration_failure::replica_group_invalid,
                  "'{}' is the id of an adapter and cannot be the replica group of adapter '{}'",
                  registration.replica_group_id, registration.adapter_id);
  }
  if (const auto* group = state.find_replica_group(registration.replica_group_id);
      group != nullptr && group->is_deployed()) {
    return refuse(registration_failure::replica_group_invalid,
                  "application '{}' deploys replica group '{}', so adapter '{}' cannot join it dynamically",
                  group->deployment->application->text(), registration.replica_group_id, registration.adapter_id);
  }
  return {};
}

registration_outcome may_register_deployed(const catalog::descriptor::adapter_entry& adapter,
                                           const adapter_registration& registration) {
  if (registration.replica_group_id.empty() || registration.replica_group_id == adapter.replica_group) return {};
  // Ice 3.7 answers with AdapterNotFoundException here, not with InvalidReplicaGroupIdException.
  return refuse(registration_failure::adapter_unknown,
                "the descriptor of server '{}' does not put adapter '{}' into replica group '{}'", adapter.server,
                adapter.id, registration.replica_group_id);
}

registration_refusal to_refusal(const error& cause, const adapter_registration& registration) {
  const auto failure_of_code = [&] {
    switch (cause.code) {
      case errc::outcome_unknown:
      case errc::io_error: return registration_failure::outcome_unknown;
      case errc::not_found:
      case errc::already_exists:
      case errc::invalid_argument: return registration_failure::adapter_unknown;
      case errc::conflict:
        return registration.replica_group_id.empty() ? registration_failure::adapter_unknown
                                                     : registration_failure::replica_group_invalid;
      case errc::locked:
      case errc::permission_denied:
      case errc::not_master:
      case errc::unavailable:
      case errc::timed_out:
      case errc::limit_exceeded:
      case errc::storage_full:
      case errc::corrupt:
      case errc::incompatible:
      case errc::unsupported: return registration_failure::unavailable;
    }
    return registration_failure::unavailable;
  };
  return {failure_of_code(), cause.message};
}

}  // namespace muster::grid::registry
