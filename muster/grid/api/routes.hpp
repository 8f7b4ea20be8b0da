#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/registry/administration.hpp"

/// The requests of operators, as paths below `/api/v1/` with answers in JSON. A *door* carries them to a replica, and
/// knows who the caller is.
namespace muster::api {

struct request {
  std::string method;
  std::string target;  ///< path and query, with percent escapes
};

struct response {
  unsigned status{200};  ///< as in HTTP
  std::string body;      ///< on failure `{"error": SENTENCE, "code": CODE}`
};

[[nodiscard]] response to_response(const error& cause);

/// Called once, on any thread.
using responder = std::function<void(response)>;

/// Some lines of the event log.
struct event_page {
  std::vector<std::string> lines;
  std::string cursor;  ///< where the next page begins
  bool is_at_end{false};
  bool has_gap{false};  ///< events before these were deleted unread
};

/// One replica, as the routes see it.
struct backend {
  const config::registry_settings& settings;
  registry::service& service;
  std::shared_ptr<registry::administration> administration;
  std::function<std::int64_t()> wall_clock_ms;
  /// An empty cursor means the oldest event.
  std::function<result<event_page>(std::string_view cursor)> read_events;
};

/// Lists can be long, and events are read from files, so do not call it on a dispatch thread or the replica's strand.
void handle(const backend& replica, const registry::requester& caller, const request& asked, responder done);

/// How many deployed servers are in each state. The state is "unknown" if no node reports the server.
[[nodiscard]] std::map<std::string_view, std::uint64_t> count_servers(const registry::published_state& state);

}  // namespace muster::api
