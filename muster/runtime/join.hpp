#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/node.hpp"
#include "muster/config/arbiter_options.hpp"
#include "muster/config/property_map.hpp"

namespace muster::cluster {

/// Options for joining a cluster:
///
///     muster::actor_system system{"shop", {.runs_on = *muster::os::actor_pool::make({})}};
///     auto cluster = muster::cluster::join(system, {.seeds = {"10.0.0.1:4070"}});
///
/// Most options can also be set through `properties`. If both are set, the option wins. The comments below omit the
/// prefix of a property's name: `node-name` stands for `cluster.node-name`. docs/reference/actor-properties.md lists
/// all properties.
struct join_options {
  /// This node's name, unique in the cluster (`node-name`). The default is the actor system's node name, if set, or
  /// else the host name with a random suffix. With TLS it is the certificate's name with such a suffix.
  std::string name{};
  /// The cluster's name (`name`). The default is the actor system's name. Nodes of other clusters are refused.
  std::string cluster{};
  /// Where this node listens (`listen`); by default at any free port of the loopback address. An address is written
  /// "10.0.0.1:4070", which uses TLS if an `IceSSL.*` property is set, or as endpoints: "ssl -h 10.0.0.1 -p 4070".
  std::string listen{};
  /// The endpoints at which other nodes reach this one, if they differ from `listen` (`published`).
  std::string published{};
  /// Endpoints of nodes to join (`seeds`, comma-separated). They may include this node. A host name stands for all its
  /// addresses and is resolved at each attempt to join. `service:NAME` stands for the instances that the agent lists
  /// under NAME, and needs muster::client. Without seeds the node starts a new cluster.
  std::vector<std::string> seeds{};
  /// A file with more seeds, one per line; # starts a comment (`seeds-file`).
  std::string seeds_file{};
  /// The process's properties. `cluster.*` configures the node. `Ice.*` and `IceSSL.*` configure the transport and the
  /// proxies in messages. All others are ignored.
  config::property_map properties{};
  bytes meta{};  ///< the application's own data about this node, shown to all members; 256 bytes at most
  /// This node's roles, such as "worker" (`roles`, comma-separated). The roles and `meta` together must fit into
  /// the size limit of `meta`.
  std::vector<std::string> roles{};

  /// `probe-interval`: how often this node pings a member to detect failures.
  std::optional<duration> probe_interval{};
  std::optional<duration> removal_timeout{};  ///< `removal-timeout`: how long an unreachable node stays a member
  /// `keep-majority`: after a partition, only the side with the majority of the members keeps serving.
  std::optional<bool> keep_majority{};
  /// `only-from-origin`: accept a node's registrations only from that node, so that no member can forge the
  /// registrations of another. The default is true with TLS and false without.
  std::optional<bool> only_from_origin{};
  /// All other node settings. Properties and the other options override them, but seeds are added to `more.seeds`.
  options more{};

  /// Decodes messages from other nodes. The default decodes all message types that are registered in this process.
  /// With muster::runtime it creates an Ice communicator of its own to decode proxies and Slice class instances.
  std::shared_ptr<const inbound_codecs> codecs{};
  /// `rejoin`: if the node is forced to leave, it joins again by itself, unless another process has taken its name.
  std::optional<bool> rejoin{};
  /// `arbiter`: etcd or Kubernetes decides which side of a partition runs singletons and entities. The program must
  /// link muster::arbiter. A field that differs from its default overrides the corresponding property. The default key
  /// is "cluster-" followed by the cluster's name.
  muster::arbiter::options arbiter{};
  /// `arbiter.lease`: how long singletons and entities keep running without an answer from the arbiter.
  std::optional<duration> arbiter_lease{};
  /// `http`: the address at which to serve /metrics, /ready, /live and /actors, such as "*:9090". Disabled by default.
  std::string http{};
  /// The node is not ready until the program calls `muster::node::run` or `cluster::node::set_ready`. Until then it
  /// takes no singleton or entity from another host.
  bool holds_readiness{false};
  /// `guest`: the node calls the cluster's actors without becoming a member. It does not listen, and cannot register
  /// actors.
  std::optional<bool> guest{};
};

/// Makes the system a cluster node. The call returns as soon as the node listens, and the node is usable from
/// then on. Joining continues in the background until it succeeds; `node::subscribe` reports the success. A system may
/// join again, under the same name, after its node has left the cluster.
///
/// The node lives as long as the system, even if the caller drops the returned pointer. Fails with `invalid_argument`
/// for a bad option or property, `already_exists` if the system is already a node or the port is in use, or `not_found`
/// for a missing file.
[[nodiscard]] result<std::shared_ptr<node>> try_join(actor_system& system, join_options settings);
/// Like `try_join`, but throws `refused`.
[[nodiscard]] std::shared_ptr<node> join(actor_system& system, join_options settings = {});

}  // namespace muster::cluster
