#include "muster/grid/registry/trust/revocation_tracker.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::grid::registry {
namespace {

constexpr duration confirmation_wait_max = std::chrono::seconds{5};
constexpr duration revocations_retry_delay = std::chrono::seconds{5};

}  // namespace

revocation_tracker::revocation_tracker(const trust_ports& outside, ports dependencies)
    : ports_{std::move(dependencies)},
      save_{outside.revocations.save},
      enforce_{outside.enforce},
      is_refused_{outside.is_refused},
      machines_{outside.machines, {ports_.log, ports_.audit, ports_.wall_clock_ms}} {
  if (!enforce_) return;
  revoked_ = trust::decode_revocations(outside.revocations.content);
  if (!trust::merge(revoked_, outside.of_own_node, ports_.wall_clock_ms()).empty()) next_save_at_ = {};
  enforce_(revoked_);
  ports_.nodes.set_revocations(revoked_);
}

void revocation_tracker::revoke(const requester& caller, const std::string& name, std::optional<std::int64_t> until_ms,
                                revocation_done done) {
  const auto answer = std::make_shared<revocation_done>(std::move(done));
  const auto posted = ports_.strand.try_post([=, this] {
    if (const auto revoked = revoke_here(caller, name, until_ms); !revoked) return (*answer)(fail(revoked.error()));
    callers_.push_back({name, ports_.strand.now() + confirmation_wait_max, std::move(*answer)});
  });
  if (!posted) (*answer)(fail(posted.error()));
}

result<void> revocation_tracker::revoke_here(const requester& caller, const std::string& name,
                                             std::optional<std::int64_t> until_ms) {
  if (is_closed_) return fail(errc::unavailable, "this replica is shutting down");
  if (!enforce_) {
    return fail(errc::conflict,
                "this grid has no roles in its certificates, so it cannot identify or revoke a machine; see `muster "
                "agent --tls`, or Muster.Tls.RequireRoles");
  }
  // Also revoke the newest certificate that the machine has presented. Its issue time may be in the future, because the
  // CA's clock may be ahead of this machine's.
  const auto newest_ms = machines().get(name).newest_certificate_ms;
  const auto now_ms = ports_.wall_clock_ms();
  const trust::revocations::value_type entry{name, until_ms.value_or(std::max(now_ms, newest_ms))};
  // Refuse to revoke the master. Compare with the last known master, because a slave without a master may merely be
  // partitioned from it.
  if (name == ports_.current()->last_master_name && entry.second >= newest_ms) {
    return fail(errc::conflict,
                "'{}' is the master, so its certificate cannot be revoked; first promote another replica with `muster "
                "replicas promote`",
                name);
  }
  if (auto valid = trust::check_entry(revoked_, entry, now_ms); !valid) return valid;
  add({entry});
  ports_.audit.add({caller, "revoke_certificates", name});
  if (!save_failure_) return {};
  return fail(errc::io_error, "the revocation is in effect, but this replica cannot store it yet: {}",
              save_failure_->message);
}

void revocation_tracker::handle_replica(const trust::peer& origin, const replication::self_description& sender) {
  ports_.strand.post([this, origin, name = sender.name, encoded = sender.report] {
    if (trust::is_revoked(revoked_, origin.certificate)) return;
    machines_.handle_replica(name, origin);
    if (const auto decoded = decode_replica_report(encoded)) take(origin.certificate, decoded->revoked);
  });
}

void revocation_tracker::handle_node(const deployment::node_update& update) {
  if (trust::is_revoked(revoked_, update.origin.certificate)) return;
  machines_.handle_node(update);
  take(update.origin.certificate, update.revoked);
}

void revocation_tracker::take(const trust::credential& sender, const trust::revocations& offered) {
  if (enforce_ && sender.is_server && !trust::is_revoked(revoked_, sender)) add(offered);
}

void revocation_tracker::add(const trust::revocations& offered) {
  const auto names = trust::merge(revoked_, offered, ports_.wall_clock_ms());
  if (names.empty()) return;
  enforce_(revoked_);
  for (const auto& name : names) {
    ports_.log.write(
        event{severity::warning, "certificates_revoked"}
            .with("name", name)
            .with("message", "the certificates with this name are revoked; the machine needs a new one to connect"));
  }
  save();
  ports_.nodes.set_revocations(revoked_);
  ports_.strand.post([] {});  // trigger another turn, which sends the revocations
}

void revocation_tracker::save() {
  const auto saved = save_(trust::encode_revocations(revoked_));
  if (!saved && !save_failure_) {
    ports_.log.write(event{severity::error, "revocations_not_stored"}.with(
        "message", "cannot save the revocations (check the disk): " + saved.error().message));
  }
  save_failure_ = saved ? std::nullopt : std::optional{saved.error()};
  next_save_at_ = saved ? instant_never : ports_.strand.now() + revocations_retry_delay;
}

void revocation_tracker::turn(instant now) {
  const auto state = ports_.current();
  if (std::exchange(replicas_, state->replicas) != state->replicas) {
    for (const auto& replica : replicas_->replicas) {
      // Merge the other replica's revocations. They may have been relayed by the master, without the sender's
      // certificate, so judge the sender by the newest certificate that it has presented here. Thus a revoked replica
      // is ignored until it presents a new one.
      const auto& name = replica.published.name;
      take({name, /*is_server=*/true, machines().get(name).newest_certificate_ms}, replica.revoked);
    }
  }
  if (now >= next_save_at_) save();
  machines_.follow(*state, now);
  answer_callers(now);
}

void revocation_tracker::answer_callers(instant now) {
  for (auto& caller : std::exchange(callers_, {})) {
    const auto state = ports_.current();
    const auto& entry = *revoked_.find(caller.name);
    auto pending = find_pending(entry, *state, ports_.known_replicas(), ports_.known_agents.lost(), machines());
    const bool expects_more =
        std::ranges::count(pending, pending_daemon::reason::unconfirmed, &pending_daemon::cause) != 0;
    if (expects_more && now < caller.deadline) {
      callers_.push_back(std::move(caller));
      continue;
    }
    const auto& machine = machines().get(caller.name);
    auto programs = programs_known_to(caller.name, machine, state->view.state);
    const bool is_known = machines().has(caller.name) || !programs.empty();
    caller.done(revocation_report{entry.second, is_known, machine.was_server, std::move(programs), std::move(pending),
                                  /*spares_last_certificate=*/machine.newest_certificate_ms > entry.second});
  }
}

void revocation_tracker::close() {
  is_closed_ = true;
  answer_callers(instant_never);
  if (save_failure_) save();
  machines_.save();
}

instant revocation_tracker::next_deadline() const noexcept {
  return std::min({machines_.next_deadline(), next_save_at_, callers_.empty() ? instant_never : callers_[0].deadline});
}

}  // namespace muster::grid::registry
