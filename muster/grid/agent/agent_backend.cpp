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

namespace muster::grid::agent {
namespace {

agent_driver::call_sink sink_of(const front_end::api::responder& done) {
  return [done](result<services::agents::http_answer> answer) {
    done(answer ? front_end::api::response{answer->status, std::move(answer->body)}
                : front_end::consul::refusal_of(answer.error()));
    return false;
  };
}

std::vector<std::string> topics_of(const front_end::consul::query& asked) {
  switch (asked.extent) {
    case front_end::consul::extent::service: return {in_lower_case(asked.wanted.name)};
    case front_end::consul::extent::members: return {std::string{services::agents::all_hosts}, "consul"};
    case front_end::consul::extent::everything: return {std::string{services::agents::everything}};
    case front_end::consul::extent::own:
    case front_end::consul::extent::summaries: break;
  }
  return {};
}

front_end::api::admission_rules admission_rules_of(const daemon::agent_settings& settings, const agent_driver& agent) {
  front_end::api::host_rules hosts{settings.http.host_names, settings.services.dns.domain, "Muster.Agent.Http.Hosts"};
  hosts.names.insert(hosts.names.end(), {os::host_name(), settings.http.host, settings.address});
  front_end::api::admission_rules out{front_end::api::front_end_kind::agent,
                                      front_end::api::parse_right(settings.anonymous_right).value(), std::move(hosts)};
  if (settings.requires_token) out.local = front_end::api::right::none;
  out.grid_requires_token = [&agent] {
    const auto facts = agent.current()->facts;
    return facts && facts->requires_token();
  };
  out.listeners.push_back({settings.http.host, settings.http.port});
  if (settings.https) out.listeners.push_back({settings.https->host, settings.https->port});
  return out;
}

}  // namespace

agent_backend::agent_backend(agent_driver& agent, const daemon::agent_settings& settings)
    : agent_{agent},
      address_{settings.address},
      runs_programs_{settings.runs_programs},
      rules_{admission_rules_of(settings, agent)} {}

result<std::optional<front_end::api::principal>> agent_backend::find_token(std::string_view token) const {
  const auto facts = agent_.current()->facts;
  if (!facts) {
    return fail(errc::unavailable,
                "this agent has reached no replica, so it cannot verify tokens yet; see the agent's log");
  }
  return front_end::owner_of_token(facts->tokens, token);
}

front_end::api::admission agent_backend::judge(const front_end::api::credentials& sender,
                                               front_end::api::right needed) const {
  return front_end::api::judge(rules_, sender, needed, [this](std::string_view token) { return find_token(token); })
      .admission;
}

void agent_backend::admit(const front_end::api::credentials& sender, front_end::api::right needed,
                          front_end::api::authenticator::admission_done done) {
  done(judge(sender, needed));
}

result<bool> agent_backend::can_answer(const front_end::consul::query& asked) {
  if (asked.extent == front_end::consul::extent::own) return true;
  const auto known = agent_.current();
  auto found =
      asked.extent == front_end::consul::extent::summaries ? known->of_summaries() : services::agents::coverage::known;
  for (const auto& topic : topics_of(asked)) {
    const auto of_topic = known->of_topic(topic);
    agent_.want(topic, of_topic == services::agents::coverage::known);
    found = std::max(found, of_topic);
  }
  if (const auto& near = asked.wanted.near; !near.empty() && near != front_end::consul::own_node) {
    const auto of_hosts = known->of_topic(services::agents::all_hosts);
    agent_.want(std::string{services::agents::all_hosts}, of_hosts == services::agents::coverage::known);
    // Wait for the list of hosts if a replica is about to send it, but do not fail without it. Without the zone of the
    // node `near`, the order by nearness is less accurate, but the answer is still useful.
    if (of_hosts != services::agents::coverage::unknown) found = std::max(found, of_hosts);
  }
  if (found != services::agents::coverage::unknown) return found == services::agents::coverage::known;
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

void agent_backend::confirm(const front_end::api::responder& done) {
  // Bring the agent up to date by making any consistent read at the replica, which sends its pending changes before the
  // answer.
  pass_on(/*sender=*/{}, {"GET", "/v1/status/leader?consistent"}, sink_of(done));
}

void agent_backend::reload(const front_end::api::responder& done) {
  agent_.reload([done](const result<void>& outcome) {
    // Answer with 500, because an invalid file is not the fault of the request.
    done(outcome ? front_end::api::response{} : front_end::api::to_response(outcome.error(), 500));
  });
}

void agent_backend::administer(const front_end::api::credentials& sender, const std::string& /*user*/,
                               front_end::api::request asked, const front_end::api::responder& done) {
  pass_on(sender, std::move(asked), sink_of(done));
}

void agent_backend::edit(const front_end::api::credentials& sender, const std::string& /*user*/,
                         front_end::api::request asked, const catalog::service_edit& wanted,
                         const front_end::api::responder& done) {
  // Such an edit can take deployed programs out of service, so it needs the same right as a drain.
  if (runs_programs_ && services::affects_whole_host(wanted, *agent_.current()->snapshot.local.host)) {
    if (const auto user = judge(sender, front_end::api::right::admin); !user) return done(user.error());
  }
  if (!is_external(wanted)) return edit_here(sender, wanted, front_end::consul::answer_with(done, wanted));
  // Do not forward a token that is unknown or lacks the right to register. The agent has admitted the caller without
  // it, but the replica would reject it. Also drop the query string, which may hold the token.
  auto admitted = sender;
  const auto given = front_end::api::parse_authorization(sender.authorization);
  const auto owner = given ? find_token(given->secret).value_or(std::nullopt) : std::nullopt;
  if (!owner || owner->right < front_end::api::right::register_services) admitted.authorization.clear();
  asked.target.erase(std::min(asked.target.find('?'), asked.target.size()));
  pass_on(admitted, std::move(asked), sink_of(done));
}

void agent_backend::edit_here(const front_end::api::credentials& sender, const catalog::service_edit& wanted,
                              const agent_driver::edit_done& done) const {
  const auto given = front_end::api::parse_authorization(sender.authorization);
  agent_.edit(wanted, sender.is_on_this_machine, given ? daemon::hash_of_token(given->secret) : "", done);
}

void agent_backend::pass_on(const front_end::api::credentials& sender, front_end::api::request asked,
                            const agent_driver::call_sink& sink) const {
  agent_.call({.method = std::move(asked.method),
               .target = std::move(asked.target),
               .body = std::move(asked.body),
               .authorization = sender.authorization,
               .address = sender.is_local ? address_ : sender.address,
               .granted = std::string{to_string(sender.granted)}},
              sink);
}

}  // namespace muster::grid::agent
