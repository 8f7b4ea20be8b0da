#include "apps/commands/operate/api_client.hpp"

#include <boost/json/parse.hpp>

#include "apps/common/unused_options.hpp"
#include "muster/base/base64.hpp"
#include "muster/base/json_output.hpp"
#include "muster/grid/front_end/api/texts.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"

namespace muster::apps::operate {

namespace {

/// Whether the command can use the agent instead of Ice. Ice is needed if the user names a replica other than the
/// agent's. A promotion is the exception: it is forwarded to the master, or to a slave that has no
/// master.
bool is_answered_at_agent(const grid_address& grid, grid::ice::admin_client::purpose use) {
  if (!grid.agent) return false;
  const auto replica = config::value_of(grid.properties, "IceGridAdmin.Replica");
  const auto& peer = grid.agent->peer();
  if (replica.empty() || replica == peer.replica) return true;
  const bool cannot_use_ice = grid.agent->has_only_root_token() || !grid.for_ice();
  return use == grid::ice::admin_client::purpose::for_promoting && (!peer.master.empty() || cannot_use_ice);
}

using via = operate_connection;

pairs properties_of(const operate_command_line& line) {
  auto out = line.properties;
  if (line.connection == via::master_or_successor) out.emplace_back("IceGridAdmin.Replica", line.name);
  return out;
}

grid::ice::admin_client::purpose purpose_of(const operate_command_line& line) {
  using enum grid::ice::admin_client::purpose;
  if (line.connection == via::master) return for_writing;
  // A forced command need not know what else the master is doing, so it goes to the replica that the user has named.
  const bool prefers_master = line.connection == via::master_first && !has_argument(line.parameters, "force");
  return prefers_master || line.connection == via::master_or_successor ? for_promoting : for_reading;
}

agent_client::need need_of(const operate_command_line& line) {
  const bool needs_only_agent = line.connection == via::any_agent || line.connection == via::master_or_successor;
  return needs_only_agent ? agent_client::need::only_agent : agent_client::need::replica;
}

/// Suggests an upgrade if the replica does not know the route or a parameter, which means that it is older than this
/// command.
std::string with_version_hint(const std::string& refusal) {
  const bool is_not_understood = grid::node::protocol::says_route_is_unknown(refusal);
  return is_not_understood ? fmt::format("the replica is too old for this command; upgrade it ({})", refusal) : refusal;
}

errc code_of_refusal(const json::value& body) {
  for (const errc code : {errc::outcome_unknown, errc::already_exists}) {
    if (field(body, "code") == to_string(code)) return code;
  }
  return field(body, "reason") == grid::front_end::api::already_bootstrapped ? errc::already_exists : errc::conflict;
}

}  // namespace

result<json::value> call_route(const route_caller& call, const std::string& method,
                               std::initializer_list<std::string_view> path, const pairs& parameters,
                               std::string content) {
  std::string target = "/api/v1";
  for (const auto segment : path) target.append("/").append(grid::front_end::api::percent_encode(segment));
  char separator = '?';
  for (const auto& [key, value] : parameters) {
    target += fmt::format("{}{}={}", std::exchange(separator, '&'), key, grid::front_end::api::percent_encode(value));
  }
  const auto answer = call({method, target, std::move(content)});
  const auto fail_with = [&](const error& cause) {
    return fail(method == "GET" ? cause : with_advice_on_outcome(*path.begin(), cause));
  };
  if (!answer) return fail_with(answer.error());
  json::error_code damage;
  auto body = json::parse(answer->body, damage);
  if (damage) return fail(errc::corrupt, "the registry's answer is not JSON (HTTP status {})", answer->status);
  if (answer->status != 200) return fail_with({code_of_refusal(body), with_version_hint(field(body, "error"))});
  return body;
}

api_client::api_client(const pairs& properties, grid::ice::admin_client::purpose use, agent_client::need needs)
    : login_{properties, use, needs} {
  const auto& grid = login_.address();
  names_replica_ = grid && !config::value_of(grid->properties, "IceGridAdmin.Replica").empty();
  if (grid && is_answered_at_agent(*grid, use)) {
    agent_ = &*grid->agent;
    grid->warn_of_options_for_ice();
  }
}

api_client::api_client(const operate_command_line& line)
    : api_client{properties_of(line), purpose_of(line), need_of(line)} {}

result<json::value> api_client::call(const std::string& method, std::initializer_list<std::string_view> path,
                                     const pairs& parameters, std::string body) const {
  return call_route(std::bind_front(&api_client::send, this), method, path, parameters, std::move(body));
}

result<json::value> api_client::find(std::initializer_list<std::string_view> path, const std::string& method) const {
  const auto send_or_null = [this](const grid::front_end::api::request& asked) {
    auto answer = send(asked);
    json::error_code ignored;
    if (answer && answer->status == 404 &&
        field(json::parse(answer->body, ignored), "code") == to_string(errc::not_found)) {
      *answer = grid::front_end::api::response{.body = "null"};
    }
    return answer;
  };
  return call_route(send_or_null, method, path);
}

result<grid::front_end::api::response> api_client::send(const grid::front_end::api::request& asked) const {
  return agent_ != nullptr ? agent_->call(asked) : login_.call(asked);
}

result<std::string> send_change(const agent_client& agent, const grid::catalog::change& change,
                                const pairs& parameters) {
  return call_route(std::bind_front(&agent_client::call, &agent), "POST", {"changes"}, parameters,
                    bytes_to_base64(grid::catalog::encode(change)))
      .transform([](const json::value& answer) { return field(answer, "replaced"); });
}

std::string field(const json::value& object, std::string_view name) {
  const auto* member = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  if (member == nullptr || member->is_null()) return {};
  if (member->is_double()) return fmt::format("{:.2f}", member->get_double());
  return member->is_string() ? std::string{member->get_string()} : serialize_json(*member);
}

}  // namespace muster::apps::operate
