#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "muster/client/agent_link.hpp"
#include "muster/client/background.hpp"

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
  static constexpr std::string_view notes_prefix = "renewed by muster::client ";

  void work(const std::stop_token& stop);
  /// Renews the check if `is_known`. Otherwise, or if the agent has lost the instance, it registers.
  [[nodiscard]] result<void> renew(const ttl_offer& offer, bool is_known);
  void deregister(const std::string& id);
  [[nodiscard]] result<void> put(std::string target, std::string body = {});

  const std::shared_ptr<const agent_link> link_;
  const std::unique_ptr<curl::http_client> client_;
  const owning_process process_{};
  /// Tells this registration from one of another process with the same id.
  const std::string notes_{fmt::format("{}{:x}", notes_prefix, os::entropy_seed())};
  mutable std::mutex mutex_;
  mutable std::condition_variable_any changed_;
  std::shared_ptr<const ttl_offer> offer_;  ///< guarded by `mutex_`
  result<void> status_;                     ///< guarded by `mutex_`
  std::jthread thread_;                     ///< last, so that it ends first
};

/// Gives each id one renewer in this process. Two would overwrite each other.
[[nodiscard]] std::shared_ptr<renewer> keep_registered(const std::shared_ptr<const agent_link>& link, ttl_offer offer);

}  // namespace muster::client
