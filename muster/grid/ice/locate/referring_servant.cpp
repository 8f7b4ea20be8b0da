#include "muster/grid/ice/locate/referring_servant.hpp"

#include <functional>
#include <utility>

#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/ice/locate/encoded_proxies.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

// Keys in a request's Ice context that show where the lookup comes from.
constexpr auto referred_mark = "Muster.Referred";  ///< forwarded by another replica; do not forward it again
constexpr auto own_copy_mark = "Muster.OwnCopy";   ///< sent by this replica to itself; answer from local data

/// The timeout of a lookup that is forwarded to another replica. If the lookup times out while it waits for a server to
/// start, the client's retry finds that server.
constexpr duration referral_timeout = std::chrono::seconds{5};
/// The largest size of an encapsulation that holds only a null proxy or an empty sequence.
constexpr std::size_t empty_reply_bytes_max = 8;

/// Carries out one lookup at a stale replica.
class referred_lookup : public std::enable_shared_from_this<referred_lookup> {
 public:
  /// `may_deny` allows the answer "not found" although the replica is stale. It is set for the registry's own objects,
  /// whose existence depends on what is running now, not on the database.
  referred_lookup(IceInternal::Incoming& incoming, Ice::Current current, byte_view params, bool may_deny)
      : current_{std::move(current)},
        params_{params.begin(), params.end()},
        may_deny_{may_deny},
        pending_{IceInternal::IncomingAsync::create(incoming)} {}

  void ask_other(const Ice::ObjectPrx& replica) {
    auto target = replica.ice_identity({current_.id.name == "Query" ? "Query" : "Locator", current_.id.category})
                      ->ice_connectionId("muster-referral")
                      ->ice_preferSecure(true);
    peer_connector::of(target->ice_getCommunicator())
        ->connect({target, referral_timeout, ask_for_client_endpoints},
                  std::bind_front(&referred_lookup::handle_connected, shared_from_this()));
  }

  void ask_own_copy() {
    const auto self = shared_from_this();
    const auto on_answer = [self](bool is_ok, byte_range body) {
      const bool is_found = is_ok && muster::ice::to_view(body).size() > empty_reply_bytes_max;
      is_found || self->may_deny_ ? self->answer(is_ok, body) : self->fail_and_disconnect();
    };
    invoke([this] { return current_.adapter->createDirectProxy(current_.id); }, own_copy_mark, on_answer,
           [self](const std::exception_ptr& failure) { self->pending_->completed(failure); });
  }

 private:
  using byte_range = std::pair<const Ice::Byte*, const Ice::Byte*>;

  void handle_connected(const peer_outcome& other) {
    if (!other) return ask_own_copy();
    const auto self = shared_from_this();
    invoke([&] { return other->proxy; }, referred_mark,
           [self](bool is_ok, byte_range body) { self->answer(is_ok, body); },
           [self](const std::exception_ptr&) { self->ask_own_copy(); });
  }

  void invoke(const std::function<std::shared_ptr<Ice::ObjectPrx>()>& target, const char* mark,
              const std::function<void(bool, byte_range)>& on_answer,
              const std::function<void(std::exception_ptr)>& on_failure) const {
    auto context = current_.ctx;
    context[mark] = "1";
    try {
      target()->ice_invokeAsync(current_.operation, current_.mode, muster::ice::to_range(params_), on_answer,
                                on_failure,
                                /*sent=*/nullptr, context);
    } catch (const Ice::LocalException&) {
      on_failure(std::current_exception());  // report the failure to send, which occurs during a shutdown
    }
  }

  void answer(bool is_ok, byte_range body) {
    pending_->writeParamEncaps(body.first, static_cast<Ice::Int>(body.second - body.first), is_ok);
    pending_->completed();
  }

  void fail_and_disconnect() {
    // Close the connection, or the client's retry would reuse it. Ice sends the reply before it closes.
    if (current_.con) current_.con->close(Ice::ConnectionClose::Gracefully);
    fail_dispatch(*pending_, {errc::unavailable,
                              "this replica is outdated (it may be missing changes), and cannot tell whether the "
                              "object or adapter exists; ask another replica"});
  }

  const Ice::Current current_;
  const bytes params_;
  const bool may_deny_;
  const std::shared_ptr<IceInternal::IncomingAsync> pending_;
};

class referring_servant final : public Ice::Object {
 public:
  referring_servant(std::shared_ptr<Ice::Object> servant, registry::replica_runtime& runtime, std::string replica_name)
      : servant_{std::move(servant)}, runtime_{runtime}, own_suffix_{"-" + std::move(replica_name)} {}

  bool _iceDispatch(IceInternal::Incoming& incoming, const Ice::Current& current) override {
    const auto state = runtime_.current();
    if (!state->is_stale || !is_lookup(current)) return servant_->_iceDispatch(incoming, current);
    // Mark the start of the parameters, so that they can be read twice. The next `startOver` rewinds to this mark.
    incoming.startOver();
    const Ice::Byte* first = nullptr;
    Ice::Int size = 0;
    incoming.readParamEncaps(first, size);
    const byte_view params{first, static_cast<std::size_t>(size)};
    const auto wanted = current.operation == "findObjectById" ? unwrap(locator::read_identity(params)).params
                                                              : catalog::identity_view{};
    const bool is_built_in = state->view.builtins->is_reserved(wanted);
    if (is_built_in && (wanted.name == "MusterReplica" || wanted.name.ends_with(own_suffix_))) {
      incoming.startOver();
      return servant_->_iceDispatch(incoming, current);
    }
    const bool may_refer = !state->better_replica.is_null() && !current.ctx.contains(referred_mark);
    const auto better = may_refer
                            ? muster::ice::to_proxy(current.adapter->getCommunicator(), state->better_replica.content())
                                  .value_or(nullptr)
                            : nullptr;
    const auto lookup = std::make_shared<referred_lookup>(incoming, current, params, is_built_in);
    better ? lookup->ask_other(*better) : lookup->ask_own_copy();
    return false;
  }

 private:
  static bool is_lookup(const Ice::Current& current) {
    return (current.operation.starts_with("find") || current.operation == "getRegistry") &&
           !current.ctx.contains(own_copy_mark);
  }

  const std::shared_ptr<Ice::Object> servant_;
  registry::replica_runtime& runtime_;
  const std::string own_suffix_;
};

}  // namespace

std::shared_ptr<Ice::Object> with_referrals(std::shared_ptr<Ice::Object> servant, registry::replica_runtime& runtime,
                                            std::string replica_name) {
  return std::make_shared<referring_servant>(std::move(servant), runtime, std::move(replica_name));
}

}  // namespace muster::grid::ice
