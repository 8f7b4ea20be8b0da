#include "muster/grid/agent/agent_backend.hpp"

#include <algorithm>
#include <utility>
#include <vector>
#include "muster/base/ascii.hpp"
#include "muster/grid/front_end/consul/routes.hpp"
#include "muster/grid/front_end/grid_tokens.hpp"
#include "muster/grid/registry/probes/own_machine.hpp"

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
    case consul::extent::outlines: break;
  }
  return {};
}

}  // namespace

bool agent_backend::is_from_own_machine(const api::credentials& sender) {
  if (sender.is_local || sender.is_proxied) return sender.is_local;
  const auto address = config::parse_ip_address(sender.address);
  return address && probes::own_machine()->has(*address);
}

std::optional<api::principal> agent_backend::owner_of(const api::credentials& sender) const {
  const auto facts = sender.authorization.empty() ? nullptr : agent_.current()->facts;
  const auto given = facts ? api::parse_authorization(sender.authorization) : std::nullopt;
  return given ? front_end::owner_of_token(facts->tokens, given->secret) : std::nullopt;
}

api::gatekeeper::admission agent_backend::judge(const api::credentials& sender, api::right needed) const {
  if (sender.granted >= needed) return api::principal{"anonymous", sender.granted};
  const auto owner = owner_of(sender);
  if (owner && owner->right >= needed) return *owner;
  const auto refuse = [](errc code, std::string message, unsigned status = 0) {
    return tl::unexpected{api::to_response({code, std::move(message)}, status)};
  };
  if (owner) {
    return refuse(errc::permission_denied, fmt::format("this needs the right '{}', and the token of '{}' has '{}'",
                                                       to_string(needed), owner->name, to_string(owner->right)));
  }
  if (sender.authorization.empty()) {
    return refuse(errc::permission_denied,
                  fmt::format("a caller on another machine needs a token with the right '{}'", to_string(needed)), 401);
  }
  if (!agent_.current()->facts) {
    return refuse(errc::unavailable, "this agent has reached no replica, so it knows no tokens");
  }
  return refuse(errc::permission_denied, "the token is not accepted", 401);
}

void agent_backend::admit(const api::credentials& sender, api::right needed, api::gatekeeper::admission_done done) {
  done(judge(sender, needed));
}

result<bool> agent_backend::can_answer(const consul::query& asked) {
  if (asked.extent == consul::extent::own) return true;
  const auto known = agent_.current();
  auto found = asked.extent == consul::extent::outlines ? known->of_outlines() : agents::coverage::known;
  for (const auto& topic : topics_of(asked)) {
    const auto of_topic = known->of_topic(topic);
    agent_.want(topic, of_topic == agents::coverage::known);
    found = std::max(found, of_topic);
  }
  if (found != agents::coverage::unknown) return found == agents::coverage::known;
  return fail(errc::unavailable, "this agent reaches no replica, and has not learnt this from one");
}

std::shared_ptr<const services::picture> agent_backend::current() {
  const auto known = agent_.current();
  return {known, &known->picture};
}

agent_backend::freshness agent_backend::age() const {
  const auto known = agent_.current();
  if (known->has_source) return {};
  return {os::now() - known->last_contact, /*is_stale=*/true};
}

void agent_backend::confirm(const api::responder& done) {
  // The replica sends its answer after the changes that it has by then.
  pass_on(/*sender=*/{}, {"GET", "/v1/status/leader?consistent"}, sink_of(done));
}

void agent_backend::reload(const api::responder& done) {
  agent_.reload([done](const result<void>& outcome) {
    // The request is right even if a file is wrong.
    done(outcome ? api::response{} : api::to_response(outcome.error(), 500));
  });
}

void agent_backend::edit(const api::credentials& sender, const std::string& /*user*/, api::request asked,
                         const catalog::service_edit& wanted, const api::responder& done) {
  if (!is_external(wanted)) return agent_.edit(wanted, is_from_own_machine(sender), consul::answer_with(done, wanted));
  // The replica would refuse a token that this agent has ignored, also in the query.
  auto admitted = sender;
  if (const auto owner = owner_of(sender); !owner || owner->right < api::right::register_services) {
    admitted.authorization.clear();
  }
  asked.target.erase(std::min(asked.target.find('?'), asked.target.size()));
  pass_on(admitted, std::move(asked), sink_of(done));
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
