#include "muster/cluster/guests/relay.hpp"

#include <algorithm>
#include <utility>

#include "muster/cluster/guests/refusals.hpp"
#include "muster/cluster/messaging/link_arrivals.hpp"
#include "muster/cluster/messaging/link_driver.hpp"
#include "muster/cluster/node_names.hpp"

namespace muster::cluster::guests {
namespace {

constexpr std::size_t contacts_max = 100'000;
constexpr duration seek_timeout = std::chrono::seconds{5};
/// Frames of the guest protocol are not sent while a connection has more than this many bytes queued. The rest of its
/// queue is reserved for the members' own traffic.
constexpr std::size_t queued_bytes_max = std::size_t{2} * 1024 * 1024;

/// A guest that calls an unconfirmed address must have a seed in common with this member, or a gateway in its cluster.
bool is_related(const signal& hello, const std::vector<std::string>& own_seeds, const member_snapshot& cluster) {
  const std::string seeds{hello.body.begin(), hello.body.end()};
  const auto is_shared = [&](const std::string& seed) { return seeds.contains(seed + '\n'); };
  const auto was_gateway = [&](const member& one) { return one.node.name == hello.member; };
  return seeds.empty() || std::ranges::any_of(own_seeds, is_shared) ||
         std::ranges::any_of(cluster.members, was_gateway);
}

}  // namespace

relay::relay(const actor_system& system, options settings, actor_node self, std::shared_ptr<node_state> member,
             std::shared_ptr<node_state> links, std::shared_ptr<const arrivals> incoming)
    : system_{system},
      options_{std::move(settings)},
      self_{std::move(self)},
      member_{std::move(member)},
      links_{std::move(links)},
      arrivals_{std::move(incoming)} {}

// --- guests' connections ---

void relay::handle_from_guest(const std::string& connection, const received_signal& received,
                              std::string_view certificate_name) {
  const signal& content = received.content;
  if (content.kind == signal_kind::hello) {
    if (const std::string reason = admit(connection, received, certificate_name); !reason.empty()) {
      ++refusal_count_;
      return refuse(connection, content.guest, reason);
    }
  }
  const bool is_admitted = tables_.with([&](tables& locked) {
    const auto found = locked.connections.find(connection);
    if (found == locked.connections.end() || found->second.guest != content.guest) return false;
    found->second.expires_at = system_.now() + guest_connection_timeout;
    return true;
  });
  if (!is_admitted) return refuse(connection, content.guest, "the member no longer has a session for this guest");

  if (content.kind == signal_kind::hello || content.kind == signal_kind::ping) {
    write(connection, {signal_kind::welcome, content.visit, content.guest});
  } else if (content.kind != signal_kind::to_member && content.kind != signal_kind::bye) {
    return;
  } else if (content.member == self_.name) {
    take(content, contact::stage::direct, connection);
    if (content.kind == signal_kind::bye) handle_guest_connection_ended(connection);
  } else if (const auto link = member_->link_to(std::string{content.member})) {
    write(link->settings().address, content);
  }
}

std::string relay::admit(const std::string& connection, const received_signal& hello,
                         std::string_view certificate_name) {
  const std::string_view guest = hello.content.guest;
  if (hello.from.cluster != cluster_key_) {
    return fmt::format(
        "the member belongs to the cluster '{}', but this guest does not; correct --seed or cluster.name on this guest",
        options_.cluster);
  }
  if (!allows_name(certificate_name, guest)) {
    return fmt::format(
        "the certificate of '{}' does not allow the name '{}'; leave cluster.node-name unset on this guest",
        certificate_name, stem_of(guest));
  }
  if (member_->is_shutting_down || member_->was_asked_to_leave) return "it is leaving";
  const auto known = member_->members.with([](const auto& snapshot) { return snapshot; });
  if (known->view == view_state::gathering) return std::string{not_joined_refusal};
  if (known->view == view_state::cut_off) return "the member cannot reach a majority of its cluster";
  if (!is_related(hello.content, options_.seeds, *known)) {
    return "the seed's name does not resolve, and the member at its last address may belong to another cluster";
  }
  return tables_.with([&](tables& locked) -> std::string {
    if (locked.connections.size() >= options_.guests_max && !locked.connections.contains(connection)) {
      return fmt::format("the member has reached its limit of {} guests (cluster.guests-max)", options_.guests_max);
    }
    locked.connections.insert_or_assign(connection,
                                        open_connection{std::string{guest}, system_.now() + guest_connection_timeout});
    return {};
  });
}

void relay::refuse(const std::string& connection, std::string_view guest, std::string_view reason) {
  const bytes body{reason.begin(), reason.end()};
  write(connection, {.kind = signal_kind::refused, .guest = guest, .body = body});
  handle_guest_connection_ended(connection);
  if (const auto over = member_->shared_transport.lock()) over->disconnect(connection);
}

void relay::handle_guest_connection_ended(std::string_view connection) {
  tables_.with([&](tables& locked) { locked.connections.erase(std::string{connection}); });
}

void relay::dismiss(const std::string& guest, std::string_view reason) {
  if (const std::string connection = connection_of(guest); !connection.empty()) refuse(connection, guest, reason);
}

void relay::dismiss_all(std::string_view reason) {
  for (const auto& [connection, open] : tables_.with([](const tables& locked) { return locked.connections; })) {
    refuse(connection, open.guest, reason);
  }
}

std::string relay::connection_of(std::string_view guest) const {
  return tables_.with([&](const tables& locked) -> std::string {
    const auto found = locked.contacts.find(guest);
    if (found == locked.contacts.end() || found->second.way != contact::stage::direct) return {};
    const auto connection = locked.connections.find(found->second.address);
    return connection != locked.connections.end() && connection->second.guest == guest ? connection->first
                                                                                       : std::string{};
  });
}

bool relay::is_gateway_of(const std::string& guest, std::uint64_t visit) const {
  return tables_.with([&](const tables& locked) {
    const auto found = locked.contacts.find(guest);
    return found != locked.contacts.end() && found->second.visit == visit &&
           locked.connections.contains(found->second.address);
  });
}

std::size_t relay::connection_count() const {
  return tables_.with([](const tables& locked) { return locked.connections.size(); });
}

// --- contacts ---

void relay::handle_from_member(const received_signal& received) {
  const signal& content = received.content;
  const auto sender = member_->link_to(std::string{received.from.name});
  if (!sender || received.from.cluster != cluster_key_) return;
  if (content.kind != signal_kind::to_guest) return take(content, contact::stage::relayed, sender->settings().address);
  if (const std::string connection = connection_of(content.guest); !connection.empty()) write(connection, content);
}

void relay::take(const signal& content, contact::stage way, const std::string& address) {
  const actor_node guest{std::string{content.guest}, node_incarnation{content.guest_incarnation}};
  const bool leaves = content.kind == signal_kind::bye;
  const contact::stage former_way = tables_.with([&](tables& locked) {
    contact* const known = add_contact(locked, guest);
    if (known == nullptr || known->way == contact::stage::left) return contact::stage::left;
    known->expires_at = system_.now() + contact_timeout;
    // Keep the current route if this frame is a late one from an earlier session of the guest.
    if (content.visit < known->visit) return known->way;
    known->visit = content.visit;
    known->address = address;
    return std::exchange(known->way, leaves ? contact::stage::left : way);
  });
  const auto link = former_way != contact::stage::left ? links_->link_to(guest) : nullptr;
  if (!link) return;
  if (leaves) links_->inbox.tell(node_input::about_guests{guest_left{guest}});
  if (link->packet_in(content.body)) {
    (void)receive_packet(*arrivals_, content.body, /*authenticated_name=*/{});
  } else if (former_way == contact::stage::sought) {
    links_->inbox.tell(node_input::flush_link{link});
  }
}

relay::contact* relay::add_contact(tables& locked, const actor_node& guest) const {
  if (const auto found = locked.contacts.find(guest.name); found != locked.contacts.end()) return &found->second;
  auto link_actor = links_->inbox.actor();
  if (!link_actor || locked.contacts.size() >= contacts_max) return nullptr;
  links_->links.with([&](node_state::link_map& links) {
    links.try_emplace(guest.name, make_link(options_, *links_, std::move(link_actor), self_, {guest, guest.name},
                                            std::make_unique<quota>(options_, backlog_bytes_)));
  });
  return &locked.contacts.emplace(guest.name, contact{.guest = guest, .expires_at = system_.now() + seek_timeout})
              .first->second;
}

std::shared_ptr<peer_link> relay::link_to(const actor_node& guest) {
  if (auto link = links_->link_to(guest)) return link;
  const bool is_new = tables_.with(
      [&](tables& locked) { return !locked.contacts.contains(guest.name) && add_contact(locked, guest) != nullptr; });
  if (is_new) seek(guest.name);
  return links_->link_to(guest);
}

void relay::seek(const std::string& guest) const {
  const auto members = member_->members.with([](const auto& snapshot) { return snapshot; });
  for (const member& other : members->members) {
    if (!other.is_reachable || !member_->link_to(other.node)) continue;
    write(other.address, {.kind = signal_kind::to_guest, .guest = guest, .member = self_.name});
  }
}

send_outcome relay::send(const std::string& guest, byte_view frame) {
  const std::string address = tables_.with([&](const tables& locked) -> std::string {
    const auto found = locked.contacts.find(guest);
    if (found == locked.contacts.end()) return {};
    const contact& known = found->second;
    return known.way == contact::stage::relayed || locked.connections.contains(known.address) ? known.address : "";
  });
  if (address.empty()) return send_outcome::refused;
  return write(address, {.kind = signal_kind::to_guest, .guest = guest, .member = self_.name, .body = frame});
}

send_outcome relay::write(const std::string& address, const signal& content) const {
  const auto over = member_->shared_transport.lock();
  if (!over || over->in_flight_bytes(address, channel::actors) > queued_bytes_max) return send_outcome::refused;
  return over->send(address, channel::actors, encode_signal(cluster_key_, self_, content));
}

std::vector<actor_node> relay::sweep() {
  const instant now = system_.now();
  std::vector<std::pair<std::string, std::string>> silent;
  std::vector<std::string> missing;
  std::vector<actor_node> forgotten;
  tables_.with([&](tables& locked) {
    for (const auto& [connection, open] : locked.connections) {
      if (open.expires_at <= now) silent.emplace_back(connection, open.guest);
    }
    for (auto next = locked.contacts.begin(); next != locked.contacts.end();) {
      contact& known = next->second;
      if (known.way == contact::stage::left && known.expires_at <= now) {
        next = locked.contacts.erase(next);
        continue;
      }
      if (known.expires_at <= now) {
        // Keep the guest's entry until the next `sweep`, so that its old link is closed before it can get a new link.
        known.way = contact::stage::left;
        forgotten.push_back(known.guest);
      }
      if (known.way == contact::stage::sought) missing.push_back(known.guest.name);
      ++next;
    }
  });
  for (const auto& [connection, guest] : silent) {
    refuse(connection, guest, "the member has closed the session, because this guest stopped sending heartbeats");
  }
  for (const std::string& guest : missing) seek(guest);
  return forgotten;
}

}  // namespace muster::cluster::guests
