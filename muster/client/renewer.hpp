#pragma once

#include <condition_variable>
#include <memory>
#include <string>
#include <thread>

#include "muster/base/mutex.hpp"
#include "muster/client/agent_link.hpp"
#include "muster/client/background.hpp"

namespace muster::client {

struct ttl_offer {
  service_instance instance;
  duration ttl;
};

/// Keeps one instance registered, by renewing its TTL check on a thread. Deregisters the instance when it is destroyed.
class renewer {
 public:
  renewer(std::shared_ptr<const agent_link> link, ttl_offer offer);

  /// Replaces the registered instance. `offer` must have the same id.
  void replace(ttl_offer offer);
  [[nodiscard]] result<void> status(duration timeout) const;

 private:
  static constexpr std::string_view notes_prefix = "renewed by muster::client ";

  void work(const std::stop_token& stop);
  /// Renews the TTL check if `is_known`. Registers the instance otherwise, or if the agent has lost it.
  [[nodiscard]] result<void> renew(const ttl_offer& offer, bool is_known);
  void deregister(const std::string& id);
  [[nodiscard]] result<void> put(std::string target, std::string body = {});

  const std::shared_ptr<const agent_link> link_;
  const std::unique_ptr<curl::http_client> client_;
  const owning_process process_{};
  /// A unique text in the check's notes. It distinguishes this registration from another process's with the same id.
  const std::string notes_{fmt::format("{}{:x}", notes_prefix, os::entropy_seed())};
  mutable checked_mutex mutex_;
  mutable std::condition_variable_any changed_;
  std::shared_ptr<const ttl_offer> offer_ MUSTER_GUARDED_BY(mutex_);
  result<void> status_ MUSTER_GUARDED_BY(mutex_);
  std::jthread thread_;  ///< declared last, so that it is joined before the other members are destroyed
};

/// Returns this process's renewer for the offer's id and the link's `identity`, and creates it if necessary. Two
/// renewers for one id would overwrite each other's registration.
[[nodiscard]] std::shared_ptr<renewer> keep_registered(const std::shared_ptr<const agent_link>& link, ttl_offer offer);

}  // namespace muster::client
