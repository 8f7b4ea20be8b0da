#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/front_end/api/access.hpp"
#include "muster/grid/front_end/api/messages.hpp"
#include "muster/grid/registry/admin/administration.hpp"

namespace muster::grid::front_end::api {

/// One page of lines from the event log.
struct event_page {
  std::vector<std::string> lines;
  std::string cursor;  ///< where the next page begins
  bool is_at_end{false};
  bool has_gap{false};  ///< events between the cursor and this page have been deleted
};

struct new_token {
  std::string secret{};
  std::string hash{};
};

/// A backup that a command is reading.
struct open_backup {
  registry::row_stream rows;
  instant used_at;
  lineage::serial last_change{};
};

/// One replica, as the routes see it.
struct backend {
  const daemon::registry_settings& settings;
  registry::replica_runtime& runtime;
  executor& strand;  ///< the front end's strand, on which the routes run
  std::shared_ptr<registry::administration> administration;
  std::function<std::int64_t()> wall_clock_ms;
  /// Reads a page of the event log. An empty cursor starts at the oldest event, and `recent` about a thousand events
  /// from the end.
  std::function<result<event_page>(std::string_view cursor, std::string_view since)> read_events;
  const daemon::metrics::registry_metrics& metrics;
  std::function<void()> on_backup_saved{[] {}};
  forwarder pass_on{};  ///< forwards a request to the replica that the request names
  /// The open backups, by id. Use them only on `strand`.
  std::shared_ptr<std::map<std::string, open_backup>> backups{std::make_shared<std::map<std::string, open_backup>>()};
  // Only the HTTP front end sets the members below.
  std::function<new_token()> make_token{};
  std::string first_token_file{};  ///< the absolute path of the first admin token's file, for local commands
  std::string authority_file{};    ///< the CA certificate's absolute path
};

enum class route_kind : std::uint8_t {
  local,   ///< any replica answers
  change,  ///< only the master answers
  /// A promotion, a rejoin, a revocation, or pausing or resuming failover. The master answers. If there is none, a
  /// promotion goes to the replica that it names, and the replica that took the request answers the others.
  promotion,
  /// A restart or a drain. The master answers if possible, because it knows what else is being stopped. Otherwise any
  /// replica answers.
  disruption,
  stream,  ///< the front end subscribes to a `live_feed`
};

/// What a front end must know of a request before it reads the body.
struct route_needs {
  api::right right{right::read};
  route_kind kind{route_kind::local};
  bool admits_root{false};  ///< the route accepts a server agent's `root-token`
};

[[nodiscard]] inline registry::requester requester_of(const std::string& user, const credentials& sender) {
  return {.user = user, .address = sender.address, .is_proxied = sender.is_proxied, .replica = sender.replica};
}

/// Returns what the request's route needs. For a malformed URL, an unknown route or an unknown parameter, it returns
/// the defaults, and `handle` reports the error.
[[nodiscard]] route_needs needs_of(const request& asked, std::string_view own_replica = {});

/// The replica that a promotion or a read of the event log names. Empty for other requests.
[[nodiscard]] std::string replica_named_by(const request& asked);

/// The methods that the path of `target` takes, for the header `Allow`.
[[nodiscard]] std::string allowed_methods(std::string_view target);

/// Runs the request's route. Do not call it on a dispatch thread or the replica's strand: it may build long lists, and
/// read files.
void handle(const backend& replica, const registry::requester& caller, right granted, const request& asked,
            responder done);

/// Adds the path of the first admin token's file to an answer, so that a local command can read the token. It does so
/// only if the sender has connected from loopback (`is_local`), and has sent neither a token nor a login.
[[nodiscard]] response with_token_file(response refusal, const backend& replica, const credentials& sender);
[[nodiscard]] response with_token_file(response answer, const std::string& file, const credentials& sender);

/// The answer to `GET /api/v1/services` at an agent that reaches no replica.
[[nodiscard]] response list_stale_services(const services::view& known, std::string_view target);

[[nodiscard]] std::vector<daemon::metrics::registry_metrics::server_metrics> metrics_of_servers(
    const registry::published_state& state);
/// How many deployed servers are in each state. The state is "unknown" if no node reports the server.
[[nodiscard]] std::map<std::string_view, std::uint64_t> count_servers(const registry::published_state& state);

}  // namespace muster::grid::front_end::api
