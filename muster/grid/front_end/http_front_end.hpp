#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "muster/grid/daemon/http/http_exchange.hpp"
#include "muster/grid/front_end/api/authenticator.hpp"
#include "muster/grid/front_end/api/live_feed.hpp"
#include "muster/grid/front_end/consul_front_end.hpp"
#include "muster/grid/front_end/first_token.hpp"
#include "muster/grid/front_end/replica_backend.hpp"
#include "muster/grid/front_end/root_token.hpp"
#include "muster/grid/front_end/token_file.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::front_end {

/// Checks administrators' logins.
struct password_verifier {
  /// Checks a login without blocking. Calls `done` on any thread with the verdict, or with an error if there is none.
  /// If this function is unset, all logins are rejected.
  std::function<void(const std::string& user, const std::string& password, std::function<void(result<bool>)> done)>
      check{};
  bool accepts_all{false};
};

/// A replica's HTTP front end. It admits requests with the `api::authenticator`, and passes them to the routes or to
/// the master. It has its own thread, so that HTTP load cannot delay commands that use Ice. Any thread may call it.
class http_front_end {
 public:
  http_front_end(const std::function<api::backend(executor&)>& backend_on, api::forwarder to_master, event_log& log);

  /// Sets the verifier for passwords. Until this is called, only tokens are accepted.
  void set_verifier(password_verifier verifier);
  void take(const std::shared_ptr<daemon::http_exchange>& exchange);
  /// Handles a request that has already passed `api::screen`, in this process or at a remote agent.
  void take_screened(const std::shared_ptr<daemon::http_exchange>& exchange, const api::credentials& sender);
  void take_from_agent(registry::agent_call call);
  /// Whether the request has this replica's `root_token`. Such a request is accepted even before the replica serves.
  [[nodiscard]] bool is_from_root(const daemon::http_request& request, const api::credentials& sender) const;
  [[nodiscard]] const std::string& first_token_file() const noexcept { return replica_.first_token_file; }
  /// Takes a request that another replica has passed on.
  void take_forwarded(const api::credentials& sender, const api::request& asked, const api::responder& done);
  /// Retries the waiting queries against the current services.
  void wake();
  /// Refuses the queued requests, and all later ones.
  void stop();

 private:
  void post(task work, const api::responder& done);
  void admit(const std::shared_ptr<daemon::http_exchange>& exchange, const api::credentials& sender);
  void admit_root(const std::shared_ptr<daemon::http_exchange>& exchange, api::credentials sender, api::right needed);
  void serve(const std::shared_ptr<daemon::http_exchange>& exchange, const api::credentials& sender,
             const api::principal& user, std::string body);
  /// The stream ends at its next event or heartbeat once the caller has lost the right to read.
  void open_stream(const std::shared_ptr<daemon::http_exchange>& exchange, const api::credentials& sender,
                   const api::principal& user);
  /// Looks up a token's owner in the database, and then in the token file, which it reads again if it has changed.
  [[nodiscard]] std::optional<api::principal> owner_of(std::string_view token);
  void verify(const api::authorization& login, bool is_local, const std::function<void(result<bool>)>& done);

  os::strand strand_{{.name = "http routes", .turn_tasks_max = 64}};
  const api::backend replica_;
  const api::forwarder to_master_;
  event_log& log_;
  std::atomic<bool> is_stopping_{false};
  token_file tokens_;
  const root_token root_token_{replica_, log_};
  first_token first_token_{replica_, strand_, log_};
  std::optional<password_verifier> verifier_;
  api::authenticator authenticator_;
  api::live_feed feed_{replica_};
  replica_backend backend_{replica_, strand_, authenticator_, to_master_};
  consul_front_end consul_{backend_, backend_.identity(), strand_};
  std::atomic<bool> is_awake_{false};
};

}  // namespace muster::grid::front_end
