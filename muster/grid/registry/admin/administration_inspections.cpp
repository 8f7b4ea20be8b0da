#include <algorithm>
#include <array>
#include <utility>

#include "muster/grid/registry/admin/administration.hpp"
#include "muster/grid/registry/deploy/node_commands.hpp"

// Calls the admin facets of servers, nodes and replicas, and reads their log files.
namespace muster::grid::registry {
namespace {

/// Wraps `answer` in a check that the reply is a `Reply`, because a node or replica could send any type of reply.
template <typename Reply>
admin_answer<node::protocol::inspection_result> with_type_check(admin_answer<Reply> answer) {
  return [answer = std::move(answer)](const admin_result<node::protocol::inspection_result>& outcome) {
    if (!outcome) return answer(std::unexpected{outcome.error()});
    if (const auto* reply = std::get_if<Reply>(&*outcome)) return answer(*reply);
    answer(refuse(
        {errc::corrupt,
         "the answer does not match the request; check that the nodes and replicas run compatible versions of Muster"},
        admin_failure::inspection_failed));
  };
}

// Ice does not mark which operations of its admin facets are read-only, so those that modify a process are listed here.
bool changes_process(const node::protocol::facet_call& call) {
  constexpr std::array operations{"setProperties", "shutdown",          "startService",
                                  "stopService",   "enableMetricsView", "disableMetricsView"};
  return std::find(operations.begin(), operations.end(), call.operation) != operations.end();
}

}  // namespace

void administration::call_facet(const requester& caller, const process_name& process, node::protocol::facet_call call,
                                admin_answer<node::protocol::facet_reply> answer) const {
  if (changes_process(call)) {
    auto write_audit = with_audit(ports_.runtime,
                                  {.caller = caller,
                                   .action = "call_facet",
                                   .subject = process.name,
                                   .detail = call.facet + "." + call.operation},
                                  [](const admin_result<void>&) {});
    answer = [&strand = ports_.runtime.strand(), write_audit = std::move(write_audit),
              inner_answer = std::move(answer)](const admin_result<node::protocol::facet_reply>& outcome) {
      // Do not audit a call that the process has rejected with an Ice user exception (`is_ok` is false).
      if (!outcome || outcome->is_ok) {
        strand.post(
            [write_audit, audit_outcome = outcome.transform([](const auto&) {})] { write_audit(audit_outcome); });
      }
      inner_answer(outcome);
    };
  }
  inspect(process, std::move(call), with_type_check(std::move(answer)));
}

void administration::read_file(const process_name& process, node::protocol::file_read request,
                               admin_answer<node::protocol::file_chunk> answer) const {
  inspect(process, std::move(request), with_type_check(std::move(answer)));
}

void administration::inspect(const process_name& process, node::protocol::inspection request,
                             admin_answer<node::protocol::inspection_result> answer) const {
  const auto host = host_of(process.node.empty() ? process : process_name{process_kind::node, process.node});
  if (!host) return answer(std::unexpected{host.error()});
  if (process.kind == process_kind::replica) {
    auto on_reply = [name = *host,
                     answer = std::move(answer)](const result<node::protocol::inspection_result>& outcome) {
      if (outcome) return answer(*outcome);
      const bool has_answered = outcome.error().code != errc::outcome_unknown;
      answer(refuse(outcome.error(),
                    has_answered ? admin_failure::inspection_failed : admin_failure::replica_unreachable, name));
    };
    return ports_.runtime.inspections().inspect(*host, std::move(request), std::move(on_reply));
  }
  auto on_reply = [name = *host, answer = std::move(answer)](const deployment::request_outcome& outcome) {
    if (outcome) return answer(*outcome);
    const bool has_answered = outcome.error().origin == deployment::failure_origin::node;
    answer(refuse(outcome.error().cause,
                  has_answered ? admin_failure::inspection_failed : admin_failure::node_unreachable, name));
  };
  const auto server = process.kind == process_kind::server ? process.name : std::string{};
  ports_.runtime.nodes().send(*host, node::protocol::inspect{server, std::move(request)}, std::move(on_reply));
}

}  // namespace muster::grid::registry
