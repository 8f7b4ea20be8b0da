#include "muster/grid/local_locator/own_servers.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include "muster/grid/daemon/http/asio_sockets.hpp"
#include "muster/grid/locator/balancing.hpp"
#include "muster/grid/locator/replies.hpp"
#include "muster/grid/locator/requests.hpp"
#include "muster/grid/node/advertised_endpoints.hpp"
#include "muster/grid/node/processes/account.hpp"
#include "muster/grid/node/processes/process_list.hpp"

namespace muster::grid::local_locator {

struct own_servers::registration {
  locator::encoding version{};
  bool is_process{false};
  std::string id{};  ///< the adapter's id, or the server's id if `is_process`
  std::string group{};
  catalog::encoded_proxy proxy{};
};

namespace {

using locator::locator_exception;

ice_answer answer_of(reply_status status, byte_view body) { return {status, {body.begin(), body.end()}}; }

ice_answer exception_of(locator::encoding version, locator_exception exception) {
  return answer_of(reply_status::user_exception, locator::exception_reply(version, exception));
}

bool is_named(const catalog::descriptor::adapter_plan& adapter, std::string_view id) {
  return adapter.id == id || adapter.replica_group == id;
}

bool has_group(const std::vector<node::own_server>& servers, std::string_view id) {
  return std::ranges::any_of(servers, [&](const auto& server) {
    return std::ranges::count(server.plan->adapters, id, &catalog::descriptor::adapter_plan::replica_group) != 0;
  });
}

/// The proxy of an active adapter with this id or group, or the null proxy. Prefers a server that passes its check.
catalog::encoded_proxy active_proxy(const std::vector<node::own_server>& servers, std::string_view id,
                                    locator::encoding version) {
  catalog::encoded_proxy found;
  for (const auto& [plan, status] : servers) {
    for (const auto& adapter : plan->adapters) {
      const auto active = std::ranges::find(status.adapters, adapter.id, &node::protocol::active_adapter::id);
      if (!status.is_enabled || !is_named(adapter, id) || active == status.adapters.end()) continue;
      if (!locator::supports_encoding(active->proxy.view(), version)) continue;
      found = active->proxy;
      if (status.condition.check_failure.empty() && !status.condition.is_withdrawn) return found;
    }
  }
  return found;
}

node::processes::local_connection connection_of(const call_pointer& call) {
  const auto& caller = *call->caller;
  return {daemon::to_ip_address(caller.endpoint.address()).octets, caller.endpoint.port(), caller.called.port(),
          daemon::to_ip_address(caller.called.address()).octets};
}

caller_relation relation_of(const node::processes::local_connection& connection, int server_pid) {
  if (server_pid == 0) return caller_relation::unknown;
  if (node::processes::belongs_to_server(connection, server_pid)) return caller_relation::own;
  // Check whether the server has exited only after `belongs_to_server`. An exit during that call makes it miss the
  // server's child processes, so the result is then `unknown` rather than `foreign`.
  const auto process = node::processes::read_process(server_pid);
  return process && !process->has_ended ? caller_relation::foreign : caller_relation::unknown;
}

}  // namespace

void own_servers::find(const std::string& adapter_or_group, std::function<void(std::vector<node::own_server>)> done) {
  node_.read([inbox = inbox_, adapter_or_group, done = std::move(done)](const node::node& node) {
    inbox->post([done, found = node.servers_with(adapter_or_group)] { done(found); });
  });
}

void own_servers::locate(const call_pointer& call, search how, const std::function<void()>& otherwise) {
  const auto request = locator::read_string(call->request.params);
  if (!request || request->params.empty()) return otherwise();
  const std::string id{request->params};
  find(id, [=, this, version = request->version](const std::vector<node::own_server>& servers) {
    if (how == search::active_adapter && has_group(servers, id)) return otherwise();
    if (const auto proxy = active_proxy(servers, id, version); !proxy.is_null()) {
      ice_answer answer;
      locator::append_proxy_reply(version, proxy.with_identity({"dummy", ""}).content(), answer.body);
      return call->answer(answer);
    }
    const auto startable = std::ranges::find_if(
        servers, [](const auto& server) { return server.status.is_enabled && server.status.starts_on_demand; });
    if (how != search::with_activation || startable == servers.end()) return otherwise();
    const auto adapter =
        std::ranges::find_if(startable->plan->adapters, [&](const auto& one) { return is_named(one, id); });
    node_.command(node::protocol::activate_adapter{startable->status.id, adapter->id},
                  [=, this, inbox = inbox_](const result<void>&) {
                    inbox->post([=, this] { locate(call, search::active_member, otherwise); });
                  });
  });
}

void own_servers::relay(const call_pointer& call, const ice_answer& answer, const std::string& advertised) {
  if (advertised.empty() || answer.status != reply_status::ok) return call->answer(answer);
  const auto request = locator::read_string(call->request.params);
  const auto found = locator::read_proxy(answer.body);
  if (!request || !found || !catalog::endpoints_text(found->params.view()).contains(advertised)) {
    return call->answer(answer);
  }
  find(std::string{request->params}, [=, version = request->version](const std::vector<node::own_server>& servers) {
    std::vector<node::protocol::active_adapter> own;
    for (const auto& server : servers) own.append_range(server.status.adapters);
    ice_answer local;
    locator::append_proxy_reply(version, node::with_local_hosts(found->params, advertised, own).content(), local.body);
    call->answer(local);
  });
}

void own_servers::take_registration(const call_pointer& call, const std::function<void()>& otherwise) {
  const auto& operation = call->request.operation;
  const auto request = operation == "setReplicatedAdapterDirectProxy"
                           ? locator::read_replicated_adapter_registration(call->request.params)
                           : locator::read_adapter_registration(call->request.params);
  if (!request) return call->answer(ice_answer::failure(request.error().message, reply_status::local_exception));
  const auto& [id, group, proxy] = request->params;
  find_owner(call, {request->version, operation == "setServerProcessProxy", std::string{id}, std::string{group}, proxy},
             otherwise);
}

void own_servers::find_owner(const call_pointer& call, const registration& wanted,
                             const std::function<void()>& otherwise) {
  const auto decide = [=, this](const std::optional<node::own_server>& owner) {
    if (owner && needs_no_check(call)) return carry_out(call, wanted, owner->status.id);
    if (owner) return check_caller(call, wanted, *owner);
    if (!uses_tls_) return otherwise();
    refuse(call, wanted,
           fmt::format("no server of this node has '{}' as its id or adapter id; under TLS, a program that was not "
                       "deployed needs a certificate, and must register at the replicas' locator",
                       wanted.id));
  };
  node_.read([inbox = inbox_, wanted, decide](const node::node& node) {
    auto owner = wanted.is_process ? node.find_server(wanted.id) : std::nullopt;
    for (auto& server : wanted.is_process ? std::vector<node::own_server>{} : node.servers_with(wanted.id)) {
      if (std::ranges::count(server.plan->adapters, wanted.id, &catalog::descriptor::adapter_plan::id) != 0) {
        owner = std::move(server);
      }
    }
    inbox->post([decide, owner] { decide(owner); });
  });
}

bool own_servers::needs_no_check(const call_pointer& call) const {
  if (uses_tls_) return false;
  const auto user = node::processes::owner_of(connection_of(call));
  return user == uid_t{0} || user == node::processes::own_user_id();
}

void own_servers::check_caller(const call_pointer& call, const registration& wanted, const node::own_server& owner) {
  using node::protocol::server_state;
  const bool should_run = owner.status.state == server_state::activating || owner.status.state == server_state::active;
  const auto decide = [=, this, server = owner.status.id](caller_relation relation) {
    if (relation == caller_relation::own) return carry_out(call, wanted, server);
    if (relation == caller_relation::foreign || !should_run) {
      return refuse(call, wanted,
                    fmt::format("only the processes of server '{}' may register '{}', and the node does not "
                                "recognize the caller as one of them",
                                server, wanted.id));
    }
    // Retry shortly, because the server's process is not known yet: the node has not seen the program start, or has not
    // seen its wrapper script exit.
    slow_work_.post([=, this] {
      slow_work_.at(slow_work_.now() + std::chrono::milliseconds{2},
                    [=, this] { inbox_->post([=, this] { find_owner(call, wanted, [] {}); }); });
    });
  };
  checks_.push_back({call, owner.status.pid, decide});
  if (checks_.size() == 1) continue_checks();
}

void own_servers::continue_checks() {
  for (; !checks_.empty(); checks_.pop_front()) {
    const auto& [call, pid, done] = checks_.front();
    // Skip a call whose connection has closed: callers are identified by their TCP port, which another program may now
    // be using.
    if (!call->is_open()) continue;
    const auto known = call->caller->relations.find(pid);
    if (known == call->caller->relations.end()) break;
    done(known->second);
  }
  if (checks_.empty()) return;
  const auto caller = checks_.front().call->caller;
  const auto connection = connection_of(checks_.front().call);
  slow_work_.post([=, this, pid = checks_.front().pid] {
    inbox_->post([=, this, relation = relation_of(connection, pid)] {
      caller->relations.emplace(pid, relation);
      continue_checks();
    });
  });
}

void own_servers::carry_out(const call_pointer& call, const registration& wanted, const std::string& server) {
  const auto finish = [=, this](const result<void>& outcome) {
    if (outcome) return call->answer(answer_of(reply_status::ok, locator::void_reply(wanted.version)));
    auto exception = locator_exception::adapter_not_found;
    if (outcome.error().code == errc::already_exists) exception = locator_exception::adapter_already_active;
    if (outcome.error().code == errc::invalid_argument) exception = locator_exception::invalid_replica_group_id;
    if (wanted.is_process) exception = locator_exception::server_not_found;
    refuse(call, wanted, outcome.error().message, exception_of(wanted.version, exception));
  };
  const auto done = [inbox = inbox_, finish](const result<void>& outcome) { inbox->post([=] { finish(outcome); }); };
  if (wanted.is_process) return node_.command(node::protocol::register_process{server, wanted.proxy}, done);
  const node::protocol::register_adapter command{server, wanted.id, wanted.proxy};
  if (wanted.group.empty()) return node_.command(command, done);
  find(wanted.group, [=, this](const std::vector<node::own_server>& members) {
    for (const auto& member : members) {
      for (const auto& adapter : member.plan->adapters) {
        if (adapter.id == wanted.id && adapter.replica_group == wanted.group) return node_.command(command, done);
      }
    }
    finish(fail(errc::invalid_argument, "the descriptor does not put adapter '{}' into replica group '{}'", wanted.id,
                wanted.group));
  });
}

void own_servers::refuse(const call_pointer& call, const registration& wanted, const std::string& reason,
                         const std::optional<ice_answer>& exception) {
  // Do not log a failed deregistration, which is normal while a server is being removed. Limit the rate of the other
  // log lines, because any local user can cause them.
  if (const auto now = slow_work_.now(); !wanted.proxy.is_null() && now >= next_log_at_) {
    next_log_at_ = now + std::chrono::milliseconds{100};
    log_.write(event{severity::warning, "registration_refused"}
                   .with("adapter", wanted.id)
                   .with("replica_group", wanted.group)
                   .with("message", reason));
  }
  call->answer(exception.value_or(ice_answer::failure(reason)));
}

}  // namespace muster::grid::local_locator
