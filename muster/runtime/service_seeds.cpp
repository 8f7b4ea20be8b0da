#include "muster/runtime/service_seeds.hpp"

#include <algorithm>
#include <utility>

#include "muster/cluster/wire/path_messages.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/config/service_follower.hpp"
#include "muster/net/cluster_address.hpp"
#include "muster/net/sockets.hpp"

namespace muster::cluster {
namespace {

std::vector<config::endpoint_text> endpoints_at(const std::string& address) {
  return config::parse_endpoints(address, config::cluster_transports).value_or(std::vector<config::endpoint_text>{});
}

/// Returns the endpoints under which the agent may list the node at `address`. A node has an endpoint for each address
/// of its machine, and the agent lists one of them.
std::vector<std::string> listed_names_of(const std::string& address) {
  std::vector<std::string> out;
  for (const auto& one : endpoints_at(address)) {
    out.push_back(net::format_endpoint(one.transport, one.host.value_or(""), one.port));
  }
  return out;
}

/// Turns a service's instances into addresses of nodes. Only the node's actor calls it.
class instance_reader {
 public:
  instance_reader(actor_system& system, const join_plan& plan, std::shared_ptr<event_log> log,
                  config::instance_list instances)
      : system_{system},
        log_{std::move(log)},
        instances_{std::move(instances)},
        seed_{std::string{service_seed_prefix} + plan.seed_service},
        listen_{endpoints_at(plan.transport_options.listen).front()},
        may_move_{plan.node.rejoin && plan.transport_options.published.empty()},
        has_default_address_{plan.has_default_address} {
    const auto host = listen_.host.value_or("*");
    if (net::is_wildcard(host)) wildcard_ = host == "0.0.0.0" ? host : "::";
  }

  std::vector<std::string> operator()(const std::string& own_address) {
    const auto instances = instances_();
    if (!instances) return {};  // the list is unavailable, and the agent's client has logged why
    warn_if_unjoinable(*instances);
    const auto own = own_address.empty() ? listen_ : endpoints_at(own_address).front();  // a guest has no address
    const auto own_names = listed_names_of(own_address);
    const auto own_hosts = wildcard_.empty() ? std::vector<std::string>{} : net::interface_addresses(wildcard_);
    std::vector<std::string> out;
    for (const auto& instance : *instances) {
      const auto port = std::to_string(instance.port);
      const auto address = net::format_endpoint(own.transport, instance.address, port);
      if (!net::parse_cluster_address(address)) continue;
      const bool is_published = std::ranges::count(own_names, address) != 0;
      const bool is_at_interface = port == own.port && std::ranges::count(own_hosts, instance.address) != 0;
      // Recognise this node at 127.0.0.1 too. A single-machine agent lists its programs at that address, although a
      // node that listens on a wildcard address does not publish it.
      const bool is_at_loopback = port == own.port && !wildcard_.empty() && instance.address == "127.0.0.1";
      if (is_at_interface && !is_published) move_to(instance.address);
      out.push_back(is_published || is_at_interface || is_at_loopback ? own_address : address);
    }
    return out;
  }

 private:
  /// Warns once if the seed's service keeps having no instances, or if its instances cannot reach this node.
  void warn_if_unjoinable(const std::vector<service_instance>& instances) {
    constexpr int empty_lists_max = 5;  // delays the warning, so that a program has time to register itself
    empty_lists_ = instances.empty() ? empty_lists_ + 1 : 0;
    if (empty_lists_ == empty_lists_max) {
      log_->write(
          event{severity::warning, "seed_not_found"}
              .with("seed", seed_)
              .with("why",
                    "the agent knows no instance of this service; run the program under the service's name, or let it "
                    "register itself with the agent")
              .with("message", "the seed's service has no instances; check its name in --seed (cluster.seeds)"));
    }
    const auto outer = std::ranges::find_if(instances, [](const service_instance& one) {
      return !config::endpoint_text{.transport = {}, .host = one.address, .port = {}}.is_loopback();
    });
    if (outer != instances.end() && std::exchange(has_default_address_, false)) {
      log_->write(
          event{severity::warning, "seed_cannot_answer"}
              .with("why", fmt::format(
                               "the seed '{}' has the address {}, but this node listens only on loopback; set --listen "
                               "(cluster.listen) to '*:PORT'",
                               seed_, outer->address))
              .with("message",
                    "the seed cannot connect back to this node; set --listen to an address that other machines can "
                    "reach"));
    }
  }

  /// Forces a rejoin at the new address. A running node cannot change its address, so its peers would keep replying to
  /// the old one.
  void move_to(const std::string& host) {
    if (!may_move_ || std::exchange(last_move_, host) == host) return;
    log_->write(event{severity::warning, "address_changed"}
                    .with("host", host)
                    .with("message",
                          "this machine's address has changed, so the node leaves its cluster and joins again at the "
                          "new address"));
    system_.stop(system_.find(node_path));
  }

  actor_system& system_;
  const std::shared_ptr<event_log> log_;
  const config::instance_list instances_;
  const std::string seed_;
  const config::endpoint_text listen_;
  const bool may_move_;
  bool has_default_address_;  ///< the node listens on the default loopback address; cleared after the warning about it
  std::string wildcard_;      ///< the wildcard address on which the node listens, if any
  std::string last_move_;
  std::int64_t empty_lists_{0};  ///< the number of consecutive empty lists
};

}  // namespace

result<listed_seeds::source> follow_service_seed(actor_system& system, const join_plan& plan,
                                                 const std::shared_ptr<event_log>& log) {
  auto seed = std::string{service_seed_prefix} + plan.seed_service;
  if (&muster_service_follower == nullptr) {
    return fail(errc::invalid_argument,
                "the seed '{}' needs the agent, but this program does not link muster::client (pkg-config: "
                "muster-client)",
                seed);
  }
  auto instances = muster_service_follower()(plan.seed_service, log);
  if (!instances) return fail(instances.error().code, "the seed '{}': {}", seed, instances.error().message);
  // Share the reader, so that its state survives a rejoin.
  const auto reader = std::make_shared<instance_reader>(system, plan, log, *std::move(instances));
  return listed_seeds::source{.seed = std::move(seed),
                              .list = [reader](const std::string& own_address) { return (*reader)(own_address); },
                              .names_of = listed_names_of};
}

}  // namespace muster::cluster
