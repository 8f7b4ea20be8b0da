// The routes about the caller, and about the tokens in the database.

#include <boost/json/parse.hpp>

#include "muster/base/ascii.hpp"
#include "muster/base/json_output.hpp"
#include "muster/grid/front_end/api/call.hpp"

namespace muster::grid::front_end::api {
namespace {

bool is_on_this_machine(const registry::requester& caller) {
  const auto address = config::parse_ip_address(caller.host());
  return address && address->is_loopback() && !caller.is_proxied;
}

/// Returns the grid's locator as an Ice proxy string, with the endpoints of all replicas that are serving.
std::string locator_text_of(const registry::published_state& state) {
  const auto& locator = state.view.builtins->locator();
  if (locator.is_null()) return {};
  const auto in_quotes = [](const std::string& word) {
    return word.find_first_of(" :@") == std::string::npos ? word : '"' + word + '"';
  };
  std::string endpoints;
  for (const auto& endpoint : catalog::ip_endpoints_of(locator.view())) {
    if (!endpoint.uses_tcp()) continue;
    endpoints +=
        fmt::format(":{} -h {} -p {}", endpoint.transport, in_quotes(std::string{endpoint.host}), endpoint.port);
  }
  return endpoints.empty() ? "" : in_quotes(catalog::to_text(locator.view().identity)) + endpoints;
}

json::object summarise_token(const catalog::access_token& token) {
  return {{"name", text(token.name)}, {"right", text(token.right)}};
}

}  // namespace

void get_caller(const call& asked) {
  const auto& replica = asked.replica;
  const bool is_local = is_on_this_machine(asked.caller);
  const auto* master = asked.state->replicas->find(asked.state->master_name);
  asked.answer(json::object{{"name", text(asked.caller.user)},
                            {"right", to_string(asked.granted)},
                            {"instance", text(replica.settings.instance_name)},
                            {"replica", text(replica.settings.replica_name)},
                            {"master", text_or_null(asked.state->master_name)},
                            {"phase", to_string(asked.state->phase)},
                            {"master_version", text_or_null(master != nullptr ? master->condition.version : "")},
                            {"version", MUSTER_VERSION},
                            {"requires_roles", replica.settings.requires_roles},
                            {"locator", text_or_null(locator_text_of(*asked.state))},
                            {"token_file", text_or_null(is_local ? replica.first_token_file : "")},
                            {"ca_file", text_or_null(is_local ? replica.authority_file : "")}});
}

response with_token_file(response refusal, const backend& replica, const credentials& sender) {
  return with_token_file(std::move(refusal), replica.first_token_file, sender);
}

response with_token_file(response answer, const std::string& file, const credentials& sender) {
  if (!sender.is_local || !sender.authorization.empty() || file.empty()) return answer;
  json::error_code ignored;
  auto body = json::parse(answer.body, ignored);
  if (!body.is_object()) return answer;
  body.get_object()["token_file"] = text(file);
  return {answer.status, serialize_json(body)};
}

void list_tokens(const call& asked) {
  json::array out;
  for (const auto& token : list_of(asked.state->view.state.tokens())) out.emplace_back(summarise_token(token));
  asked.answer(out);
}

void create_token(const call& asked) {
  new_token made{.hash = in_lower_case(asked.parameter("hash"))};
  if (!asked.target.parameters.contains("hash") && asked.replica.make_token) made = asked.replica.make_token();
  const catalog::access_token token{asked.name, std::string{asked.parameter("right", "read")}, made.hash};
  auto answer = summarise_token(token);
  answer["token"] = text_or_null(made.secret);
  asked.replica.administration->add_token(asked.caller, token, [asked, answer](const auto& outcome) {
    outcome ? asked.answer(answer) : asked.refuse(outcome.error().cause);
  });
}

void remove_token(const call& asked) {
  asked.replica.administration->remove_token(asked.caller, asked.name, asked.then(list_tokens));
}

}  // namespace muster::grid::front_end::api
