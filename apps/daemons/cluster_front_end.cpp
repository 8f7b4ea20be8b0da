#include "apps/daemons/cluster_front_end.hpp"

#include <algorithm>
#include "muster/config/endpoint_text.hpp"
#include "muster/net/cluster_address.hpp"
#include "muster/net/tls_context.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/runtime/join.hpp"

namespace muster::apps {
namespace {

/// The replica's default name in the cluster. With TLS, the members accept only the name in its certificate. An empty
/// name lets the node derive one from that.
std::string default_node_name(const config::property_map& properties, const std::string& replica_name) {
  const auto listen = net::expand_host_and_port(config::value_of(properties, "cluster.listen"), "ssl");
  const auto endpoints = config::parse_endpoints(listen, config::cluster_transports);
  const bool may_use_tls = endpoints && !endpoints->empty() && endpoints->front().is_encrypted();
  auto name = "registry-" + replica_name;
  if (const auto certified = may_use_tls ? net::own_certificate_name(properties).value_or(name) : name;
      certified != name) {
    name = certified == replica_name ? certified : "";
  }
  return actor_kernel::check_name("a node's name", name) ? name : "";
}

}  // namespace

result<std::unique_ptr<cluster_front_end>> cluster_front_end::join(const config::property_map& properties,
                                                                   const std::string& replica_name, event_log& log) {
  if (std::ranges::none_of(properties, [](const auto& entry) { return entry.first.starts_with("cluster."); })) {
    return nullptr;
  }
  const auto pool = os::actor_pool::make({.threads = 1, .name = "cluster", .tellers_help = false});
  if (!pool) return fail(pool.error());
  auto joined = std::make_unique<cluster_front_end>(actor_system_options{.runs_on = *pool, .log = &log});
  auto completed = properties;
  completed.try_emplace("cluster.rejoin", "true");
  completed.try_emplace("cluster.node-name", default_node_name(properties, replica_name));
  // The Ice ports may admit clients without a certificate, but the cluster's port never does.
  if (config::value_of(completed, "IceSSL.VerifyPeer") == "1") completed["IceSSL.VerifyPeer"] = "2";
  const auto node = cluster::try_join(joined->system_, {.properties = completed});
  if (!node) return fail(node.error());
  const auto keys = receptionist::try_start(joined->system_, *node, receptionist::options{}.configuration(properties));
  if (!keys) return fail(keys.error());
  joined->node_ = *node;
  joined->keys_ = *keys;
  return joined;
}

}  // namespace muster::apps
