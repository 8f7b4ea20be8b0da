#include <utility>

#include "muster/grid/ice/replicas/replica_servant.hpp"
#include "muster/grid/ice/replicas/replica_transport.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/exceptions.hpp"

// The master's side and the slave's side of `Muster::Replica::inspect`. With this operation, the master calls a slave's
// admin facets or reads the slave's output files.
namespace muster::grid::ice {
namespace {

// The size limit of a request to a slave. A message above the slave's own limit would make the slave close its
// connection to the master.
constexpr std::size_t inspection_bytes_max = std::size_t{256} << 10U;
// A replica answers calls to its facets and reads of its files quickly, so a short timeout is enough.
constexpr int inspection_timeout_ms = 10'000;

result<node::protocol::inspection_result> decode_inspection_result(byte_view encoded) {
  auto message = node::protocol::decode_to_replica(encoded);
  auto* reply = message ? std::get_if<node::protocol::reply>(&*message) : nullptr;
  if (reply == nullptr) {
    return fail(errc::outcome_unknown,
                "the replica's answer cannot be read; compare the replicas' versions in `muster replicas list`");
  }
  if (reply->failure) return fail(*reply->failure);
  return std::move(reply->content);
}

}  // namespace

void replica_transport::inspect(replication::peer_id slave, const node::protocol::inspection& request,
                                const node::protocol::inspection_done& done) {
  const auto link = find(slave);
  if (!link) {
    return done(fail(errc::outcome_unknown, "the connection to the replica was lost; see `muster replicas list`"));
  }
  const auto encoded = node::protocol::encode_inspection(request);
  if (encoded.size() > inspection_bytes_max) {
    return done(fail(errc::limit_exceeded,
                     "the request is too large to forward: a request to another replica may have at most {} bytes",
                     inspection_bytes_max));
  }
  const auto on_failure = [done](const std::exception_ptr& failure) {
    done(fail(errc::outcome_unknown, "{}", muster::ice::to_error(failure).message));
  };
  const auto on_reply = [done](const replica_servant::byte_range& reply) {
    done(decode_inspection_result(muster::ice::to_view(reply)));
  };
  try {
    link->remote()
        ->ice_invocationTimeout(inspection_timeout_ms)
        ->inspectAsync(muster::ice::to_range(encoded), on_reply, on_failure);
  } catch (const Ice::LocalException&) {
    on_failure(std::current_exception());
  }
}

void replica_servant::inspectAsync(byte_range request, std::function<void(const byte_range&)> response,
                                   std::function<void(std::exception_ptr)>, const Ice::Current& current) {
  const auto done = [response = std::move(response)](const result<node::protocol::inspection_result>& outcome) {
    response(muster::ice::to_range(node::protocol::encode(node::protocol::make_reply(/*request_id=*/0, outcome))));
  };
  const auto transport = transport_.lock();
  const auto link = transport && current.con ? transport->link_of(current.con) : nullptr;
  if (!link) return done(fail(errc::outcome_unknown, "the replica is shutting down"));
  auto decoded = node::protocol::decode_inspection(muster::ice::to_view(request));
  if (!decoded) return done(fail(decoded.error()));
  transport->runtime().inspections().handle_forwarded(link->id(), *std::move(decoded), done);
}

}  // namespace muster::grid::ice
