#include "muster/client/agent_link.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "muster/base/control_characters.hpp"
#include "muster/base/standard_error_log.hpp"
#include "muster/base/trim.hpp"
#include "muster/base/url.hpp"
#include "muster/client/background.hpp"
#include "muster/os/clock.hpp"

namespace muster::client {
namespace {

std::string given_or_variable(const std::string& given, const char* name) {
  if (!given.empty()) return given;
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): only a change of the environment is unsafe
  return std::string{trim(value != nullptr ? value : "", " \t\r\n")};
}

/// Warns if a Consul environment variable is set but Muster's equivalent is not. A program that was migrated from
/// Consul may still rely on it.
void warn_if_unused(const agent_link& link, const char* variable, const std::string& given, const char* own_variable) {
  if (given_or_variable({}, variable).empty() || !given_or_variable(given, own_variable).empty()) return;
  link.write(event{severity::warning, "variable_not_used"}
                 .with("name", variable)
                 .with("instead", own_variable)
                 .with("message", fmt::format("Muster ignores the environment variable {}; set {} instead", variable,
                                              own_variable)));
}

}  // namespace

result<agent_access> find_agent(const agent_options& given, std::string_view address_source) {
  auto url = given_or_variable(given.address, "MUSTER_ADDR");
  if (url.empty()) url = "127.0.0.1";
  if (!url.contains('/')) url = fmt::format("http://{}{}", url, split_authority(url).port ? "" : ":8500");
  // Reject an invalid URL without quoting it, because it may contain a password.
  if (!curl::endpoint_of(url) || url.find_first_of("@?# ") != std::string::npos) {
    return fail(errc::invalid_argument, "{} a URL such as http://127.0.0.1:8500", address_source);
  }
  auto token = given_or_variable(given.token, "MUSTER_TOKEN");
  if (!std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; })) {
    return fail(errc::invalid_argument, "{} must be one word of ASCII characters",
                given.token.empty() ? "MUSTER_TOKEN" : "the token");
  }
  return agent_access{std::string{trim_back(url, "/")}, std::move(token),
                      given_or_variable(given.ca_file, "MUSTER_CACERT")};
}

result<agent_link> agent_link::make(const agent_options& options) {
  auto access = find_agent(options, options.address.empty() ? "MUSTER_ADDR takes" : "the agent's address must be");
  if (!access) return fail(std::move(access).error());
  agent_link out{*std::move(access), options.log != nullptr ? *options.log : standard_error_log()};
  if (const auto client = out.try_make_client(); !client) return fail(client.error());
  warn_if_unused(out, "CONSUL_HTTP_ADDR", options.address, "MUSTER_ADDR");
  warn_if_unused(out, "CONSUL_HTTP_TOKEN", options.token, "MUSTER_TOKEN");
  warn_if_unused(out, "CONSUL_HTTP_TOKEN_FILE", options.token, "MUSTER_TOKEN");
  return out;
}

result<std::unique_ptr<curl::http_client>> agent_link::try_make_client() const {
  return curl::make_http_client({.server = *curl::endpoint_of(access_.url),
                                 .tls = {.ca_file = access_.ca_file},
                                 .owner = "the",
                                 .response_bytes_max = std::size_t{64} << 20U});
}

std::unique_ptr<curl::http_client> agent_link::make_client() const {
  auto client = try_make_client();
  if (!client) throw refused{std::move(client).error()};
  return *std::move(client);
}

result<curl::http_response> agent_link::call(curl::http_client& client, curl::http_request request,
                                             duration timeout) const {
  request.target.insert(0, split_url(access_.url)->target);
  if (!access_.token.empty()) request.headers["X-Consul-Token"] = access_.token;
  const auto deadline = os::now() + timeout;
  auto answer = client.send(request, deadline);
  if (answer) *hangs_until_ = instant{};
  if (!answer && os::now() >= deadline - timeout / 10) *hangs_until_ = os::now() + answer_timeout;
  if (!answer) return fail(answer.error().code, "no agent answers at {} ({})", access_.url, answer.error().message);
  if (answer->status == 200) return answer;
  constexpr std::size_t shown_bytes_max = 200;
  const bool lacks_right = answer->status == 401 || answer->status == 403;
  return fail(lacks_right ? errc::permission_denied : errc::unavailable, "the agent at {} answers {} ({}){}",
              access_.url, answer->status, printable(trim(answer->body, " \r\n").substr(0, shown_bytes_max)),
              lacks_right ? "; set MUSTER_TOKEN to an authorized token" : "");
}

bool agent_link::is_hanging() const { return os::now() < hangs_until_->load(); }

std::string agent_link::identity() const {
  return fmt::format("{} {} {} {}", access_.url, access_.token, fmt::ptr(log_), access_.ca_file);
}

void agent_link::write(const event& entry) const {
  if (log_->wants(entry.level)) log_->write(entry);
}

}  // namespace muster::client
