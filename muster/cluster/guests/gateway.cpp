#include "muster/cluster/guests/gateway.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/guests/gateway_actor.hpp"
#include "muster/cluster/node_names.hpp"

namespace muster::cluster::guests {
namespace {

/// Returns the options for a member's links to guests. Their limits are tighter, so that a hung guest cannot use much
/// of a member's memory or delay its shutdown for long.
options for_links_to_guests(options settings) {
  constexpr std::size_t frames_per_guest = 4;
  settings.waiting_bytes_max = frames_per_guest * std::max(settings.frame_bytes_max, options{}.frame_bytes_max);
  settings.drain_timeout = std::min<duration>(settings.drain_timeout, std::chrono::milliseconds{500});
  return settings;
}

}  // namespace

gateway::gateway(actor_system& system, options settings, std::weak_ptr<node_state> member)
    : system_{system}, options_{for_links_to_guests(std::move(settings))} {
  shared_.with([&](shared& locked) { locked.member = std::move(member); });
}

std::shared_ptr<relay> gateway::running() const {
  return shared_.with([](const shared& locked) { return locked.running; });
}

std::shared_ptr<relay> gateway::start() {
  return shared_.with([&](shared& locked) -> std::shared_ptr<relay> {
    if (locked.running) return locked.running;
    const auto member = locked.member.lock();
    const auto members = member ? member->members.with([](const auto& snapshot) { return snapshot; }) : nullptr;
    if (!members) return nullptr;
    const auto links = std::make_shared<node_state>();
    links->configure(system_, options_, member->codecs);
    const auto incoming = arrivals::make(system_, links, member->codecs);
    if (!incoming) return nullptr;
    auto ways = std::make_shared<relay>(system_, options_, members->self, member, links, *incoming);
    const auto spawned = system_.try_spawn_system<gateway_actor>(
        {.name = fmt::format("cluster/gateway-{}", system_.kernel()->next_unique_number()), .is_brief = true},
        std::ref(system_), options_, members->self, member, ways, *incoming);
    if (!spawned) return nullptr;
    links->inbox.open(*spawned);
    return locked.running = std::move(ways);
  });
}

void gateway::stop() {
  const auto ways = shared_.with([](shared& locked) { return std::exchange(locked.running, nullptr); });
  if (!ways) return;
  ways->dismiss_all("the member has left its cluster");
  if (const auto link_actor = ways->links()->inbox.close()) system_.stop(link_actor);
}

void gateway::close() {
  shared_.with([](shared& locked) { locked.member.reset(); });
  stop();
}

bool gateway::handle_frame(std::string_view connection, byte_view frame, std::string_view certificate_name) {
  const auto received = decode_signal(frame);
  if (!received) return false;
  const bool is_from_guest = is_guest_name(received->from.name);
  if (is_from_guest ? connection.empty() : !allows_name(certificate_name, received->from.name)) return false;
  const auto ways = received->content.kind == signal_kind::to_guest ? running() : start();
  if (!ways) return true;
  is_from_guest ? ways->handle_from_guest(std::string{connection}, *received, certificate_name)
                : ways->handle_from_member(*received);
  return true;
}

void gateway::handle_guest_connection_ended(std::string_view connection) const {
  if (const auto ways = running()) ways->handle_guest_connection_ended(connection);
}

std::shared_ptr<peer_link> gateway::link_to(const actor_node& guest) {
  const auto ways = start();
  return ways ? ways->link_to(guest) : nullptr;
}

bool gateway::tell(node_message&& message) const {
  const auto ways = running();
  return ways && ways->links()->inbox.tell(std::move(message));
}

void gateway::handle_effects(const node_core& core, const ready& effects) {
  if (effects.registrations.new_identity) return stop();  // after a rejoin, the old links to guests are invalid
  const bool has_member_update = effects.members_changed || !effects.registrations.nodes.empty();
  const auto ways = has_member_update || !effects.registrations.changes.empty() ? running() : nullptr;
  if (!ways || ways->connection_count() == 0) return;
  if (core.view() != view_state::complete) return ways->dismiss_all("the member has lost contact with its cluster");
  tell(node_input::about_guests{cluster_changed{has_member_update ? std::optional{list_members(core)} : std::nullopt,
                                                effects.registrations.changes}});
}

void gateway::finish_sending(std::function<void()> on_done) const {
  const auto ways = running();
  ways ? ways->links()->inbox.tell_with_callback<node_input::finish_sending>(std::move(on_done)) : on_done();
}

bool gateway::has_callers() const {
  const auto ways = running();
  return ways && ways->links()->links.with([](const auto& links) { return !links.empty(); });
}

gateway_metrics gateway::metrics() const {
  const auto ways = running();
  if (!ways) return {.limit = options_.guests_max};
  return {ways->connection_count(), options_.guests_max, ways->refusal_count(), ways->backlog_bytes()};
}

}  // namespace muster::cluster::guests
