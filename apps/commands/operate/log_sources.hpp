#pragma once

#include <map>
#include <string>
#include <vector>

#include "apps/commands/operate/api_client.hpp"

namespace muster::apps::operate {

/// A server whose output is read.
struct log_source {
  std::string server;
  std::string node{};  ///< the node that has the output; set only if the server is no longer deployed

  [[nodiscard]] result<json::value> read(const api_client& registry, pairs parameters) const;
  /// Returns a unique id of the server's log file, so that the caller can detect that two names refer to the same file.
  /// Returns an empty string if the file cannot be read.
  [[nodiscard]] std::string identify(const api_client& registry, std::string_view file) const;
};

/// Finds the servers that a failed update has added and removed again, so that their logs can be shown. The logs are
/// still on the nodes.
class failed_servers {
 public:
  explicit failed_servers(const api_client& registry) : registry_{registry} {}

  /// Returns the removed servers of the application's last update, if it failed. `deployed` has the present servers.
  [[nodiscard]] std::vector<log_source> of_application(const std::string& name, const json::array& deployed);
  /// Returns the server with this id, if a failed update in the rollout history has tried to start it.
  [[nodiscard]] std::vector<log_source> with_id(const std::string& id);

 private:
  /// Asks the nodes which of them has the server's output, because a rollout record does not say. Empty if none has.
  [[nodiscard]] std::string find_node(const std::string& id, const json::array& deployed) const;

  const api_client& registry_;
  /// Caches `find_node`, keyed by rollout id and server id.
  std::map<std::pair<std::string, std::string>, std::string> nodes_;
};

}  // namespace muster::apps::operate
