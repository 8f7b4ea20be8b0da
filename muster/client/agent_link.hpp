#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>

#include "muster/client/agent.hpp"
#include "muster/curl/http_client.hpp"

namespace muster::client {

/// The agent's URL and the credentials for it. Commands and the library take the same defaults from the environment.
struct agent_access {
  std::string url;  ///< without a slash at its end
  std::string token;
  std::string ca_file;
};

/// Fills in the defaults from the environment, and validates the result. Fails with `invalid_argument`.
/// `address_source` begins the message about a bad address, as in "MUSTER_ADDR takes".
[[nodiscard]] result<agent_access> find_agent(const agent_options& given, std::string_view address_source);

/// Sends HTTP requests to the agent, and writes to the log. All registrations and watches of one `agent` share it.
class agent_link {
 public:
  /// Creates a link without connecting. Fails with `invalid_argument` for a bad option or environment variable.
  [[nodiscard]] static result<agent_link> make(const agent_options& options);

  /// Makes an HTTP client, which connects at its first request. Throws `refused` if the CA file has become unusable.
  [[nodiscard]] std::unique_ptr<curl::http_client> make_client() const;
  /// Sends a request and waits for the answer. Any status but 200 is a failure, whose message names the agent. The
  /// error is `outcome_unknown` only if the request was sent and got no answer, and `permission_denied` if the token
  /// does not suffice.
  [[nodiscard]] result<curl::http_response> call(curl::http_client& client, curl::http_request request,
                                                 duration timeout) const;
  [[nodiscard]] bool has_token() const noexcept { return !access_.token.empty(); }
  /// Whether a call on any thread has timed out within the last `answer_timeout`, and none has been answered since.
  [[nodiscard]] bool is_hanging() const;
  /// A key that is equal for links with the same URL, token, CA file and log.
  [[nodiscard]] std::string identity() const;
  void write(const event& entry) const;

 private:
  agent_link(agent_access access, event_log& log) : access_{std::move(access)}, log_{&log} {}
  [[nodiscard]] result<std::unique_ptr<curl::http_client>> try_make_client() const;

  agent_access access_;
  event_log* log_;
  std::shared_ptr<std::atomic<instant>> hangs_until_{std::make_shared<std::atomic<instant>>()};
};

}  // namespace muster::client
