#include "muster/grid/front_end/replica_backend.hpp"

#include <chrono>
#include "muster/base/utf8.hpp"
#include "muster/grid/catalog/service_codec.hpp"
#include "muster/grid/front_end/consul/routes.hpp"

namespace muster::grid::front_end {

consul::identity replica_backend::identity() const {
  const auto& settings = replica_.settings;
  const auto http = settings.http.value_or(daemon::http_settings{});
  return {escape_invalid_utf8(settings.replica_name), settings.services.datacenter, http.host};
}

void replica_backend::admit(const api::credentials& sender, api::right needed,
                            api::authenticator::admission_done done) {
  authenticator_.admit(sender, needed, std::move(done));
}

result<bool> replica_backend::can_answer(const consul::query& /*asked*/) {
  return replica_.runtime.current()->knows_services;
}

std::shared_ptr<const services::snapshot> replica_backend::current() {
  if (auto state = replica_.runtime.current(); state != snapshot_source_) {
    snapshot_ = std::make_shared<const services::snapshot>(snapshot_of(*state));
    snapshot_source_ = std::move(state);
  }
  return snapshot_;
}

void replica_backend::confirm(const api::responder& done) {
  if (replica_.runtime.current()->role == replication::role::master) return confirm_as_master(done);
  to_master_(/*sender=*/{}, {"GET", "/v1/status/leader"}, done);
}

void replica_backend::confirm_as_master(const api::responder& done) const {
  replica_.runtime.barrier([done](const result<lineage::serial>& confirmed) {
    done(confirmed ? api::response{} : consul::refusal_of(confirmed.error()));
  });
}

void replica_backend::reload(const api::responder& done) {
  done(consul::refusal_of(
      {errc::unsupported, "only an agent has files that define services; send the reload request to an agent"}));
}

void replica_backend::administer(const api::credentials& sender, const std::string& user, api::request asked,
                                 const api::responder& done) {
  if (replica_.runtime.current()->role == replication::role::master) {
    return api::handle(replica_, api::requester_of(user, sender), api::right::admin, asked, done);
  }
  to_master_(sender, asked, done);
}

void replica_backend::edit(const api::credentials& sender, const std::string& user, api::request asked,
                           const catalog::service_edit& wanted, const api::responder& done) {
  if (replica_.runtime.current()->role == replication::role::slave) return forward(sender, asked, wanted, done);
  replica_.runtime.instances().edit(api::requester_of(user, sender), wanted, consul::answer_with(done, wanted));
}

void replica_backend::take_forwarded(const registry::requester& caller, const api::request& asked,
                                     const api::responder& done) const {
  const auto routed = consul::route(asked, replica_.settings.services.datacenter);
  if (!routed) return done(routed.error());
  const auto wanted =
      routed->edit_from
          ? routed->edit_from(asked.body)
          : fail(errc::invalid_argument,
                 "internal error: a slave forwarded a read to the master, but only changes may be forwarded");
  if (!wanted) return done(consul::refusal_of_body(wanted.error()));
  replica_.runtime.instances().edit(caller, *wanted, consul::answer_with(done, *wanted));
}

void replica_backend::forward(const api::credentials& sender, const api::request& asked,
                              const catalog::service_edit& wanted, const api::responder& done) const {
  if (!services::is_renewal(replica_.runtime.current()->view.state, wanted)) return to_master_(sender, asked, done);
  // Answers a TTL renewal without the master. The renewal succeeds if the master is down, because the next master
  // grants a full TTL. It fails if this replica is partitioned from a live master, which would let the check expire.
  // Answering twice is harmless: an exchange sends only its first response.
  const auto answer_alone = [&runtime = replica_.runtime, done] {
    done(runtime.current()->is_partitioned
             ? api::to_response({errc::unavailable,
                                 "this replica does not reach the master; renew the TTL check at another replica"})
             : api::response{});
  };
  const auto timer = strand_.at(strand_.now() + std::chrono::seconds{1}, answer_alone);
  to_master_(sender, asked, [this, timer, answer_alone, done](const api::response& answer) {
    strand_.cancel(timer);
    // Pass on the error of a master that is reachable but not writable. Such a master still confirms renewals unless
    // they change the check's status, so its error is final.
    const auto state = replica_.runtime.current();
    const bool is_from_master = state->phase == replication::phase::active && !state->is_writable();
    answer.status < 500 || is_from_master ? done(answer) : answer_alone();
  });
}

}  // namespace muster::grid::front_end
