#include "muster/grid/registry/replica/replica_inspections.hpp"

#include "muster/grid/registry/replica/replication_driver.hpp"

namespace muster::grid::registry {

void replica_inspections::inspect(const std::string& replica, node::protocol::inspection request,
                                  const node::protocol::inspection_done& done) {
  if (replica == own_name_) return inspect_self_(request, done);
  auto forward = [this, replica, request = std::move(request), done] {
    if (const auto slave = driver_.replica().status().slave_peer(replica)) return peers_.inspect(*slave, request, done);
    done(fail(errc::outcome_unknown,
              "the request cannot be forwarded, because replica '{0}' is not a slave of '{1}'; open a session with the "
              "master or with '{0}'",
              replica, own_name_));
  };
  post(std::move(forward), done);
}

void replica_inspections::handle_forwarded(replication::peer_id from, node::protocol::inspection request,
                                           const node::protocol::inspection_done& done) {
  auto answer = [this, from, request = std::move(request), done] {
    if (driver_.replica().basic_status().master_peer != from) {
      return done(fail(
          errc::permission_denied,
          "replica '{}' answers only its master; to inspect that replica, open a session with it or with its master",
          own_name_));
    }
    const auto* call = std::get_if<node::protocol::facet_call>(&request);
    call != nullptr && call->facet == check_facet ? run_check_(call->operation, done) : inspect_self_(request, done);
  };
  post(std::move(answer), done);
}

void replica_inspections::post(task work, const node::protocol::inspection_done& done) {
  if (const auto posted = strand_.try_post(std::move(work)); !posted) done(fail(posted.error()));
}

}  // namespace muster::grid::registry
