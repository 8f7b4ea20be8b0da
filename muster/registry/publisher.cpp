#include "muster/registry/publisher.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "muster/config/programs/registry_settings.hpp"

namespace muster::registry {

publisher::publisher(std::string instance_name, replica_endpoints own, const replication_driver& driver, event_log& log)
    : instance_name_{std::move(instance_name)},
      name_{own.objects.name},
      own_{std::move(own)},
      driver_{driver},
      log_{log},
      own_objects_{std::make_shared<const locator::well_known>()},
      replicas_{std::make_shared<const replica_list>()} {}

void publisher::start(observer on_published) {
  on_published_ = std::move(on_published);
  const auto& known = driver_.replica().known_replicas();
  if (std::ranges::find(known, config::master_replica_name, &replication::replica_info::name) != known.end()) {
    last_master_name_ = config::master_replica_name;
  }
  republish();
}

void publisher::republish() {
  const auto& replica = driver_.replica();
  auto now = std::make_shared<published_state>();
  now->view.state = driver_.machine().published();
  now->view.builtins = own_objects_;
  now->view.running = nodes_.activity;
  now->nodes = nodes_;
  now->replicas = replicas_;
  now->role = replica.own_role();
  now->is_serving = driver_.is_serving();
  now->accepts_changes = replica.accepts_changes();
  if (now->role == replication::role::master) {
    // A read-only master counts as the master. A master that has stepped down does not.
    const auto phase = replica.current_phase();
    if (phase == replication::phase::serving || phase == replication::phase::read_only) now->master_name = name_;
  } else if (const auto master = replica.current_master()) {
    now->master_name = master->name;
  }
  if (!now->master_name.empty()) last_master_name_ = now->master_name;
  now->last_master_name = last_master_name_;
  now->phase = replica.current_phase();
  now->term = replica.history().terms.current();
  now->serial = replica.history().last;
  now->trouble = trouble_ = replica.trouble();
  problems_.log_new(now->view.state, log_);
  on_published_(*now);
  current_.store(std::move(now), std::memory_order_release);
}

void publisher::republish_if_trouble_changed() {
  if (driver_.replica().trouble() != trouble_) republish();
}

void publisher::set_endpoints(replica_endpoints own) {
  own_ = std::move(own);
  set_replicas(replica_set_);
}

void publisher::set_nodes(const deployment::grid_state& nodes) {
  nodes_ = nodes;
  republish();
}

void publisher::set_replicas(std::shared_ptr<const replication::replica_set> replicas) {
  replica_set_ = std::move(replicas);
  auto list = std::make_shared<replica_list>();
  std::vector<locator::active_replica> active;
  for (std::size_t at = 0; replica_set_ && at < replica_set_->replicas.size(); ++at) {
    const auto& info = replica_set_->replicas[at];
    auto endpoints = decode_replica_endpoints(info.endpoints);
    if (!endpoints) {
      log_.write(event{severity::warning, "replica_card_unreadable"}
                     .with("replica", info.name)
                     .with("message", endpoints.error().message));
      continue;
    }
    endpoints->objects.name = info.name;
    endpoints->objects.is_master = at == 0 && replica_set_->master_first;
    active.push_back(endpoints->objects);
    list->replicas.push_back(std::move(*endpoints));
  }
  // The roster may lack this replica or show its old endpoints. That happens before this replica meets a master, while
  // its new endpoints spread, and after it has stepped down as a master. So this replica's entry always comes from
  // `own_`.
  const auto own = std::ranges::find(active, own_.objects.name, &locator::active_replica::name);
  auto self = own_;
  self.objects.is_master = driver_.replica().own_role() == replication::role::master;
  if (own == active.end()) {
    active.push_back(self.objects);
    list->replicas.push_back(std::move(self));
  } else {
    *own = self.objects;
    list->replicas[static_cast<std::size_t>(own - active.begin())] = std::move(self);
  }
  replicas_ = std::move(list);
  const auto last_master = endpoints_of_last_master();
  own_objects_ =
      locator::well_known::make(instance_name_, name_, active, last_master ? &last_master->objects : nullptr);
  republish();
}

std::optional<replica_endpoints> publisher::endpoints_of_last_master() const {
  const auto& known = driver_.replica().known_replicas();
  const auto found = std::ranges::find(known, config::master_replica_name, &replication::replica_info::name);
  if (found == known.end()) return std::nullopt;
  auto endpoints = decode_replica_endpoints(found->endpoints);
  return endpoints ? std::optional{*std::move(endpoints)} : std::nullopt;
}

}  // namespace muster::registry
