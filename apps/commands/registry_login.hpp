#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <Ice/Ice.h>

#include "apps/commands/agent_client.hpp"
#include "muster/base/mutex.hpp"
#include "muster/grid/ice/admin/admin_client.hpp"

namespace muster::apps {

/// Finds the registry that a command's options select, and logs in to it on demand.
class registry_login {
 public:
  registry_login(std::vector<std::pair<std::string, std::string>> properties,
                 grid::ice::admin_client::purpose session_purpose,
                 agent_client::need needs = agent_client::need::replica)
      : properties_{std::move(properties)}, purpose_{session_purpose}, needs_{needs} {}

  /// Returns the grid's address. The first call looks it up, and later calls return the same result.
  [[nodiscard]] const result<grid_address>& address();
  /// The timeouts that the properties set, or the defaults if the grid was not found.
  [[nodiscard]] command_timeouts timeouts() { return address() ? address()->timeouts : command_timeouts{}; }
  /// Logs in at the first call. If that fails, later calls return the same error. The calls through this client are not
  /// watched, so use only those that have a short timeout.
  [[nodiscard]] result<const grid::ice::admin_client*> client();

  /// Passes the session to `call`, and waits for its result while the replica works; see `peer_watch`. A read that gets
  /// no answer is repeated once after a new login, which may choose another replica. After the first change, that
  /// happens only if the connection has broken. It is thread-safe.
  template <typename Call>
  [[nodiscard]] std::invoke_result_t<Call, const grid::ice::admin_client&> ask(peer_watch::request_kind kind,
                                                                               const Call& call) {
    using enum peer_watch::request_kind;
    if (kind == change) {
      has_sent_change_ = true;
    } else if (const auto current = open().value_or(nullptr)) {
      const bool waits_long = has_sent_change_;
      auto answer = current->await(waits_long ? read : hasty_read, call);
      if (answer || !is_lost(answer.error()) || (waits_long && current->watch.has_given_up())) return answer;
      close(current);
    }
    return open().and_then([&](const auto& current) { return current->await(kind, call); });
  }

  /// Sends a request to `/api/v1/` with `ask`. Before the first one, it refuses a grid whose release is too old.
  [[nodiscard]] result<grid::front_end::api::response> call(const grid::front_end::api::request& asked);

 private:
  struct session {
    session(grid::ice::admin_client&& logged_in, command_timeouts timeouts)
        : client{std::move(logged_in)}, watch{"the registry", timeouts} {}

    grid::ice::admin_client client;
    peer_watch watch;

    template <typename Call>
    auto await(peer_watch::request_kind kind, const Call& call) {
      const auto abort = [this] { client.abort(); };
      const auto probe = [this, abort](duration timeout, const std::stop_token& stop) {
        const std::stop_callback on_stop{stop, abort};
        return client.works(timeout);
      };
      return watch.await(kind, probe, [&](const std::stop_token& stop) {
        const std::stop_callback on_stop{stop, abort};
        return call(client);
      });
    }
  };

  [[nodiscard]] static bool is_lost(const error& cause) {
    return cause.code == errc::outcome_unknown || cause.code == errc::unavailable;
  }
  [[nodiscard]] result<std::shared_ptr<session>> open();
  void close(const std::shared_ptr<session>& lost);
  [[nodiscard]] result<void> make_communicator();
  [[nodiscard]] result<grid::ice::admin_client> log_in();

  std::vector<std::pair<std::string, std::string>> properties_;
  grid::ice::admin_client::purpose purpose_;
  agent_client::need needs_;
  std::optional<result<grid_address>> address_;
  Ice::CommunicatorHolder communicator_;
  std::atomic<bool> has_sent_change_{false};
  std::atomic<bool> has_checked_release_{false};
  checked_mutex mutex_;
  std::optional<result<std::shared_ptr<session>>> session_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::apps
