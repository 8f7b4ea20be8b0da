#pragma once

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "muster/client/agent_link.hpp"

namespace muster::client {

struct ttl_offer {
  service_instance instance;
  duration ttl;
};

/// The thread that keeps one id registered, and deregisters it at the end.
class renewer {
 public:
  renewer(std::shared_ptr<const agent_link> link, ttl_offer offer);

  /// `offer` has the same id.
  void replace(ttl_offer offer);
  [[nodiscard]] result<void> status(duration patience) const;

 private:
  void work(const std::stop_token& stop);
  /// Renews the check if `is_known`. Otherwise, or if the agent has lost the instance, it registers.
  [[nodiscard]] result<void> renew(const ttl_offer& offer, bool is_known);
  [[nodiscard]] result<void> put(std::string target, std::string body = {});

  const std::shared_ptr<const agent_link> link_;
  const std::unique_ptr<curl::http_client> client_;
  mutable std::mutex mutex_;
  mutable std::condition_variable_any changed_;
  std::shared_ptr<const ttl_offer> offer_;  ///< guarded by `mutex_`
  result<void> status_;                     ///< guarded by `mutex_`
  std::jthread thread_;                     ///< last, so that it ends first
};

/// Gives each id one renewer. Two would overwrite each other, and the first to end would deregister both.
class offer_table {
 public:
  [[nodiscard]] std::shared_ptr<renewer> add(const std::shared_ptr<const agent_link>& link, ttl_offer offer);

 private:
  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<renewer>> by_id_;
};

}  // namespace muster::client
