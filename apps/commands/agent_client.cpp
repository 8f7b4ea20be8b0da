#include "apps/commands/agent_client.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include <boost/json/parse.hpp>

#include "apps/commands/local_token.hpp"
#include "apps/commands/operate/api_client.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/common/property_argument.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/base64.hpp"
#include "muster/base/json_output.hpp"
#include "muster/base/release.hpp"
#include "muster/base/url.hpp"
#include "muster/client/agent_link.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/config/ip_network.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/front_end/api/texts.hpp"
#include "muster/grid/front_end/root_token.hpp"
#include "muster/grid/ice/locate/locator_failure.hpp"
#include "muster/ice/base/tls_plugin.hpp"

namespace muster::apps {
namespace {

/// The timeout for a request to an agent that works. It is long, because a replica may wait for servers.
constexpr std::chrono::seconds agent_request_timeout{300};
/// The timeout for a rollout. It is almost unlimited, because a rollout takes as long as its servers need.
constexpr std::chrono::seconds agent_rollout_timeout = std::chrono::hours{24};

std::chrono::seconds timeout_of(const grid::front_end::api::request& asked) {
  return asked.method != "GET" && grid::front_end::api::waits_for_servers(asked.target) ? agent_rollout_timeout
                                                                                        : agent_request_timeout;
}

std::optional<std::int64_t> loopback_port_of(const std::string& url) {
  const auto parts = split_url(url).value();
  const auto authority = split_authority(parts.authority);
  const auto address = config::parse_ip_address(authority.host);
  if (!address || !address->is_loopback()) return std::nullopt;
  return config::parse_integer(authority.port.value_or(parts.has_tls ? "443" : "80"));
}

std::string member_of_answer(const grid::front_end::api::response& answer, std::string_view name) {
  boost::json::error_code ignored;
  return operate::field(boost::json::parse(answer.body, ignored), name);
}

bool has_ice_locator(const property_arguments& arguments, const config::property_map& properties) {
  return has_argument(arguments, "Ice.Default.Locator") || properties.contains("Ice.Default.Locator") ||
         properties.contains("Ice.Plugin.IceLocatorDiscovery");
}

/// Whether both MUSTER_ADDR and ICE_CONFIG are set, and no option overrides them. That deserves a warning, because the
/// user may have forgotten that ICE_CONFIG is exported.
bool has_competing_variables(const property_arguments& arguments) {
  const auto is_set = [](const char* name) {
    const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe)
    return value != nullptr && *value != '\0';
  };
  return is_set("MUSTER_ADDR") && is_set("ICE_CONFIG") && !has_argument(arguments, "Ice.Config") &&
         !has_argument(arguments, "Ice.Default.Locator");
}

}  // namespace

result<void> check_grid_release(const grid::front_end::api::response& greeting) {
  const auto member = [&](std::string_view name) { return printable(member_of_answer(greeting, name)); };
  if (greeting.status != 200) return {};
  if (member("version").empty()) return fail(old_peer_refusal(member("replica"), "0.3.0 or earlier"));
  return check_peer_release(member("replica"), member("version")).and_then([&] {
    return check_peer_release(member("master"), member("master_version"));
  });
}

result<agent_client> agent_client::connect(const config::property_map& properties, need needs) {
  const auto access = client::find_agent({.address = std::string{config::value_of(properties, agent_property)}},
                                         "--agent and MUSTER_ADDR take");
  if (!access) return fail(access.error());
  const auto timeouts = command_timeouts::of(properties);
  if (!timeouts) return fail(timeouts.error());
  agent_client client;
  client.watch_ = std::make_shared<peer_watch>("the agent at " + access->url, *timeouts);
  client.url_ = access->url;
  client.authority_file_ = access->ca_file;
  client.token_ = access->token;
  if (const auto password = config::value_of(properties, "IceGridAdmin.Password"); !password.empty()) {
    const auto user = config::value_of(properties, "IceGridAdmin.Username");
    client.login_ = to_base64(fmt::format("{}:{}", user.empty() ? "muster" : user, password));
  }
  if (needs == need::local_token) client.token_ = client.login_ = "";
  const auto answer = client.greet();
  if (!answer) return fail(answer.error());
  const auto refusal = printable(member_of_answer(*answer, "error"));
  if (answer->status == 200 ? client.peer_.replica.empty() : refusal.empty()) {
    return fail(errc::incompatible,
                "the program that answers at {} is not Muster; give the agent's address with --agent or MUSTER_ADDR",
                access->url);
  }
  if (const auto recent = check_grid_release(*answer); !recent) return fail(recent.error());
  if (answer->status == 200 || (answer->status == 503 && needs != need::replica)) return client;
  // Without credentials, report `unavailable` so that the caller may retry: a new agent may be about to write its
  // `admin-token` file.
  const bool is_rejected = client.has_credentials() && (answer->status == 401 || answer->status == 429);
  return fail(is_rejected ? errc::permission_denied : errc::unavailable, "the agent at {} rejected the request: {}",
              access->url, refusal);
}

result<grid::front_end::api::response> agent_client::greet() {
  const grid::front_end::api::request question{"GET", "/api/v1/caller"};
  auto answer = send(question);
  if (!answer) return answer;
  const auto local_port = loopback_port_of(url_);
  if (local_port && token_.empty() && login_.empty()) {
    std::filesystem::path file = member_of_answer(*answer, "token_file");
    token_ = read_local_token(file, *local_port);
    // Try the token from the file. If it is rejected, perhaps because it was removed from the grid, continue without
    // it.
    if (const auto as_owner = token_.empty() ? answer : send(question); as_owner && as_owner->status == 200) {
      answer = as_owner;
    } else {
      token_.clear();
    }
    if (token_.empty()) {
      root_token_ = read_local_token(file.replace_filename(grid::front_end::root_token_name), *local_port);
    }
    if (answer->status == 401 && !root_token_.empty()) answer = send(question);
    if (!answer) return answer;
  }
  peer_ = {.replica = member_of_answer(*answer, "replica"),
           .master = member_of_answer(*answer, "master"),
           .locator = member_of_answer(*answer, "locator"),
           .authority_file = local_port ? member_of_answer(*answer, "ca_file") : "",
           .is_admin = member_of_answer(*answer, "right") == "admin",
           .requires_roles = member_of_answer(*answer, "requires_roles") == "true"};
  return answer;
}

result<grid::front_end::api::response> agent_client::call(const grid::front_end::api::request& asked) const {
  if (!*is_rejected_) {
    auto answer = send(asked);
    if (!answer || answer->status != 401 || !has_credentials()) return answer;
    // The 401 may come from another replica that lacks the token, so check whether this agent still accepts it.
    if (const auto again = send({"GET", "/api/v1/caller"}); !again || again->status == 200) return answer;
    *is_rejected_ = true;
  }
  return fail(errc::permission_denied,
              "the login or the token is not accepted any more; set MUSTER_TOKEN to a valid token");
}

curl::http_call agent_client::call_for(const grid::front_end::api::request& asked) const {
  curl::http_call request{.method = asked.method,
                          .url = url_ + asked.target,
                          .body = asked.body,
                          .timeout = timeout_of(asked),
                          .tls = {.ca_file = authority_file_}};
  if (!token_.empty()) request.headers["Authorization"] = "Bearer " + token_;
  if (!root_token_.empty() && grid::front_end::api::needs_of(asked).admits_root) {
    request.headers["Authorization"] = "Bearer " + root_token_;
  }
  if (!login_.empty()) request.headers["Authorization"] = "Basic " + login_;
  return request;
}

result<curl::http_response> agent_client::await_answer(const grid::front_end::api::request& asked) const {
  const auto probe = [ping = call_for({"GET", "/api/v1/ping"})](duration timeout, const std::stop_token& stop) {
    auto request = ping;
    request.timeout = timeout;
    request.interruption = stop;
    // Count any answer but that of a stuck replica.
    const auto answer = curl::call_url(request);
    return answer && answer->status != 504;
  };
  const auto call = [&](const std::stop_token& stop) {
    auto request = call_for(asked);
    request.interruption = stop;
    return curl::call_url(request).transform_error([&](const error& cause) {
      if (cause.code != errc::outcome_unknown) return cause;
      return error{cause.code, fmt::format("the agent at {} has not answered: {}", url_, cause.message)};
    });
  };
  using enum peer_watch::request_kind;
  if (asked.method != "GET") return watch_->await(change, probe, call);
  // Repeat an unanswered read, because a server agent whose own replica hangs soon passes requests to another one.
  // Reading a backup is the exception: each read consumes a part.
  for (int attempt = 0; attempt < 2 && !asked.target.starts_with("/api/v1/backups/"); ++attempt) {
    if (auto answer = watch_->await(hasty_read, probe, call); answer || answer.error().code != errc::outcome_unknown) {
      return answer;
    }
  }
  return watch_->await(read, probe, call);
}

result<grid::front_end::api::response> agent_client::send(const grid::front_end::api::request& asked) const {
  auto answer = await_answer(asked);
  if (!answer) {
    const auto& [code, reason] = answer.error();
    if (code == errc::invalid_argument) return fail(code, "cannot call the agent at {}: {}", url_, reason);
    if (code == errc::permission_denied) {
      return fail(errc::unavailable, "the agent at {} is not trusted ({}); set MUSTER_CACERT to the grid's ca.pem",
                  url_, reason);
    }
    if (code != errc::unavailable) return fail(answer.error());
    return fail(code,
                "no agent answers at {} ({}); start this machine's agent, or `muster agent --dev` for a trial, or give "
                "--agent or --locator{}",
                url_, reason, url_.starts_with("https:") ? "; if that port does not serve HTTPS, use http://" : "");
  }
  grid::front_end::api::response response{answer->status, std::move(answer->body)};
  if (response.status != 401) return response;
  boost::json::error_code ignored;
  auto refusal = boost::json::parse(response.body, ignored);
  if (const auto sentence = operate::field(refusal, "error"); !sentence.empty()) {
    refusal.as_object()["error"] =
        sentence + (login_.empty() ? "; set MUSTER_TOKEN to a valid token"
                                   : "; check the value of -p/--password, or omit it to use a token");
    response.body = serialize_json(refusal);
  }
  return response;
}

result<config::property_map> agent_client::complete_for_ice(config::property_map properties) const {
  if (peer_.locator.empty()) {
    return fail(errc::incompatible,
                "this command must connect over Ice, but the agent or replica at {} reports no locator; give --locator",
                url_);
  }
  properties["Ice.Default.Locator"] = peer_.locator;
  if (!token_.empty()) properties.try_emplace("IceGridAdmin.Password", token_);
  if (peer_.requires_roles) properties.try_emplace("Muster.Tls.RequireRoles", "1");
  const auto is_for_tls = [](const auto& property) { return property.first.starts_with("IceSSL."); };
  if (!ice::has_secure_endpoint(peer_.locator)) return properties;
  if (const auto& file = authority_file_.empty() ? peer_.authority_file : authority_file_; !file.empty()) {
    properties.try_emplace("IceSSL.CAs", file);
  } else if (std::ranges::none_of(properties, is_for_tls)) {
    return fail(
        errc::invalid_argument,
        "this command calls a replica over TLS, but has no CA to verify it; set MUSTER_CACERT to the grid's ca.pem");
  }
  return properties;
}

const agent_client* grid_address::agent_for_changes() const {
  if (!agent || !agent->peer().is_admin) return nullptr;
  return config::value_of(properties, "IceGridAdmin.Replica").empty() ? &*agent : nullptr;
}

void grid_address::warn_of_options_for_ice() const {
  if (!properties.contains("IceGridAdmin.Password")) {
    warn_of_unused_among(arguments, {"IceGridAdmin.Username"},
                         "without --password when the command connects to an agent");
  }
  warn_of_unused_except(
      arguments,
      {agent_property, "Ice.Config", "IceGridAdmin.Username", "IceGridAdmin.Password", "IceGridAdmin.Replica"},
      "when the command connects to an agent, because it then uses HTTP instead of Ice");
}

bool is_configured_for_ice(const property_arguments& arguments, const config::property_map& properties) {
  const bool has_file = properties.contains("Ice.Config") || has_argument(arguments, "Ice.Config");
  return has_ice_locator(arguments, properties) || (has_file && !properties.contains(agent_property));
}

result<grid_address> find_grid(std::string_view program, const property_arguments& arguments,
                               agent_client::need needs) {
  auto properties = load_tool_properties(program, arguments);
  if (!properties) return fail(properties.error());
  const auto timeouts = command_timeouts::of(*properties);
  if (!timeouts) return fail(timeouts.error());
  grid_address found{*std::move(properties), /*agent=*/std::nullopt, arguments, *timeouts};
  if (is_configured_for_ice(arguments, found.properties)) {
    if (found.properties.contains(agent_property)) {
      print_warning_once("--agent", "--agent is ignored, because Ice's configuration or --locator names a registry");
    } else if (has_competing_variables(arguments)) {
      print_warning_once("MUSTER_ADDR", "MUSTER_ADDR is ignored, because ICE_CONFIG is set too; unset one of them");
    }
    const auto locator = config::value_of(found.properties, "Ice.Default.Locator");
    // Reject an invalid locator early. `parse_proxy` cannot read every proxy that Ice accepts, so let an unreadable one
    // pass if it has an option such as ` -h`.
    const auto parsed = config::parse_proxy(locator);
    if (!locator.empty() && (parsed ? parsed->endpoints.empty() : !locator.contains(" -"))) {
      return fail(grid::ice::explain_bad_locator(locator));
    }
    return found;
  }
  auto agent = agent_client::connect(found.properties, needs);
  if (!agent) return fail(agent.error());
  found.agent = *std::move(agent);
  return found;
}

}  // namespace muster::apps
