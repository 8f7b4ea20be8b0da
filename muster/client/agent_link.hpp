#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>

#include "muster/client/agent.hpp"
#include "muster/curl/http_client.hpp"

namespace muster::client {

/// Where the agent is and what to show it. Commands and the library take the same defaults from the environment.
struct agent_access {
  std::string url;  ///< without a slash at its end
  std::string token;
  std::string ca_file;
};

/// `address_source` begins the message about a bad address, as in "MUSTER_ADDR takes". Fails with `invalid_argument`.
[[nodiscard]] result<agent_access> find_agent(const agent_options& given, std::string_view address_source);

/// What all threads of one `agent` share.
class agent_link {
 public:
  /// Fails with `invalid_argument`.
  [[nodiscard]] static result<agent_link> make(const agent_options& options);

  /// Opens nothing yet. Throws `refused` if the authority's file has become unusable.
  [[nodiscard]] std::unique_ptr<curl::http_client> make_client() const;
  /// Blocks. Any status but 200 is a failure, whose message names the agent. It is `outcome_unknown` only
  /// if the request was sent and got no answer, and `permission_denied` if the token does not suffice.
  [[nodiscard]] result<curl::http_response> call(curl::http_client& client, curl::http_request request,
                                                 duration timeout) const;
  [[nodiscard]] bool has_token() const noexcept { return !access_.token.empty(); }
  /// Whether the last call of any thread has just waited in vain.
  [[nodiscard]] bool is_hanging() const;
  /// Equal for links that call the same agent in the same way.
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
