#include "muster/runtime/join.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/ascii.hpp"
#include "muster/cluster/join_guard.hpp"
#include "muster/config/arbiter_connector.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/message/inbound.hpp"
#include "muster/net/cluster_address.hpp"
#include "muster/net/sockets.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/entropy.hpp"
#include "muster/os/host_addresses.hpp"
#include "muster/os/name_resolver.hpp"
#include "muster/runtime/address_follower.hpp"
#include "muster/runtime/ice_support.hpp"
#include "muster/runtime/join_plan.hpp"
#include "muster/runtime/named_seeds.hpp"
#include "muster/runtime/node_pages.hpp"
#include "muster/runtime/service_seeds.hpp"

namespace muster::cluster {
namespace {

/// Forwards events to an actor system's log. This object may outlive the system; it then drops the events.
class system_log final : public event_log {
 public:
  explicit system_log(std::shared_ptr<actor_kernel::kernel_state> kernel) : kernel_{std::move(kernel)} {}
  [[nodiscard]] bool wants(severity) const noexcept override { return true; }
  void write(const event& entry) override { kernel_->write(entry); }

 private:
  const std::shared_ptr<actor_kernel::kernel_state> kernel_;
};

constexpr std::string_view loopback_remedy =
    "is on another machine, but this node listens only on loopback, where no answer can reach it; set --listen "
    "(cluster.listen) to an address of this machine";

/// Fails if the node listens on the default loopback address while all its seeds are on other machines, so that it
/// could never join. A seed that is a host name or a service is checked later, when it is resolved.
result<void> check_seeds_can_answer(const join_plan& plan) {
  const auto is_elsewhere = [](const std::string& seed) {
    return !is_service_seed(seed) && !os::may_be_own_address(*config::parse_endpoints(seed).value().front().host);
  };
  const auto& seeds = plan.node.seeds;
  if (!plan.has_default_address || seeds.empty() || !std::ranges::all_of(seeds, is_elsewhere)) return {};
  return fail(errc::invalid_argument, "the seed '{}' {}", seeds.front(), loopback_remedy);
}

/// The hosts on which the node listens, and those that it publishes.
std::set<std::string> own_hosts_of(const net::transport_options& transport) {
  std::set<std::string> out;
  for (const auto& text : {transport.listen, transport.published}) {
    for (const auto& endpoint : config::parse_endpoints(text).value_or(std::vector<config::endpoint_text>{})) {
      out.insert(endpoint.host.value_or(config::value_of(transport.properties, "Ice.Default.Host")));
    }
  }
  return out;
}

/// Returns the function that resolves the seeds' host names. Also starts a background check that this node's own host
/// names do not resolve to loopback.
named_seeds::lookup make_lookup(const join_plan& plan, std::shared_ptr<event_log> log) {
  auto own_names = own_hosts_of(plan.transport_options);
  std::erase_if(own_names, std::not_fn(os::is_network_name));
  const auto resolver = std::make_shared<os::name_resolver>();
  for (const auto& name : own_names) {
    resolver->look_up(name, [name, log](const result<std::vector<std::string>>& found) {
      const auto warning = found ? os::loopback_warning(name, *found) : std::nullopt;
      if (warning) {
        log->write(event{severity::warning, "name_is_loopback"}
                       .with("why", *warning)
                       .with("message",
                             "other machines may not reach this node, because its host name resolves to loopback; "
                             "correct /etc/hosts, or use an IP address"));
      }
    });
  }
  return [resolver, log = std::move(log), may_warn = std::make_shared<std::atomic<bool>>(plan.has_default_address)](
             const std::string& host, named_seeds::lookup_done on_done) {
    resolver->resolve(host, [=, on_done = std::move(on_done)](const os::resolution& found) {
      if (found.usable() && *may_warn && std::ranges::none_of(found.addresses, os::may_be_own_address) &&
          may_warn->exchange(false)) {
        log->write(event{severity::warning, "seed_cannot_answer"}
                       .with("why", fmt::format("the seed '{}' {}", host, loopback_remedy))
                       .with("message",
                             "the seed cannot connect back to this node; set --listen to an address that other "
                             "machines can reach"));
      }
      on_done(found);
    });
  };
}

/// Creates the client for the configured arbiter. Returns null if no arbiter is set.
result<std::unique_ptr<arbiter::port>> connect_arbiter(const arbiter::options& settings, duration lease) {
  if (settings.kind.empty()) return nullptr;
  if (&muster_arbiter_connector == nullptr) {
    return fail(
        errc::invalid_argument,
        "cluster.arbiter.kind is '{}', but this program does not link muster::arbiter (pkg-config: muster-arbiter)",
        settings.kind);
  }
  auto port = muster_arbiter_connector()(settings, lease);
  if (!port) return fail(port.error().code, "cluster.arbiter: {}", port.error().message);
  return port;
}

/// Warns of properties whose prefix differs from a known one only in case. Unknown prefixes are not errors, because
/// such properties may belong to the program itself.
void warn_of_wrong_case(actor_system& system, const config::property_map& properties) {
  for (const auto& [key, value] : properties) {
    for (const std::string_view prefix : {"cluster.", "Ice.", "IceSSL."}) {
      if (key.starts_with(prefix) || !in_lower_case(key).starts_with(in_lower_case(prefix))) continue;
      system.write(
          event{severity::warning, "property_in_wrong_case"}
              .with("key", key)
              .with("must_begin_with", prefix)
              .with("message", "the property is ignored, because its prefix is case-sensitive; correct the prefix"));
    }
  }
}

}  // namespace

result<std::shared_ptr<node>> try_join(actor_system& system, join_options settings) {
  warn_of_wrong_case(system, settings.properties);
  auto codecs = std::move(settings.codecs);
  constexpr std::uint64_t suffix_count = 1U << 24U;  // six hexadecimal digits
  const ice_support* const ice = &muster_ice_support != nullptr ? muster_ice_support() : nullptr;
  auto plan = plan_join(std::move(settings), {.system = system.name(),
                                              .node = system.node().name,
                                              .host = os::host_name(),
                                              .unique_suffix = fmt::format("{:06x}", os::entropy_seed() % suffix_count),
                                              .has_ice = ice != nullptr});
  if (!plan) return fail(std::move(plan).error());
  for (const auto& [key, meant] : plan->intended_keys) {
    system.write(event{severity::warning, "property_ignored"}
                     .with("key", key)
                     .with("probably_meant", meant)
                     .with("message", "the node ignores this property; if it is meant for the node, correct its name"));
  }
  if (auto usable = check_seeds_can_answer(*plan); !usable) return fail(std::move(usable).error());
  if (auto names = message::check_message_names(); !names) return fail(std::move(names).error());
  // Guests may use at most half of the sockets, which leaves file descriptors for the members and for the program.
  plan->node.guests_max = std::min(plan->node.guests_max, net::sockets_max() / 2);
  if (ice == nullptr) {
    if (auto usable = check_without_ice(*plan); !usable) return fail(std::move(usable).error());
  }
  auto* const pool = dynamic_cast<os::actor_pool*>(&system.kernel()->executor());  // null for the user's own executor
  const auto poller = pool != nullptr ? pool->poller() : nullptr;
  if (!poller) return fail(poller.error());
  auto pages = open_pages(system, plan->http);
  if (!pages) return fail(std::move(pages).error());
  auto arbiter_port = connect_arbiter(plan->arbiter, plan->node.arbiter_lease);
  if (!arbiter_port) return fail(std::move(arbiter_port).error());
  auto log = std::make_shared<system_log>(system.kernel());
  if (codecs == nullptr) {
    codecs = message::inbound_messages(ice != nullptr ? ice->make_streams(plan->transport_options.properties, log)
                                                      : nullptr);
  }
  result<listed_seeds::source> listed;
  if (!plan->seed_service.empty()) listed = follow_service_seed(system, *plan, log);
  if (!listed) return fail(std::move(listed).error());
  const bool uses_tls = net::uses_tls(plan->transport_options);
  const auto guard = uses_tls || !plan->seed_names.empty() ? std::make_shared<join_guard>(uses_tls) : nullptr;
  if (uses_tls) plan->transport_options.join_guard = guard;
  const bool may_move = plan->node.rejoin && plan->transport_options.published.empty() &&
                        std::ranges::any_of(own_hosts_of(plan->transport_options), net::is_wildcard);
  // Let only `make_transport` own these addresses. When the node can no longer rejoin, that function is destroyed and
  // frees them, which stops the `address_follower`.
  const auto addresses = may_move ? std::make_shared<address_follower::addresses_at_start>() : nullptr;
  auto make_transport = [log, ice, addresses, guard, seeds = plan->node.seeds, listed = *std::move(listed),
                         readers = *poller, options = plan->transport_options, names = plan->seed_names,
                         look_up = make_lookup(*plan, log)]() -> result<std::shared_ptr<transport>> {
    if (addresses) addresses->with([](auto& known) { known = os::read_local_network().external; });
    auto made = ice != nullptr && !options.is_guest
                    ? ice->make_transport(options, *log, readers)
                    : result<std::shared_ptr<transport>>{net::make_socket_transport(options, *log, readers)};
    if (!made) return fail(std::move(made).error());
    auto named = std::make_shared<named_seeds>(log, *std::move(made), names, look_up, seeds, guard);
    if (listed.seed.empty()) return named;
    return std::make_shared<listed_seeds>(std::move(named), listed);
  };
  auto first_transport = make_transport();
  if (!first_transport) return fail(std::move(first_transport).error());
  auto joined = try_join(system, std::move(plan->node),
                         attachment{.over = *std::move(first_transport),
                                    .codecs = std::move(codecs),
                                    .wall_clock_ms = static_cast<std::uint64_t>(os::wall_clock_ms()),
                                    .seed = os::entropy_seed(),  // for random numbers; not a seed node
                                    .make_transport = std::move(make_transport),
                                    .arbiter = *std::move(arbiter_port),
                                    .join_guard = guard});
  if (!joined) return joined;
  if (addresses) {
    // Ignore the result, because the spawn fails only if the system is shutting down.
    (void)system.try_spawn_system<address_follower>(
        {.name = fmt::format("cluster/address-follower-{}", (*joined)->self().incarnation)}, std::ref(system), *joined,
        std::weak_ptr{addresses});
  }
  if (pool != nullptr && plan->slow_turn) pool->set_slow_turn(*plan->slow_turn);
  if (*pages) serve_pages(system, *joined, *std::move(pages));
  return joined;
}

std::shared_ptr<node> join(actor_system& system, join_options settings) {
  auto cluster_node = try_join(system, std::move(settings));
  if (!cluster_node) throw refused{std::move(cluster_node).error()};
  return *std::move(cluster_node);
}

}  // namespace muster::cluster
