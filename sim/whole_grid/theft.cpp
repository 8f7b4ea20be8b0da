#include "sim/whole_grid/theft.hpp"

#include <algorithm>

#include "sim/faults.hpp"

namespace muster::sim::whole_grid {
namespace {

constexpr duration thief_call_interval = seconds{3};
/// The administrator never revokes this name.
constexpr std::string_view slandered_name = "innocent";

}  // namespace

void theft::start(instant end) {
  if (!run_.has_roles) return;
  run_.clock.after(until_next_fault(run_.random, seconds{25}), [this, end] {
    if (run_.now() >= end) return;
    steal(grid_.any_agent());
    start(end);
  });
}

void theft::steal(machine& victim) {
  auto* master = admin_.find_master();
  auto& asked = master != nullptr ? *master : grid_.any_server();
  if (grid_.net.is_revoked(victim.index()) || !asked.state() || !asked.state()->is_serving) return;
  if (victim.name() == asked.state()->last_master_name || asked.index() == spare) return;
  loot_.push_back({grid_.net.certificate_of(victim.index())});
  if (loot_.size() == 1) keep_calling();
  grid_.net.mark_revoked(victim.index());
  admin_.revoke(asked, victim.name());
  run_.clock.after(seconds{1} + fault_length(run_.random, seconds{40}), [this, &victim] { renew(victim); });
}

void theft::renew(machine& victim) {
  // A request that waits in a blocked replica would also end the new certificate.
  const auto is_blocked = [](const machine* one) { return one->replica() != nullptr && one->replica()->is_blocked(); };
  if (std::ranges::any_of(grid_.servers(), is_blocked)) {
    return run_.clock.after(seconds{2}, [this, &victim] { renew(victim); });
  }
  run_.clock.after(seconds{1}, [this, &victim] {
    run_.say(victim.name(), "** gets a new certificate");
    grid_.net.renew_certificate(victim.index());
    victim.reload();
  });
}

void theft::keep_calling() {
  for (auto& stolen : loot_) {
    for (auto* server : grid_.servers()) call(stolen, *server);
  }
  run_.clock.after(thief_call_interval, [this] { keep_calling(); });
}

void theft::call(loot& stolen, machine& server) {
  const auto index = server.index();
  const auto state = server.state();
  const auto* own = state ? state->replicas->find(server.name()) : nullptr;
  if (own != nullptr && own->revoked.contains(std::string{slandered_name})) {
    return run_.report_violation("{} has taken a revocation from an agent", server.name());
  }
  const bool has_confirmed = grid::trust::is_revoked(server.disk.database.confirmed, stolen.certificate);
  auto& socket = stolen.calls.at(index);
  socket = grid_.net.connect(index, index, network::caller::node, stolen.certificate);
  socket->on_closed = [] {};
  // Also a refusal shows that the certificate has passed, because the name's owner may hold the session.
  socket->on_packet = [=, this, &stolen, &server, &socket](const packet&) {
    stolen.admitted_at.at(index) = run_.now();
    if (has_confirmed && grid::trust::is_revoked(server.disk.database.confirmed, stolen.certificate)) {
      run_.report_violation("{} accepts the revoked certificate of {}", server.name(), stolen.certificate.name);
    }
    socket.reset();
  };
  // A session under the victim's name would disturb the victim, which is not the replica's fault.
  socket->send(grid::node::protocol::to_replica{grid::node::protocol::hello{.facts = {.name = "thief"}}});
  if (stolen.certificate.is_server) return;
  const grid::node::protocol::revocation_list slander{{{std::string{slandered_name}, run_.wall_clock_ms()}}};
  socket->send(grid::node::protocol::to_replica{slander});
}

std::string theft::find_illness() const {
  for (const auto* one : grid_.agents()) {
    if (grid_.net.is_revoked(one->index())) return one->name() + " awaits its new certificate";
  }
  for (const auto& stolen : loot_) {
    const auto has_confirmed = [&](const machine* one) {
      return !one->is_retired && (grid::trust::is_revoked(one->disk.database.confirmed, stolen.certificate) ||
                                  grid::trust::is_revoked(one->disk.node.confirmed, stolen.certificate));
    };
    if (std::ranges::none_of(grid_.agents(), has_confirmed)) continue;
    if (std::ranges::max(stolen.admitted_at) + 3 * thief_call_interval > run_.now()) {
      return fmt::format("the revoked certificate of {} is still accepted", stolen.certificate.name);
    }
  }
  return {};
}

}  // namespace muster::sim::whole_grid
