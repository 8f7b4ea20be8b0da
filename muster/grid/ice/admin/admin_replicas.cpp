#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/grid/ice/admin/admin_servant.hpp"

// The operations of `IceGrid::Admin` that concern replicas. They cover this replica, the master, and the slaves that
// have caught up with the master. A slave learns about the other replicas from its master.
namespace muster::grid::ice {
namespace {

std::exception_ptr no_such_registry(const std::string& name) {
  return std::make_exception_ptr(IceGrid::RegistryNotExistException{name});
}

/// Whether a replica of this name belongs to the grid, even if it is down.
bool knows_replica(const registry::published_state& state, const std::string& name) {
  const auto has_name = [&](const node::protocol::member& one) { return one.address.name == name; };
  return state.replicas->find(name) != nullptr || (state.members && std::ranges::any_of(*state.members, has_name));
}

}  // namespace

void admin_servant::pingRegistryAsync(std::string name, std::function<void(bool)> response,
                                      exception_callback exception, const Ice::Current&) const {
  name = snapshot()->replica_meant_by(name);
  if (name == host_->settings().replica_name || snapshot()->replicas->find(name) != nullptr) {
    response(true);
  } else {
    exception(no_such_registry(name));
  }
}

void admin_servant::getRegistryInfoAsync(std::string name, reply<IceGrid::RegistryInfo> response,
                                         exception_callback exception, const Ice::Current&) const {
  const auto state = snapshot();
  name = state->replica_meant_by(name);
  if (const auto* replica = state->replicas->find(name)) {
    response(IceGrid::RegistryInfo{name, replica->host});
  } else {
    exception(no_such_registry(name));
  }
}

void admin_servant::getRegistryAdminAsync(std::string name, proxy_reply response, exception_callback exception,
                                          const Ice::Current&) const {
  answer_admin_proxy({registry::process_kind::replica, std::move(name)}, response, exception);
}

void admin_servant::shutdownRegistryAsync(std::string name, done response, exception_callback exception,
                                          const Ice::Current&) {
  const auto state = snapshot();
  // Do not apply the alias `Master` while a slave has that name: after a switchover, the operator may mean either.
  if (state->replica_meant_by(name) != name && knows_replica(*state, name)) {
    return exception(std::make_exception_ptr(IceGrid::RegistryUnreachableException{
        name, fmt::format("the name is ambiguous, because the replica named '{0}' is a slave, so nothing was stopped; "
                          "to stop the master, use `registry shutdown {1}`; to stop '{0}', send SIGTERM to its process",
                          name, state->master_name)}));
  }
  name = state->replica_meant_by(name);
  host_->runtime().roles().shut_down(
      session_, name,
      [host = host_, name, response = std::move(response),
       exception = std::move(exception)](const result<void>& outcome) {
        if (outcome) {
          response();
        } else if (host->runtime().current()->replicas->find(name) == nullptr) {
          exception(no_such_registry(name));
        } else {
          // The replica exists, but only the master can shut it down.
          exception(std::make_exception_ptr(IceGrid::RegistryUnreachableException{
              name,
              fmt::format("replica '{}' is a slave and cannot shut down other replicas; send the request to the master",
                          host->settings().replica_name)}));
        }
      });
}

// The order is the same as in IceGrid 3.7: the other replicas sorted by name, then this replica.
void admin_servant::getAllRegistryNamesAsync(reply<Ice::StringSeq> response, exception_callback,
                                             const Ice::Current&) const {
  const auto state = snapshot();
  const auto& own_name = host_->settings().replica_name;
  Ice::StringSeq names;
  for (const auto& replica : state->replicas->replicas) {
    if (replica.published.name != own_name) names.push_back(replica.published.name);
  }
  std::ranges::sort(names);
  names.push_back(own_name);
  response(names);
}

void admin_servant::shutdownAsync(done response, exception_callback exception, const Ice::Current&) {
  host_->runtime().roles().shut_down(
      session_, host_->settings().replica_name,
      [response = std::move(response), exception = std::move(exception)](const result<void>& outcome) {
        outcome ? response() : exception(to_deployment_exception(outcome.error()));
      });
}

void admin_servant::getSliceChecksumsAsync(reply<Ice::SliceChecksumDict> response, exception_callback,
                                           const Ice::Current&) const {
  response({});
}

}  // namespace muster::grid::ice
