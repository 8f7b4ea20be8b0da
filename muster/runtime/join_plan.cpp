#include "muster/runtime/join_plan.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <limits>
#include <string_view>
#include <utility>

#include <fmt/ranges.h>

#include "muster/actor/actor_address.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/base/service_instance.hpp"
#include "muster/base/trim.hpp"
#include "muster/base/url.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/config/property_reader.hpp"
#include "muster/membership/messages.hpp"
#include "muster/net/cluster_address.hpp"
#include "muster/net/tls_context.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/file.hpp"
#include "muster/os/name_resolver.hpp"
#include "muster/runtime/stray_settings.hpp"

namespace muster::cluster {
namespace {

constexpr std::string_view loopback = "tcp -h 127.0.0.1";
constexpr std::string_view loopback_with_tls = "ssl -h 127.0.0.1";
constexpr std::size_t seeds_file_bytes_max = std::size_t{1024} * 1024;
constexpr std::string_view blanks = " \t\r\n";

/// Splits at the separator, trims each piece and drops empty ones.
std::vector<std::string> split_trimmed(std::string_view text, std::string_view separators) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const auto end = std::min(text.find_first_of(separators), text.size());
    if (const auto piece = trim(text.substr(0, end), blanks); !piece.empty()) out.emplace_back(piece);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

result<std::vector<std::string>> read_seeds_file(const std::string& path) {
  const auto content = os::read_file(path, seeds_file_bytes_max);
  if (!content) {
    return fail(content.error().code, "the seeds file (cluster.seeds-file) cannot be read: {}",
                content.error().message);
  }
  std::vector<std::string> out;
  for (const auto& line : split_trimmed({reinterpret_cast<const char*>(content->data()), content->size()}, "\r\n")) {
    if (const auto seed = trim(std::string_view{line}.substr(0, line.find('#')), blanks); !seed.empty()) {
      out.emplace_back(seed);
    }
  }
  return out;
}

/// The name of a property that asks for TLS; empty if there is none.
std::string_view tls_property_in(const config::property_map& properties) {
  for (const auto& [name, value] : properties) {
    if (!value.empty() && (name.starts_with("IceSSL.") || (name == "Ice.Override.Secure" && value != "0"))) return name;
  }
  return {};
}

result<std::vector<std::string>> collect_seeds(std::vector<std::string> seeds, const std::vector<std::string>& more,
                                               const std::string& file) {
  seeds.append_range(more);
  if (file.empty()) return seeds;
  const auto file_seeds = read_seeds_file(file);
  if (!file_seeds) return fail(file_seeds.error());
  seeds.append_range(*file_seeds);
  return seeds;
}

/// Returns the default listen address: loopback, with TLS if a property asks for TLS. In a program with Ice, such
/// properties may be meant only for the proxies in messages, so the node uses TLS only if one of its seeds does.
std::string_view default_listen_for(const std::vector<std::string>& seeds, const config::property_map& properties,
                                    const joining_process& process) {
  if (tls_property_in(properties).empty()) return loopback;
  const auto uses_tls = [](const std::string& seed) {
    const auto parsed = net::parse_cluster_address(net::expand_host_and_port(seed, "ssl"));
    return parsed && parsed->is_encrypted;
  };
  return !process.has_ice || std::ranges::any_of(seeds, uses_tls) ? loopback_with_tls : loopback;
}

/// Adds each endpoint of `seed` to the plan as a separate seed, and records the host names that need resolving.
result<void> add_seed(const std::string& seed, bool is_encrypted, join_plan& plan) {
  const auto parsed = net::parse_cluster_address(seed);
  if (!parsed && !seed.contains(' ') && !split_authority(seed).port) {
    return fail(errc::invalid_argument, "the seed '{0}' has no port; write it as {0}:PORT", printable(seed));
  }
  if (!parsed) return fail(errc::invalid_argument, "the seed {}", parsed.error().message);
  if (parsed->is_encrypted != is_encrypted) {
    return fail(errc::invalid_argument, "the seed '{}' does not match this node, which listens {} TLS; use {}", seed,
                is_encrypted ? "with" : "without", is_encrypted ? "ssl or wss" : "tcp or ws");
  }
  const auto endpoints = config::parse_endpoints(parsed->text);
  for (const auto& endpoint : *endpoints) {
    auto address = net::format_endpoint(endpoint.transport, *endpoint.host, endpoint.port);
    if (std::ranges::contains(plan.node.seeds, address)) continue;
    if (!os::is_numeric_host(*endpoint.host)) {
      plan.seed_names.push_back({address, endpoint.transport, *endpoint.host, endpoint.port});
    }
    plan.node.seeds.push_back(std::move(address));
  }
  return {};
}

result<void> add_service_seed(const std::string& seed, join_plan& plan) {
  const auto name = seed.substr(service_seed_prefix.size());
  if (auto valid = check_limits({name}); !valid) {
    return fail(errc::invalid_argument, "the seed '{}': {}", printable(seed), valid.error().message);
  }
  if (name == plan.seed_service) return {};
  if (!plan.seed_service.empty()) {
    return fail(errc::invalid_argument, "the seeds name the services '{}' and '{}'; give all nodes the same one",
                plan.seed_service, name);
  }
  plan.seed_service = name;
  plan.node.seeds.push_back(seed);
  // Retry joining often, because the agent's list of seeds can arrive at any moment and is cheap to read.
  auto& retry = plan.node.membership;
  if (retry.join_retry_max == membership::options{}.join_retry_max) {
    retry.join_retry_max = std::max<duration>(retry.join_retry_min, std::chrono::seconds{1});
  }
  return {};
}

result<void> check_majority_can_be_counted(const join_plan& plan) {
  if (plan.seed_service.empty() || !plan.node.membership.keep_majority || !plan.arbiter.kind.empty()) return {};
  return fail(
      errc::invalid_argument,
      "cluster.keep-majority needs a known number of nodes, which the seed '{}{}' does not give, so both sides "
      "of a partition could have a majority; set an arbiter (cluster.arbiter.kind), or list the seeds by address",
      service_seed_prefix, plan.seed_service);
}

void read_settings(config::property_reader& reader, options& node, net::transport_options& transport) {
  std::string roles;
  reader.text("roles", roles);
  if (!roles.empty()) node.roles = split_trimmed(roles, ",");
  auto& membership = node.membership;
  reader.time("probe-interval", membership.probe_interval);
  reader.time("probe-timeout", membership.probe_timeout);
  reader.time("suspicion-time", membership.suspicion_time);
  reader.time("removal-timeout", membership.removal_timeout);
  reader.time("removed-horizon", membership.removed_horizon, std::chrono::seconds{1}, std::chrono::hours{720});
  reader.time("heal-interval", membership.heal_interval);
  reader.time("join-retry-min", membership.join_retry_min);
  reader.time("join-retry-max", membership.join_retry_max);
  reader.time("gather-timeout", node.gather_timeout);
  reader.time("leave-timeout", membership.leave_timeout);
  reader.time("drain-quiet", node.drain_quiet, /*minimum=*/duration{0});
  reader.time("drain-timeout", node.drain_timeout, /*minimum=*/duration{0});
  reader.flag("keep-majority", membership.keep_majority);
  reader.time("majority-delay", membership.majority_delay);
  reader.flag("rejoin", node.rejoin);
  reader.flag("guest", node.guest);
  reader.number("guests-max", node.guests_max, std::size_t{0}, std::size_t{50'000}, "a number from 0 to 50000");
  reader.number("guest-backlog-bytes-max", node.guest_backlog_bytes_max, guest_backlog_bytes_least,
                std::numeric_limits<std::size_t>::max(), "a number of bytes, at least 1048576");
  reader.number("guest-backlog-total-bytes-max", node.guest_backlog_total_bytes_max, guest_backlog_bytes_least,
                std::numeric_limits<std::size_t>::max(), "a number of bytes, at least 1048576");
  reader.time("arbiter.lease", node.arbiter_lease, arbiter_lease_least, arbiter_lease_most);
  reader.number("frame-bytes-max", node.frame_bytes_max, frame_bytes_least, frame_bytes_most,
                fmt::format("a number of bytes from {} to {}", frame_bytes_least, frame_bytes_most));
  // The largest frame must fit into the node's queues. No property sets the limits of the queues, so raise them here.
  node.waiting_bytes_max = std::max(node.waiting_bytes_max, node.frame_bytes_max);
  node.arrived_bytes_max = std::max(node.arrived_bytes_max, 2 * node.frame_bytes_max);
  // The transport has one limit for both directions, so give it the largest frame that the node accepts.
  transport.frame_bytes_max = incoming_frame_bytes_max(node);
  transport.in_flight_bytes_max = std::max(transport.in_flight_bytes_max, 4 * node.frame_bytes_max);
  const std::size_t two_frames = 2 * transport.frame_bytes_max;
  reader.number(
      "in-flight-bytes-max", transport.in_flight_bytes_max, two_frames, std::numeric_limits<std::size_t>::max(),
      fmt::format("a number of bytes of at least {}, enough for two frames (cluster.frame-bytes-max)", two_frames));
  if (node.waiting_bytes_max == std::max(options{}.waiting_bytes_max, node.frame_bytes_max)) {
    node.waiting_bytes_max = transport.in_flight_bytes_max;
  }
  const auto read_milliseconds = [&](std::string_view short_name, std::chrono::milliseconds& setting) {
    duration time{setting};
    reader.time(short_name, time);
    setting = std::chrono::ceil<std::chrono::milliseconds>(time);
  };
  read_milliseconds("connect-timeout", transport.connect_timeout);
  read_milliseconds("stop-timeout", transport.stop_timeout);
  duration silence{transport.silence_timeout};
  reader.time("silence-timeout", silence, /*minimum=*/std::chrono::seconds{1});
  transport.silence_timeout = std::chrono::ceil<std::chrono::seconds>(silence);
  // Raise the link timeout if necessary, so that the transport has time to replace a silent connection in each
  // direction first.
  node.link_timeout = std::max<duration>(node.link_timeout, 3 * transport.silence_timeout);
}

/// Reads the arbiter's properties into the fields that the program has left at their defaults. Returns the name of one
/// text setting that has a value, or an empty string if none has.
std::string_view read_arbiter_settings(config::property_reader& reader, arbiter::options& settings, duration lease) {
  std::string_view set_name;
  const auto read_text = [&](std::string_view short_name, std::string& setting) {
    std::string property;
    reader.text(short_name, property);
    if (setting.empty()) setting = std::move(property);
    if (!setting.empty()) set_name = short_name;
  };
  auto endpoints = fmt::format("{}", fmt::join(settings.endpoints, ","));
  read_text("arbiter.kind", settings.kind);
  read_text("arbiter.endpoints", endpoints);
  read_text("arbiter.key", settings.key);
  read_text("arbiter.namespace", settings.kubernetes_namespace);
  read_text("arbiter.ca-file", settings.ca_file);
  read_text("arbiter.cert-file", settings.cert_file);
  read_text("arbiter.key-file", settings.key_file);
  read_text("arbiter.user", settings.user);
  read_text("arbiter.password-file", settings.password_file);
  read_text("arbiter.token-file", settings.token_file);
  settings.endpoints = split_trimmed(endpoints, ",");
  duration timeout = std::min(settings.timeout, lease / 3);
  reader.time("arbiter.timeout", timeout);
  if (settings.timeout == arbiter::options{}.timeout) settings.timeout = timeout;
  return set_name;
}

/// Checks the arbiter's settings and fills in the default key. `set_name` names an arbiter setting that has a value,
/// and is empty if none has. `arbiter::connect` makes the remaining checks.
result<void> complete_arbiter_settings(join_plan& plan, std::string_view set_name) {
  if (set_name.empty()) return {};
  if (plan.arbiter.kind.empty()) {
    return fail(errc::invalid_argument, "cluster.{} is set, so cluster.arbiter.kind must be etcd or kubernetes",
                set_name);
  }
  if (plan.arbiter.timeout > plan.node.arbiter_lease / 3) {
    return fail(errc::invalid_argument,
                "cluster.arbiter.timeout is {}; it must be at most a third of cluster.arbiter.lease, which is {}, so "
                "that the node can try another endpoint of the arbiter before its lease expires",
                to_duration_text(plan.arbiter.timeout), to_duration_text(plan.node.arbiter_lease));
  }
  if (plan.arbiter.key.empty()) plan.arbiter.key = "cluster-" + plan.node.cluster;
  plan.node.arbiter_record = fmt::format("{}:{}", plan.arbiter.kind, plan.arbiter.key);
  return {};
}

/// Chooses the node's name: `name` if set, else the actor system's node name, else a generated "<host>-<suffix>". The
/// actor system's node name is skipped if it still has its default, the system's name, which all copies of a program
/// share. With TLS, the generated name is derived from the certificate's name. Without TLS, a guest's generated name
/// is only the host, because the guest's actor adds a suffix of its own.
result<std::string> choose_node_name(std::string name, bool is_guest, const config::property_map* tls,
                                     const joining_process& process) {
  auto stem = tls != nullptr ? net::own_certificate_name(*tls) : std::string{};
  if (stem && stem->starts_with(guest_certificate_prefix)) {
    if (!is_guest) {
      return fail(errc::invalid_argument, "the certificate of '{}' is only for guests; add --guest", *stem);
    }
    stem->erase(0, guest_certificate_prefix.size());
  }
  if (name.empty() && process.node != process.system) name = process.node;
  if (!name.empty()) {
    auto valid = actor_kernel::check_name("the node's name (cluster.node-name)", name, membership::name_bytes_max);
    return valid ? result<std::string>{std::move(name)} : fail(std::move(valid).error());
  }
  if (tls != nullptr) {
    const auto valid = stem ? actor_kernel::check_name("the certificate's name", *stem) : fail(stem.error());
    if (valid) return fmt::format("{}{}{}", *stem, derived_mark, process.unique_suffix);
    return fail(errc::invalid_argument, "cluster.node-name is not set, and this node's certificate gives no name: {}",
                valid.error().message);
  }
  constexpr std::size_t host_bytes_max = 64;
  std::string host = process.host.substr(0, host_bytes_max);
  std::ranges::replace_if(
      host,
      [](char c) {
        return (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && c != '.' && c != '-';
      },
      '-');
  return is_guest ? host : fmt::format("{}-{}", host, process.unique_suffix);
}

/// Checks the settings that depend on each other or have a computed default.
result<void> check_dependent_settings(const options& node) {
  const auto& membership = node.membership;
  if (node.cluster.size() > membership::cluster_bytes_max) {
    return fail(errc::invalid_argument, "cluster.name is '{}', which has {} bytes; it must have 1 to {}", node.cluster,
                node.cluster.size(), membership::cluster_bytes_max);
  }
  if (node.seeds.size() > membership.seeds_max) {
    return fail(errc::invalid_argument, "cluster.seeds and cluster.seeds-file give {} addresses; the limit is {}",
                node.seeds.size(), membership.seeds_max);
  }
  if (membership.join_retry_max < membership.join_retry_min) {
    return fail(errc::invalid_argument,
                "cluster.join-retry-max is {}; it must be at least cluster.join-retry-min, which is {}",
                to_duration_text(membership.join_retry_max), to_duration_text(membership.join_retry_min));
  }
  if (membership.keep_majority && membership.majority_delay >= membership.removal_timeout) {
    return fail(errc::invalid_argument,
                "cluster.majority-delay is {}; with cluster.keep-majority it must be less than "
                "cluster.removal-timeout, which is {}, because the majority is counted among the members from before a "
                "partition",
                to_duration_text(membership.majority_delay), to_duration_text(membership.removal_timeout));
  }
  return {};
}

}  // namespace

bool is_service_seed(std::string_view seed) noexcept {
  if (!seed.starts_with(service_seed_prefix)) return false;
  const auto name = seed.substr(service_seed_prefix.size());
  return name.empty() || name.find_first_not_of("0123456789") != std::string_view::npos;
}

result<join_plan> plan_join(join_options settings, const joining_process& process) {
  join_plan out;
  out.node = std::move(settings.more);  // the base values; properties and the other fields of `settings` override them
  out.transport_options.now = os::now;

  config::property_reader properties{settings.properties, "cluster."};
  std::string name;
  std::string cluster;
  std::string listen;
  std::string published;
  std::string seeds;
  std::string seeds_file;
  properties.text("node-name", name);
  properties.text("name", cluster);
  properties.text("listen", listen);
  properties.text("published", published);
  properties.text("seeds", seeds);
  properties.text("seeds-file", seeds_file);
  std::optional<bool> only_from_origin;
  properties.flag("only-from-origin", only_from_origin);
  read_settings(properties, out.node, out.transport_options);
  std::string http;
  properties.text("http", http);
  duration slow_turn{0};
  properties.time("slow-turn", slow_turn);
  if (slow_turn != duration{0}) out.slow_turn = slow_turn;
  out.arbiter = std::move(settings.arbiter);
  if (settings.arbiter_lease) out.node.arbiter_lease = *settings.arbiter_lease;
  const auto arbiter_setting = read_arbiter_settings(properties, out.arbiter, out.node.arbiter_lease);
  properties.skip("receptionist.");
  properties.refuse_unknown(fmt::format("receptionist.* and {}", fmt::join(properties.known_names(), ", ")));
  if (!properties.outcome()) return fail(properties.outcome().error());
  for (const auto& [key, value] : settings.properties) {
    if (auto meant = intended_key(key, properties.known_names()); !meant.empty()) {
      out.intended_keys[key] = std::move(meant);
    }
  }

  const auto option_or_property = [](std::string& option, std::string& property) {
    return option.empty() ? std::move(property) : std::move(option);
  };
  const auto to_endpoints = [&](const std::string& address) {
    return net::expand_host_and_port(address, tls_property_in(settings.properties).empty() ? "tcp" : "ssl");
  };
  const auto all_seeds = collect_seeds(std::exchange(out.node.seeds, {}),
                                       settings.seeds.empty() ? split_trimmed(seeds, ",") : settings.seeds,
                                       option_or_property(settings.seeds_file, seeds_file));
  if (!all_seeds) return fail(all_seeds.error());
  const auto default_listen = default_listen_for(*all_seeds, settings.properties, process);
  if (listen.empty()) listen = default_listen;
  out.transport_options.listen = to_endpoints(option_or_property(settings.listen, listen));
  out.transport_options.published = to_endpoints(option_or_property(settings.published, published));
  out.http = option_or_property(settings.http, http);
  if (settings.guest) out.node.guest = *settings.guest;
  if (out.node.guest) {  // ignore the listen settings, because a guest may share the members' configuration
    out.transport_options.is_guest = true;
    out.transport_options.listen = to_endpoints("127.0.0.1:0");
    out.transport_options.published.clear();
  }
  out.has_default_address =
      !out.node.guest && out.transport_options.listen == default_listen && out.transport_options.published.empty();
  if (settings.probe_interval) out.node.membership.probe_interval = *settings.probe_interval;
  if (settings.removal_timeout) out.node.membership.removal_timeout = *settings.removal_timeout;
  if (settings.keep_majority) out.node.membership.keep_majority = *settings.keep_majority;
  if (settings.rejoin) out.node.rejoin = *settings.rejoin;
  if (settings.holds_readiness) out.node.holds_readiness = true;
  if (!settings.meta.empty()) out.node.meta = std::move(settings.meta);
  if (!settings.roles.empty()) out.node.roles = std::move(settings.roles);

  const auto endpoints = config::parse_endpoints(out.transport_options.listen, config::cluster_transports);
  if (!endpoints) return fail(errc::invalid_argument, "cluster.listen: {}", endpoints.error().message);
  const bool is_encrypted = endpoints->front().is_encrypted();
  out.node.may_be_seed = !endpoints->front().port.empty() && endpoints->front().port != "0";
  if (settings.only_from_origin) only_from_origin = settings.only_from_origin;
  // With TLS, `only_from_origin` defaults to true. Without TLS, the default is the value in `settings.more`.
  if (only_from_origin || is_encrypted) {
    out.node.gossip.taken_from =
        only_from_origin.value_or(true) ? gossip::update_source::origin_only : gossip::update_source::any_member;
  }
  auto node_name = choose_node_name(!settings.name.empty() ? settings.name
                                    : !name.empty()        ? name
                                                           : out.node.name,
                                    out.node.guest, is_encrypted ? &settings.properties : nullptr, process);
  if (!node_name) return fail(std::move(node_name).error());
  out.node.name = *std::move(node_name);
  if (!settings.cluster.empty()) {
    out.node.cluster = std::move(settings.cluster);
  } else if (!cluster.empty()) {
    out.node.cluster = std::move(cluster);
  } else if (out.node.cluster.empty()) {
    out.node.cluster = process.system;
  }

  for (const auto& seed : *all_seeds) {
    auto added = is_service_seed(seed) ? add_service_seed(seed, out) : add_seed(to_endpoints(seed), is_encrypted, out);
    if (!added) return fail(std::move(added).error());
  }
  if (auto valid = check_majority_can_be_counted(out); !valid) return fail(std::move(valid).error());
  if (auto valid = check_dependent_settings(out.node); !valid) return fail(std::move(valid).error());
  if (auto valid = complete_arbiter_settings(out, arbiter_setting); !valid) return fail(std::move(valid).error());

  if (out.node.guest) out.arbiter = {};
  out.transport_options.properties = std::move(settings.properties);
  return out;
}

result<void> check_without_ice(const join_plan& plan) {
  if (const auto seed = std::ranges::find_if(plan.node.seeds, net::has_websocket); seed != plan.node.seeds.end()) {
    return fail(errc::invalid_argument,
                "the seed '{}' needs Ice; remove it, or link muster::runtime instead of muster::actors", *seed);
  }
  // Reject a TLS property if the node does not use TLS. With Ice this would be allowed, because the property may be
  // meant for the Ice proxies in messages.
  const net::transport_options& transport = plan.transport_options;
  if (const auto name = tls_property_in(transport.properties); !name.empty() && !net::uses_tls(transport)) {
    return fail(errc::invalid_argument,
                "{} is set, but the node would listen without TLS, at '{}'; set cluster.listen to host:port, a form "
                "that turns on TLS",
                name, transport.listen);
  }
  return {};
}

}  // namespace muster::cluster
