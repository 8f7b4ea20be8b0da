#include "muster/cluster/options.hpp"

#include <algorithm>
#include "muster/actor/actor_address.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/cluster/roles.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/membership/message_codec.hpp"

namespace muster::cluster {
namespace {

result<void> check(bool is_valid, std::string_view name, std::size_t value, std::string_view allowed) {
  if (is_valid) return {};
  return fail(errc::invalid_argument, "the cluster option {} is {}; it must be {}", name, value, allowed);
}

result<void> check_time(duration value, std::string_view name) {
  if (value > duration{0}) return {};
  return fail(errc::invalid_argument, "the cluster option {} is {} ms; it must be above 0", name,
              std::chrono::duration_cast<std::chrono::milliseconds>(value).count());
}

}  // namespace

std::size_t incoming_frame_bytes_max(const options& options) noexcept {
  return std::max({options.frame_bytes_max, options.gossip.message_bytes_max, membership::any_message_bytes_max}) +
         frame_overhead_bytes_max;
}

result<void> validate(const options& options) {
  if (auto valid = check_node_name("the name of a node", options.name, membership::name_bytes_max); !valid) {
    return valid;
  }
  if (options.arbiter_lease < arbiter_lease_least || options.arbiter_lease > arbiter_lease_most) {
    return fail(errc::invalid_argument, "the cluster option arbiter_lease is {}; it must be from 1s to 1h",
                to_duration_text(options.arbiter_lease));
  }
  for (const auto& outcome : {
           check_roles({options.meta, options.roles}),
           check(options.frame_bytes_max >= frame_bytes_least && options.frame_bytes_max <= frame_bytes_most,
                 "frame_bytes_max", options.frame_bytes_max, "from 4096 to 268435456"),
           check(options.waiting_bytes_max >= options.frame_bytes_max, "waiting_bytes_max", options.waiting_bytes_max,
                 "frame_bytes_max or more"),
           check(options.arrived_bytes_max >= options.frame_bytes_max, "arrived_bytes_max", options.arrived_bytes_max,
                 "frame_bytes_max or more"),
           check(options.watches_per_node_max > 0, "watches_per_node_max", options.watches_per_node_max, "1 or more"),
           check(options.guest_backlog_bytes_max >= guest_backlog_bytes_least, "guest_backlog_bytes_max",
                 options.guest_backlog_bytes_max, "1048576 or more"),
           check(options.guest_backlog_total_bytes_max >= guest_backlog_bytes_least, "guest_backlog_total_bytes_max",
                 options.guest_backlog_total_bytes_max, "1048576 or more"),
           check_time(options.gather_timeout, "gather_timeout"),
           check_time(options.link_timeout, "link_timeout"),
           check_time(options.watch_retry, "watch_retry"),
           check_time(options.unknown_node_timeout, "unknown_node_timeout"),
           check_time(options.reunion_timeout, "reunion_timeout"),
       }) {
    if (!outcome) return outcome;
  }
  return {};
}

}  // namespace muster::cluster
