#include "muster/grid/node/own_grid.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/node/protocol/message_codec.hpp"

namespace muster::grid_node {
namespace {

constexpr std::size_t known_replicas_max = 128;
constexpr duration store_retry_delay = std::chrono::seconds{5};

bool share_a_host(const catalog::encoded_proxy& left, const catalog::encoded_proxy& right) {
  const auto left_endpoints = ip_endpoints_of(left.view());
  return std::ranges::any_of(ip_endpoints_of(right.view()), [&](const catalog::ip_endpoint& endpoint) {
    return std::ranges::count(left_endpoints, endpoint.host, &catalog::ip_endpoint::host) != 0;
  });
}

/// A name alone proves nothing, because most grids have a `Master`. The internal port may change at each start.
bool is_in_place_of(const node_protocol::replica_address& other, const node_protocol::replica_address& known) {
  if (other.name == known.name) return share_a_host(other.internal, known.internal);
  return catalog::endpoints_text(other.internal.view()) == catalog::endpoints_text(known.internal.view());
}

}  // namespace

bool names_another_grid(const std::vector<std::string>& configured, const node_protocol::known_grid& grid) {
  auto known = grid.configured;
  for (const auto& replica : grid.replicas) {
    for (const auto& endpoint : ip_endpoints_of(replica.client.view())) {
      known.push_back(fmt::format("{}:{}", endpoint.host, endpoint.port));
    }
  }
  return !configured.empty() && std::ranges::find_first_of(configured, known) == configured.end();
}

own_grid::own_grid(context& shared) : shared_{shared}, current_{shared.settings.grid} {
  const auto& configured = shared.settings.locator_addresses;
  if (current_) is_stored_ = std::exchange(current_->configured, configured) == configured;
}

std::optional<uuid> own_grid::database() const { return current_ ? std::optional{current_->database} : std::nullopt; }

void own_grid::join(const uuid& new_database) {
  if (current_) {
    shared_.effects.events.push_back(
        event{severity::warning, "grid_changed"}
            .with("database", new_database)
            .with("message", fmt::format("the node leaves the grid with database {}", current_->database)));
  }
  current_ = {.database = new_database, .configured = shared_.settings.locator_addresses};
  replaced_.clear();
  is_stored_ = false;
}

void own_grid::set_replicas(const std::vector<node_protocol::member>& all) {
  if (all.size() > known_replicas_max || current_->replicas == all) return;
  current_->replicas = all;
  is_stored_ = false;
}

void own_grid::add_replicas(const std::vector<node_protocol::replica_address>& active) {
  auto& known = current_->replicas;
  for (const auto& replica : active) {
    replaced_.erase(replica.name);
    const auto found = std::ranges::find(known, replica.name, [](const auto& one) { return one.address.name; });
    if (found == known.end() ? known.size() == known_replicas_max : found->address == replica) continue;
    (found == known.end() ? known.emplace_back() : *found).address = replica;
    is_stored_ = false;
  }
}

const node_protocol::known_history& own_grid::history() const {
  static const node_protocol::known_history unknown;
  return current_ ? current_->history : unknown;
}

void own_grid::set_history(const node_protocol::replica_status& source, bool concerns_servers) {
  auto& known = current_->history;
  const auto serial = source.terms.empty() ? 0 : source.log_position.serial;
  if (known.terms != source.terms || (concerns_servers && serial != stored_serial_)) is_stored_ = false;
  known = {source.terms, serial};
}

std::vector<std::string> own_grid::replicas_apart_from(const std::string& name,
                                                       const node_protocol::replica_status& status) const {
  std::vector<std::string> out;
  for (const auto& known : current_->replicas) {
    const auto& other = known.address.name;
    if (other != name && std::ranges::count(status.replicas, other, &node_protocol::replica_address::name) == 0) {
      out.push_back(other);
    }
  }
  return out;
}

void own_grid::note_stranger(const node_protocol::replica_status& status) {
  for (const auto& known : current_->replicas) {
    const auto takes_its_place = [&](const auto& other) { return is_in_place_of(other, known.address); };
    if (std::ranges::none_of(status.replicas, takes_its_place)) continue;
    replaced_[known.address.name] = status.log_position.database;
  }
}

std::vector<std::string> own_grid::replicas_not_replaced(const std::string& stranger,
                                                         const uuid& other_database) const {
  std::vector<std::string> out;
  for (const auto& known : current_->replicas) {
    const auto& name = known.address.name;
    // The only configured address may be a name that now leads to a new machine.
    if (name == stranger && current_->configured.size() == 1) continue;
    const auto found = replaced_.find(name);
    if (found == replaced_.end() || found->second != other_database) out.push_back(name);
  }
  return out;
}

void own_grid::store() {
  if (is_stored_ || ticket_ || shared_.now < retry_at_) return;
  is_stored_ = true;
  stored_serial_ = history().serial;
  ticket_ = ++shared_.last_ticket;
  shared_.effects.actions.push_back({/*server=*/{}, *ticket_, store_grid{node_protocol::encode_known_grid(*current_)}});
}

bool own_grid::handle(const action_done& done) {
  if (done.ticket != ticket_) return false;
  ticket_.reset();
  const auto failure = done.failure ? done.failure->message : "";
  if (std::exchange(logged_failure_, failure) != failure && done.failure) {
    shared_.effects.events.push_back(event{severity::warning, "grid_not_stored"}.with("message", failure));
  }
  if (done.failure) {
    is_stored_ = false;
    retry_at_ = shared_.now + store_retry_delay;
  }
  return true;
}

}  // namespace muster::grid_node
