#include <algorithm>
#include <utility>

#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/grid/ice/admin/admin_router.hpp"
#include "muster/grid/ice/admin/admin_servant.hpp"
#include "muster/grid/ice/admin/node_info.hpp"
#include "muster/grid/ice/admin/request_context.hpp"

namespace muster::grid::ice {
namespace {

using node::protocol::server_status;
using registry::node_description;

IceGrid::ServerState to_server_state(const server_status& status) { return to_slice(status.state); }

IceGrid::NodeInfo to_node_info(const node_description& node) { return to_slice(node.facts); }

IceGrid::LoadInfo to_load_info(const node_description& node) { return {node.load[0], node.load[1], node.load[2]}; }

}  // namespace

// --- Servers ---

void admin_servant::getServerStateAsync(std::string id, std::function<void(IceGrid::ServerState)> response,
                                        exception_callback exception, const Ice::Current&) const {
  administration().server_status(id,
                                 reply_callback_selecting(to_server_state, std::move(response), std::move(exception)));
}

void admin_servant::getServerPidAsync(std::string id, std::function<void(int)> response, exception_callback exception,
                                      const Ice::Current&) const {
  administration().server_status(
      id, reply_callback_selecting(&server_status::pid, std::move(response), std::move(exception)));
}

void admin_servant::getServerAdminCategoryAsync(reply<std::string> response, exception_callback,
                                                const Ice::Current&) const {
  response(admin_category(host_->settings().instance_name, registry::process_kind::server));
}

void admin_servant::getServerAdminAsync(std::string id, proxy_reply response, exception_callback exception,
                                        const Ice::Current&) const {
  // Ask for the server's status first, so that the call fails if the server's node is unreachable, as in IceGrid.
  const auto reply_if_reachable = [&](const std::shared_ptr<Ice::ObjectPrx>& proxy) {
    administration().server_status(id, reply_callback([response, proxy] { response(proxy); }, exception));
  };
  answer_admin_proxy({registry::process_kind::server, id}, reply_if_reachable, exception);
}

void admin_servant::enableServerAsync(std::string id, bool enabled, done response, exception_callback exception,
                                      const Ice::Current&) {
  administration().enable_server(session_, id, enabled, reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::isServerEnabledAsync(std::string id, std::function<void(bool)> response,
                                         exception_callback exception, const Ice::Current&) const {
  administration().server_status(
      id, reply_callback_selecting(&server_status::is_enabled, std::move(response), std::move(exception)));
}

void admin_servant::startServerAsync(std::string id, done response, exception_callback exception, const Ice::Current&) {
  administration().start_server(session_, id, reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::stopServerAsync(std::string id, done response, exception_callback exception, const Ice::Current&) {
  administration().stop_server(session_, id, reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::sendSignalAsync(std::string id, std::string signal, done response, exception_callback exception,
                                    const Ice::Current&) {
  administration().signal_server(session_, id, signal, reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::getAllServerIdsAsync(reply<Ice::StringSeq> response, exception_callback exception,
                                         const Ice::Current&) const {
  in_background(
      [host = host_, response = std::move(response)] {
        const auto state = host->runtime().current();
        Ice::StringSeq ids;
        for (const auto& server : state->view.state.servers()) ids.emplace_back(server.id());
        std::ranges::sort(ids);
        answer_names(*host, ids, "getAllServerIds", response);
      },
      exception);
}

// --- Nodes ---

void admin_servant::pingNodeAsync(std::string name, std::function<void(bool)> response, exception_callback exception,
                                  const Ice::Current&) const {
  auto answer = [response = std::move(response), exception = std::move(exception)](const auto& outcome) {
    const bool is_known = outcome || outcome.error().failure == registry::admin_failure::node_unreachable;
    is_known ? response(outcome.has_value()) : exception(to_admin_exception(outcome.error()));
  };
  administration().ping_node(name, std::move(answer));
}

void admin_servant::getNodeLoadAsync(std::string name, reply<IceGrid::LoadInfo> response, exception_callback exception,
                                     const Ice::Current&) const {
  administration().query_node_load(name,
                                   reply_callback_selecting(to_load_info, std::move(response), std::move(exception)));
}

void admin_servant::getNodeInfoAsync(std::string name, reply<IceGrid::NodeInfo> response, exception_callback exception,
                                     const Ice::Current&) const {
  administration().describe_node(name,
                                 reply_callback_selecting(to_node_info, std::move(response), std::move(exception)));
}

void admin_servant::getNodeAdminAsync(std::string name, proxy_reply response, exception_callback exception,
                                      const Ice::Current&) const {
  answer_admin_proxy({registry::process_kind::node, std::move(name)}, response, exception);
}

void admin_servant::getNodeProcessorSocketCountAsync(std::string name, std::function<void(int)> response,
                                                     exception_callback exception, const Ice::Current&) const {
  const auto sockets = [](const node_description& node) { return node.facts.processor_sockets; };
  administration().describe_node(name, reply_callback_selecting(sockets, std::move(response), std::move(exception)));
}

void admin_servant::shutdownNodeAsync(std::string name, done response, exception_callback exception,
                                      const Ice::Current&) {
  administration().shut_down_node(session_, name, reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::getNodeHostnameAsync(std::string name, reply<std::string> response, exception_callback exception,
                                         const Ice::Current&) const {
  const auto hostname = [](const node_description& node) { return node.facts.hostname; };
  administration().describe_node(name, reply_callback_selecting(hostname, std::move(response), std::move(exception)));
}

void admin_servant::getAllNodeNamesAsync(reply<Ice::StringSeq> response, exception_callback,
                                         const Ice::Current& current) const {
  const bool wants_seen = current.ctx.contains(request_context::seen_nodes);
  answer_names(*host_, wants_seen ? administration().seen_node_names() : administration().node_names(),
               "getAllNodeNames", response);
}

}  // namespace muster::grid::ice
