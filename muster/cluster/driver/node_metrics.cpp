// Implements `node::metrics`, which returns the node's metrics in Prometheus' text format.

#include <algorithm>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/cluster/driver/actor_metrics.hpp"
#include "muster/cluster/guests/gateway.hpp"
#include "muster/cluster/join_guard.hpp"
#include "muster/cluster/messaging/node_state.hpp"
#include "muster/cluster/messaging/peer_link.hpp"
#include "muster/cluster/node.hpp"

namespace muster::cluster {
namespace {

void write_members(metrics_text& out, const member_snapshot& snapshot) {
  const auto count = [&](auto matches) {
    return static_cast<std::uint64_t>(std::ranges::count_if(snapshot.members, matches));
  };
  out.begin("members", "The members that this node knows, itself included.")
      .sample(R"(state="reachable")", count([](const member& m) { return m.is_reachable && !m.has_broken_link; }))
      .sample(R"(state="link_broken")", count([](const member& m) { return m.is_reachable && m.has_broken_link; }))
      .sample(R"(state="unreachable")", count([](const member& m) { return !m.is_reachable; }));
  out.begin("serves", "1 if this node has joined and has not lost its majority, otherwise 0.")
      .sample({}, snapshot.serves && snapshot.phase == phase::joined ? 1U : 0U);
}

void write_certificate(metrics_text& out, const certificate_status& status) {
  out.begin("certificate_expiry_timestamp_seconds", "The earliest expiry time in this node's certificate chain.")
      .sample({}, static_cast<std::uint64_t>(std::max<std::int64_t>(status.expires_s, 0)));
  out.begin("certificate_problem", "1 if this node's certificate chain has this problem, otherwise 0.")
      .sample(R"(kind="expiring")", status.found == certificate_status::verdict::expiring ? 1U : 0U)
      .sample(R"(kind="unusable")", status.is_usable() ? 0U : 1U);
}

void write_lease_holders(metrics_text& out, std::vector<lease_holder_metrics> lease_holders) {
  std::erase_if(lease_holders, [](const lease_holder_metrics& lease_holder) { return lease_holder.name.empty(); });
  const auto labels = [](const lease_holder_metrics& lease_holder) {
    return metric_label("kind", lease_holder.kind) + ',' + metric_label("name", lease_holder.name);
  };
  out.begin("hosted_actors", "The singletons and entities that run on this node.");
  for (const auto& lease_holder : lease_holders) out.sample(labels(lease_holder), lease_holder.actors);
  out.begin("waiting_messages", "The messages for singletons and entities that wait on this node.");
  for (const auto& lease_holder : lease_holders) out.sample(labels(lease_holder), lease_holder.waiting_messages);
  out.begin("moves_total", "How often a singleton, or one slot of entities, has come to this node or left it.");
  for (const auto& lease_holder : lease_holders) {
    out.sample(labels(lease_holder) + R"(,direction="in")", lease_holder.slots_gained);
    out.sample(labels(lease_holder) + R"(,direction="out")", lease_holder.slots_lost);
  }
  out.begin("destroyed_coroutines_total", "The coroutines of singletons and entities that a handoff has destroyed.");
  for (const auto& lease_holder : lease_holders) out.sample(labels(lease_holder), lease_holder.destroyed_coroutines);
}

}  // namespace

std::string node::metrics() const {
  const auto current = state();
  metrics_text out;
  write_members(out, *members());
  if (current->join_guard && current->join_guard->uses_tls()) {
    write_certificate(out, current->join_guard->own_certificate());
  }
  const auto guests = current->gateway ? current->gateway->metrics() : guests::gateway_metrics{};
  out.begin("guests", "The guests that are connected to this member.").sample({}, guests.connected);
  out.begin("guests_max", "How many guests may be connected to this member.").sample({}, guests.limit);
  out.begin("guests_refused_total", "How often this member has refused a guest.").sample({}, guests.refused);
  out.begin("guest_backlog_bytes", "The size of the guests' messages that wait on this member.")
      .sample({}, guests.backlog_bytes);

  const std::size_t own = current->own_registration_count.load(std::memory_order_relaxed);
  const std::size_t all = current->registration_count.load(std::memory_order_relaxed);
  out.begin("registrations", "The registrations that this node holds.")
      .sample(R"(origin="self")", own)
      .sample(R"(origin="others")", all - std::min(own, all));

  out.begin("dead_letters_total", "The messages that were not delivered.");
  if (const auto kernel = current->kernel.lock()) {
    for (std::size_t i = 0; i < dead_letter_reasons; ++i) {
      const auto reason = static_cast<dead_letter_reason>(i);
      out.sample(metric_label("reason", to_string(reason)), kernel->dead_letter_sink().count(reason));
    }
  }

  std::size_t outgoing_bytes = 0;
  const auto over = current->shared_transport.lock();
  for (const auto& [name, link] : current->links.with([](const auto& links) { return links; })) {
    const std::size_t in_flight_bytes = over ? over->in_flight_bytes(link->settings().address, channel::actors) : 0;
    // Take the maximum, not the sum, because a link still holds the messages that are queued in the transport.
    outgoing_bytes += std::max(link->held_bytes(), in_flight_bytes);
  }
  out.begin("queued_bytes", "The size of the messages that wait to be sent, and of the frames that wait to be read.")
      .sample(R"(direction="out")", outgoing_bytes)
      .sample(R"(direction="in")", current->inbox.mailbox_bytes());

  std::vector<lease_holder_metrics> lease_holders;
  for (const auto& source : metric_sources_.with([](const auto& sources) { return sources; })) {
    lease_holders.push_back(source());
  }
  write_lease_holders(out, std::move(lease_holders));
  if (const auto kernel = current->kernel.lock()) write_actor_metrics(out, *kernel);
  return out.take();
}

}  // namespace muster::cluster
