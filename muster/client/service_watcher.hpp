#pragma once

#include <memory>
#include <string>
#include <thread>

#include "muster/client/agent_link.hpp"
#include "muster/client/background.hpp"

namespace muster::client {

/// The thread that follows one service with blocking queries.
class service_watcher {
 public:
  service_watcher(std::shared_ptr<const agent_link> link, std::string name, agent::callback on_change,
                  follow_options options);
  service_watcher(const service_watcher&) = delete;
  service_watcher& operator=(const service_watcher&) = delete;
  ~service_watcher();

  /// Returns the latest snapshot, after waiting up to `timeout` for the agent's first answer.
  [[nodiscard]] std::shared_ptr<const service_view> view(duration timeout) const;
  /// Fails if the agent has rejected the token and no query has succeeded yet.
  [[nodiscard]] result<void> check_rights() const;

 private:
  class query_loop;
  const owning_process process_{};
  const std::shared_ptr<query_loop> loop_;  ///< the thread shares it, because the callback may destroy this object
  std::jthread thread_;
};

}  // namespace muster::client
