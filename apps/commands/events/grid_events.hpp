#pragma once

#include <ctime>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/commands/operate/api_client.hpp"
#include "muster/base/instant.hpp"

namespace muster::apps {

inline constexpr std::string_view event_gap_warning =
    "events are missing here: their files were deleted before they could be read";
inline constexpr std::string_view damaged_event_warning =
    "skipped a damaged line of the event log; a crash or a full disk can leave such a line";

/// Reads the event logs of running replicas, and merges them by time. A replica records only what it has carried out
/// itself, so the changes from before a promotion are in the log of the former master.
class grid_events {
 public:
  using warning_sink = std::function<void(std::string_view)>;

  /// By default, reads only the log of the replica that `registry` is connected to.
  grid_events(const operate::api_client& registry, std::string since, warning_sink warn);

  /// Makes `next` read the logs of all replicas, not only the connected one. Call it before `next`.
  [[nodiscard]] result<void> include_all_replicas();
  /// Returns the next event, or nullopt at the end of all logs; a later call then looks for new events. Warns of each
  /// log that it cannot read, and fails if no replica answers.
  [[nodiscard]] result<std::optional<boost::json::value>> next();

 private:
  struct replica_log {
    std::string replica{};  ///< empty for the replica that answers
    std::string cursor{};
    std::deque<boost::json::value> unread{};
    bool is_at_end{false};
    std::optional<instant> retry_at{};  ///< when to read this log again after a failure
  };

  struct sighting {
    const replica_log* log{nullptr};
    std::time_t time{0};
  };

  /// The log with the earliest unread event; null at the end of all logs.
  [[nodiscard]] result<replica_log*> find_earliest();
  /// Whether the same event was just shown from another replica's log. Duplicates occur because every replica records
  /// the events of machines and servers.
  [[nodiscard]] bool is_duplicate(const boost::json::value& record, const replica_log& log);
  [[nodiscard]] result<void> fetch(replica_log& log);
  void warn_of_unread(const std::string& replica, const std::string& cause) const;

  const operate::api_client& registry_;
  const std::string since_;
  const warning_sink warn_;
  std::vector<replica_log> logs_;
  /// When and from which log each event was last shown, keyed by its content.
  std::map<std::string, sighting> last_shown_;
};

}  // namespace muster::apps
