// The sending and the receiving side of `Muster::Replica::callRoute`, which forwards an API request to another replica.

#include "muster/config/ip_network.hpp"
#include "muster/grid/front_end/api/routes.hpp"
#include "muster/grid/ice/replicas/replica_servant.hpp"
#include "muster/grid/ice/replicas/replica_transport.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/remote_address.hpp"

namespace muster::grid::ice {
namespace {

constexpr std::size_t forwarded_answer_bytes_max = std::size_t{500} << 10U;
/// The timeout of a read from a replica other than the master. It is needed because there may be no replication session
/// with that replica, whose failure would otherwise end the wait.
constexpr int peer_read_timeout_ms = 3'000;
/// The timeout of a forwarded promotion request. It is long because a slave whose machine has just booted waits up to
/// 35 s for the nodes.
constexpr int peer_promotion_timeout_ms = 45'000;

/// Encodes the credentials for which `callRoute` has no parameters.
Ice::Context context_of(const front_end::api::credentials& sender) {
  Ice::Context out;
  if (sender.is_root) out["root"] = "1";
  if (sender.is_proxied) out["proxied"] = "1";
  if (sender.granted != front_end::api::right::none) out["granted"] = to_string(sender.granted);
  if (!sender.replica.empty()) out["replica"] = sender.replica;
  return out;
}

}  // namespace

void replica_transport::forward_route(const front_end::api::credentials& sender, const front_end::api::request& asked,
                                      const front_end::api::responder& done) {
  if (const auto state = runtime().current(); state->is_stuck()) {
    return done(front_end::api::to_response({errc::unavailable, state->status_message}));
  }
  const auto on_reply = [done](int status, std::string answer) {
    done({static_cast<unsigned>(status), std::move(answer)});
  };
  const auto named = front_end::api::replica_named_by(asked);
  runtime().with_replica([=, self = shared_from_this()](const replication::replica& replica) {
    const auto master = replica.basic_status().master_peer;
    const bool is_for_master = named.empty() || master;
    const auto session = is_for_master ? master : replica.status().slave_peer(named);
    auto link = session ? self->find(*session) : nullptr;
    if (!link && is_for_master) {
      return done(front_end::api::to_response(
          {errc::not_master, "this replica reaches no master, so nothing can be changed; see `muster status`"}));
    }
    if (!link) link = self->find(named, replica.history());
    if (!link) {
      return done(front_end::api::to_response(
          {errc::not_master, fmt::format("replica '{}' cannot forward the request, because it reaches no replica named "
                                         "'{}' that has this grid's data; see `muster replicas list`",
                                         self->options_.replica_name, named)}));
    }
    const auto receiver = is_for_master ? "the master" : fmt::format("replica '{}'", named);
    const auto on_failure = [done, receiver](const std::exception_ptr& failure) {
      done(front_end::api::to_response(
          {errc::outcome_unknown, fmt::format("{} has not answered, so the request may or may not take effect ({})",
                                              receiver, muster::ice::to_error(failure).message)}));
    };
    const int peer_timeout_ms = asked.method == "GET" ? peer_read_timeout_ms : peer_promotion_timeout_ms;
    try {
      link->remote()
          ->ice_invocationTimeout(is_for_master ? -1 : peer_timeout_ms)
          ->callRouteAsync(sender.authorization, sender.address, sender.is_local, asked.method, asked.target,
                           asked.body, on_reply, on_failure, /*sent=*/nullptr, context_of(sender));
    } catch (const Ice::LocalException&) {
      on_failure(std::current_exception());
    }
  });
}

void replica_servant::callRouteAsync(std::string authorization, std::string address, bool is_local, std::string method,
                                     std::string target, std::string body,
                                     std::function<void(int, const std::string&)> response,
                                     std::function<void(std::exception_ptr)>, const Ice::Current& current) {
  const front_end::api::responder done = [response = std::move(response),
                                          is_read = method == "GET"](front_end::api::response answer) {
    // Replace an oversized answer to a read with an error. It could exceed the slave's Ice.MessageSizeMax, and the
    // slave would then close the connection.
    if (is_read && answer.body.size() > forwarded_answer_bytes_max) {
      answer = front_end::api::to_response(
          {errc::limit_exceeded, "the answer is too large to pass through a slave; ask the master"});
    }
    response(static_cast<int>(answer.status), answer.body);
  };
  const auto transport = transport_.lock();
  const auto link = transport && current.con ? transport->link_of(current.con) : nullptr;
  if (!link) return done(front_end::api::to_response({errc::unavailable, "the master is shutting down"}));
  front_end::api::credentials sender{std::move(authorization), std::move(address), is_local};
  auto context = current.ctx;
  sender.is_root = context.contains("root");
  sender.is_proxied = context.contains("proxied");
  sender.granted = front_end::api::parse_right(context["granted"]).value_or(front_end::api::right::none);
  sender.replica = context["replica"];
  // Replace a caller's loopback address with the slave's address, because the caller is on the slave's machine.
  const auto is_loopback = [](std::string_view text) {
    const auto parsed = config::parse_ip_address(text);
    return parsed && parsed->is_loopback();
  };
  if (is_loopback(sender.address)) {
    if (const auto slave = config::without_port(muster::ice::remote_address(current.con)); !is_loopback(slave)) {
      sender.address = slave;
    }
  }
  const front_end::api::request asked{std::move(method), std::move(target), std::move(body)};
  const bool is_addressed =
      transport->is_replica(link->id()) && front_end::api::replica_named_by(asked) == transport->options().replica_name;
  transport->runtime().with_replica([transport, sender, asked, done, is_addressed,
                                     from = link->id()](const replication::replica& replica) {
    if (is_addressed || replica.is_active_slave(from)) return transport->routes()(sender, asked, done);
    done(front_end::api::to_response(
        {errc::unavailable,
         "the request was forwarded by a replica that is not an active slave of this master; send it to the master"}));
  });
}

}  // namespace muster::grid::ice
