#include "muster/grid/agent/agent_backend.hpp"

#include <algorithm>
#include <utility>
#include <vector>
#include "muster/base/ascii.hpp"
#include "muster/grid/daemon/http/bearer_token.hpp"
#include "muster/grid/front_end/consul/routes.hpp"
#include "muster/grid/front_end/grid_tokens.hpp"
#include "muster/grid/services/edits.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::agent_runtime {
namespace {

agent_driver::call_sink sink_of(const api::responder& done) {
  return [done](result<agents::http_answer> answer) {
    done(answer ? api::response{answer->status, std::move(answer->body)} : consul::refusal_of(answer.error()));
    return false;
  };
}

std::vector<std::string> topics_of(const consul::query& asked) {
  switch (asked.extent) {
    case consul::extent::service: return {in_lower_case(asked.wanted.name)};
    case consul::extent::members: return {std::string{agents::all_hosts}, "consul"};
    case consul::extent::everything: return {std::string{agents::everything}};
    case consul::extent::own:
    case consul::extent::summaries: break;
  }
  return {};
}

api::admission_rules admission_rules_of(const config::agent_settings& settings, const agent_driver& agent) {
  api::host_rules hosts{settings.http.host_names, settings.services.dns.domain, "Muster.Agent.Http.Hosts"};
  hosts.names.insert(hosts.names.end(), {os::host_name(), settings.http.host, settings.address});
  api::admission_rules out{api::front_end_kind::agent, api::parse_right(settings.anonymous_right).value(),
                           std::move(hosts)};
  if (settings.requires_token) out.local = api::right::none;
  out.grid_requires_token = [&agent] {
    const auto facts = agent.current()->facts;
    return facts && facts->requires_token();
  };
  out.listeners.push_back({settings.http.host, settings.http.port});
  if (settings.https) out.listeners.push_back({settings.https->host, settings.https->port});
  return out;
}

}  // namespace

agent_backend::agent_backend(agent_driver& agent, const config::agent_settings& settings)
    : agent_{agent},
      address_{settings.address},
      runs_programs_{settings.runs_programs},
      rules_{admission_rules_of(settings, agent)} {}

result<std::optional<api::principal>> agent_backend::find_token(std::string_view token) const {
  const auto facts = agent_.current()->facts;
  if (!facts) {
    return fail(errc::unavailable,
                "this agent has reached no replica, so it cannot verify tokens yet; see the agent's log");
  }
  return front_end::owner_of_token(facts->tokens, token);
}

api::admission agent_backend::judge(const api::credentials& sender, api::right needed) const {
  return api::judge(rules_, sender, needed, [this](std::string_view token) { return find_token(token); }).admission;
}

void agent_backend::admit(const api::credentials& sender, api::right needed, api::gatekeeper::admission_done done) {
  done(judge(sender, needed));
}

result<bool> agent_backend::can_answer(const consul::query& asked) {
  if (asked.extent == consul::extent::own) return true;
  const auto known = agent_.current();
  auto found = asked.extent == consul::extent::summaries ? known->of_summaries() : agents::coverage::known;
  for (const auto& topic : topics_of(asked)) {
    const auto of_topic = known->of_topic(topic);
    agent_.want(topic, of_topic == agents::coverage::known);
    found = std::max(found, of_topic);
  }
  if (const auto& near = asked.wanted.near; !near.empty() && near != consul::own_node) {
    const auto of_hosts = known->of_topic(agents::all_hosts);
    agent_.want(std::string{agents::all_hosts}, of_hosts == agents::coverage::known);
    // Wait for the list of hosts if a replica is about to send it, but do not fail without it. Without the zone of the
    // node `near`, the order by nearness is less accurate, but the answer is still useful.
    if (of_hosts != agents::coverage::unknown) found = std::max(found, of_hosts);
  }
  if (found != agents::coverage::unknown) return found == agents::coverage::known;
  return fail(errc::unavailable,
              "this agent reaches no replica, and has no cached answer to this query; `muster status` says why");
}

std::shared_ptr<const services::snapshot> agent_backend::current() {
  const auto known = agent_.current();
  return {known, &known->snapshot};
}

agent_backend::freshness agent_backend::age() const {
  const auto known = agent_.current();
  if (known->has_source) return {};
  return {os::now() - known->last_contact, /*is_stale=*/true};
}

void agent_backend::confirm(const api::responder& done) {
  // Bring the agent up to date by making any consistent read at the replica, which sends its pending changes before the
  // answer.
  pass_on(/*sender=*/{}, {"GET", "/v1/status/leader?consistent"}, sink_of(done));
}

void agent_backend::reload(const api::responder& done) {
  agent_.reload([done](const result<void>& outcome) {
    // Answer with 500, because an invalid file is not the fault of the request.
    done(outcome ? api::response{} : api::to_response(outcome.error(), 500));
  });
}

void agent_backend::administer(const api::credentials& sender, const std::string& /*user*/, api::request asked,
                               const api::responder& done) {
  pass_on(sender, std::move(asked), sink_of(done));
}

void agent_backend::edit(const api::credentials& sender, const std::string& /*user*/, api::request asked,
                         const catalog::service_edit& wanted, const api::responder& done) {
  // Such an edit can take deployed programs out of service, so it needs the same right as a drain.
  if (runs_programs_ && services::affects_whole_host(wanted, *agent_.current()->snapshot.local.host)) {
    if (const auto user = judge(sender, api::right::admin); !user) return done(user.error());
  }
  if (!is_external(wanted)) return edit_here(sender, wanted, consul::answer_with(done, wanted));
  // Do not forward a token that is unknown or lacks the right to register. The agent has admitted the caller without
  // it, but the replica would reject it. Also drop the query string, which may hold the token.
  auto admitted = sender;
  const auto given = api::parse_authorization(sender.authorization);
  const auto owner = given ? find_token(given->secret).value_or(std::nullopt) : std::nullopt;
  if (!owner || owner->right < api::right::register_services) admitted.authorization.clear();
  asked.target.erase(std::min(asked.target.find('?'), asked.target.size()));
  pass_on(admitted, std::move(asked), sink_of(done));
}

void agent_backend::edit_here(const api::credentials& sender, const catalog::service_edit& wanted,
                              const agent_driver::edit_done& done) const {
  const auto given = api::parse_authorization(sender.authorization);
  agent_.edit(wanted, sender.is_on_this_machine, given ? os::hash_of_token(given->secret) : "", done);
}

void agent_backend::pass_on(const api::credentials& sender, api::request asked,
                            const agent_driver::call_sink& sink) const {
  agent_.call({.method = std::move(asked.method),
               .target = std::move(asked.target),
               .body = std::move(asked.body),
               .authorization = sender.authorization,
               .address = sender.is_local ? address_ : sender.address,
               .granted = std::string{to_string(sender.granted)}},
              sink);
}

}  // namespace muster::agent_runtime
