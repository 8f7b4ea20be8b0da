#include "muster/grid/ice/replicas/replica_transport.hpp"

#include <exception>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/grid/ice/replicas/forwarded_registration.hpp"
#include "muster/grid/ice/replicas/replica_servant.hpp"
#include "muster/grid/ice/replicas/search_round.hpp"
#include "muster/grid/ice/trust/local_peers.hpp"
#include "muster/grid/ice/trust/peer.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/certificate_name.hpp"

namespace muster::grid::ice {
namespace {

bool is_closed(const Ice::ConnectionPtr& connection) {
  try {
    return !connection->getInfo();
  } catch (const Ice::LocalException&) {
    return true;
  }
}

bool is_incoming(const Ice::ConnectionPtr& connection) {
  try {
    return connection->getInfo()->incoming;
  } catch (const Ice::LocalException&) {
    return false;
  }
}

}  // namespace

std::shared_ptr<replica_transport> replica_transport::make(Ice::CommunicatorPtr communicator,
                                                           replica_transport_options options, event_log& log) {
  std::shared_ptr<replica_transport> transport{new replica_transport{std::move(communicator), std::move(options), log}};
  transport->make_bidirectional_adapter();
  return transport;
}

replica_transport::replica_transport(Ice::CommunicatorPtr communicator, replica_transport_options options,
                                     event_log& log)
    : communicator_{std::move(communicator)},
      connector_{peer_connector::of(communicator_)},
      options_{std::move(options)},
      verifies_peers_{communicator_->getProperties()->getPropertyAsIntWithDefault("IceSSL.VerifyPeer", 2) > 0},
      requires_roles_{muster::ice::requires_roles(*communicator_)},
      log_{log} {}

replica_transport::~replica_transport() = default;

void replica_transport::make_bidirectional_adapter() {
  bidirectional_adapter_ = communicator_->createObjectAdapter("");
  bidirectional_adapter_->add(servant(), identity());
  bidirectional_adapter_->activate();
}

void replica_transport::attach(registry::replica_runtime& runtime) { runtime_ = &runtime; }

void replica_transport::set_own_proxy(const std::shared_ptr<Ice::ObjectPrx>& internal) {
  const mutex_guard lock{mutex_};
  own_proxy_ = internal;
}

std::shared_ptr<Ice::ObjectPrx> replica_transport::own_proxy() const {
  const mutex_guard lock{mutex_};
  return own_proxy_;
}

std::vector<std::string> replica_transport::configured_locators() const {
  std::vector<std::string> out;
  if (const auto locator = communicator_->getDefaultLocator(); locator && !options_.locator_is_discovered) {
    for (const auto& endpoint : locator->ice_getEndpoints()) out.push_back(endpoint->toString());
  }
  return out;
}

std::shared_ptr<Ice::Object> replica_transport::servant() {
  return std::make_shared<replica_servant>(weak_from_this());
}

void replica_transport::close() {
  std::vector<std::shared_ptr<replica_link>> links;
  decltype(pending_questions_) dropped;  // outlives the lock, because `~search_round` takes the same mutex
  {
    const mutex_guard lock{mutex_};
    is_closed_ = true;
    for (const auto& [id, link] : links_) links.push_back(link);
    dropped.swap(pending_questions_);
  }
  for (const auto& link : links) link->close();
}

bool replica_transport::is_open() const {
  const mutex_guard lock{mutex_};
  return !is_closed_;
}

// --- The search for other replicas ---

void replica_transport::discover(replication::search_request request) {
  decltype(pending_questions_) dropped;  // outlives the lock, because `~search_round` takes the same mutex
  {
    const mutex_guard lock{mutex_};
    if (is_closed_) return;
    current_round_ = request.question.round;
    dropped.swap(pending_questions_);
  }
  std::make_shared<search_round>(shared_from_this(), std::move(request))->start();
}

bool replica_transport::is_current(std::uint64_t round) const {
  const mutex_guard lock{mutex_};
  return round == current_round_;
}

bool replica_transport::expect_answer(const replica_link& link, std::uint64_t round, pending_question question) {
  const mutex_guard lock{mutex_};
  if (is_closed_ || round != current_round_ || !links_.contains(link.id().value())) return false;
  pending_questions_[link.id().value()] = std::move(question);
  return true;
}

replica_transport::pending_question replica_transport::take_question(replication::peer_id peer,
                                                                     std::optional<std::uint64_t> round) {
  const mutex_guard lock{mutex_};
  if (round && round != current_round_) return {};
  auto pending = pending_questions_.extract(peer.value());
  return pending ? std::move(pending.mapped()) : pending_question{};
}

// --- Calls from the replica's strand ---

void replica_transport::send(replication::outgoing message) {
  if (const auto link = find(message.to)) link->send(message.content, message.version);
}

void replica_transport::forward(replication::peer_id master, registry::adapter_registration registration,
                                registry::registration_done done) {
  forward(master, std::move(done), [&](const auto& remote, auto on_reply, auto on_failure) {
    const auto content = registration.proxy.content();
    remote->setAdapterAsync(registration.adapter_id, registration.replica_group_id, muster::ice::to_range(content),
                            std::move(on_reply), std::move(on_failure), /*sent=*/nullptr,
                            to_context(registration.caller));
  });
}

void replica_transport::forward(replication::peer_id master, registry::process_registration registration,
                                registry::registration_done done) {
  forward(master, std::move(done), [&](const auto& remote, auto on_reply, auto on_failure) {
    const auto content = registration.process.content();
    remote->setServerProcessAsync(registration.server_id, muster::ice::to_range(content), std::move(on_reply),
                                  std::move(on_failure),
                                  /*sent=*/nullptr, to_context(registration.caller));
  });
}

template <typename Send>
void replica_transport::forward(replication::peer_id master, registry::registration_done done, const Send& send) {
  const auto link = find(master);
  if (!link) {
    done(std::unexpected<registry::registration_refusal>{
        {registry::registration_failure::unavailable,
         "the registration cannot be forwarded, because the connection to the master was lost; see `muster status`"}});
    return;
  }
  const auto shared_done = std::make_shared<registry::registration_done>(std::move(done));
  try {
    send(
        link->remote()->ice_invocationTimeout(static_cast<int>(options_.forward_timeout.count())),
        [shared_done] { (*shared_done)({}); },
        [shared_done](const std::exception_ptr& exception) { (*shared_done)(to_outcome(exception)); });
  } catch (const Ice::LocalException&) {
    (*shared_done)(to_outcome(std::current_exception()));
  }
}

void replica_transport::shut_down(replication::peer_id slave) {
  const auto link = find(slave);
  if (!link) return;
  try {
    link->remote()->ice_oneway()->shutdownAsync(nullptr, [](const std::exception_ptr&) {});
  } catch (const Ice::LocalException&) {
    // Ignore the failed shutdown request, because the connection to the slave is closed already.
  }
}

// --- Incoming messages ---

std::shared_ptr<replica_link> replica_transport::find(replication::peer_id peer) const {
  const mutex_guard lock{mutex_};
  const auto found = links_.find(peer.value());
  return found == links_.end() ? nullptr : found->second;
}

std::shared_ptr<replica_link> replica_transport::find(const std::string& name, const lineage::history& own) const {
  const mutex_guard lock{mutex_};
  const auto found = std::ranges::find_if(handshakes_, [&](const handshake& one) {
    return one.name == name && !one.database.is_none() && (!own.has_database() || one.database == own.database);
  });
  return found == handshakes_.end() ? nullptr : links_.at(found->peer.value());
}

void replica_transport::note_handshake(const replica_link& link, const replication::self_description& sender) {
  const mutex_guard lock{mutex_};
  if (!links_.contains(link.id().value())) return;
  std::erase_if(handshakes_, [&](const handshake& one) { return one.peer == link.id(); });
  handshakes_.insert(handshakes_.begin(), {link.id(), sender.name, sender.history.database});
}

bool replica_transport::is_replica(replication::peer_id peer) const {
  const mutex_guard lock{mutex_};
  return std::ranges::count(handshakes_, peer, &handshake::peer) != 0;
}

std::shared_ptr<replica_link> replica_transport::link_of(const Ice::ConnectionPtr& connection) {
  std::shared_ptr<replica_link> link;
  {
    const mutex_guard lock{mutex_};
    if (is_closed_) return nullptr;
    if (const auto found = peer_by_connection_.find(connection.get()); found != peer_by_connection_.end()) {
      return links_.at(found->second);
    }
    try {
      link = std::make_shared<replica_link>(replication::peer_id{++last_peer_id_}, connection, identity(),
                                            options_.in_flight_bytes_max);
      connection->setAdapter(bidirectional_adapter_);
    } catch (const Ice::LocalException&) {
      return nullptr;  // The connection was closed meanwhile.
    }
    links_.emplace(link->id().value(), link);
    peer_by_connection_.emplace(connection.get(), link->id().value());
  }
  // Watch for the connection to close. If it is closed already, Ice runs the callback at once, on another thread.
  try {
    connection->setCloseCallback([weak = weak_from_this()](const Ice::ConnectionPtr& closed) {
      if (const auto self = weak.lock()) self->handle_closed(closed);
    });
  } catch (const Ice::CommunicatorDestroyedException&) {
    return nullptr;
  }
  return link;
}

void replica_transport::handle_closed(const Ice::ConnectionPtr& connection) {
  replication::peer_id peer;
  {
    const mutex_guard lock{mutex_};
    const auto found = peer_by_connection_.find(connection.get());
    if (found == peer_by_connection_.end()) return;
    peer = replication::peer_id{found->second};
    peer_by_connection_.erase(found);
    links_.erase(peer.value());
    std::erase_if(handshakes_, [&](const handshake& one) { return one.peer == peer; });
  }
  runtime_->driver().post_peer_gone(peer);
  if (const auto asked = take_question(peer); asked.round) asked.round->handle_closed(asked);
}

std::optional<std::string> replica_transport::certificate_problem(const Ice::ConnectionPtr& connection,
                                                                  const replication::self_description& sender) const {
  if (requires_roles_) {
    if (const auto trusted = muster::ice::check_role(connection, muster::ice::peer_kind::replica, sender.name);
        !trusted) {
      return trusted.error().message;
    }
  }
  if (!options_.requires_certificate_name) {
    // An operator sets `IceSSL.VerifyPeer=1` to admit clients without a certificate, but the property applies to all
    // endpoints of the process. Replicas must still have a certificate, so check that here.
    if (!verifies_peers_ || !muster::ice::is_anonymous(connection)) return std::nullopt;
    return "the peer has sent no certificate; over TLS, replicas accept only peers that have one";
  }
  const auto name = muster::ice::peer_common_name(connection);
  if (!name) {
    return fmt::format(
        "{}; IceGrid.Registry.RequireReplicaCertCN requires the replica's name as the CN of its certificate",
        name.error().message);
  }
  if (*name != sender.name) {
    return fmt::format(
        "the peer calls itself '{}', but its certificate is for '{}'; IceGrid.Registry.RequireReplicaCertCN requires "
        "them to be the same",
        sender.name, *name);
  }
  if (sender.role == replication::role::master && std::ranges::count(options_.master_names, sender.name) == 0) {
    return fmt::format(
        "the peer says that it is the master, but its certificate is for '{}', and Muster.Registry.MasterNames allows "
        "only '{}'",
        *name, fmt::join(options_.master_names, "' or '"));
  }
  return std::nullopt;
}

bool replica_transport::accepts_sender(replica_link& link, const replication::message& message,
                                       const Ice::Current& request) {
  const auto* sender = replication::claimed_sender(message);
  if (sender == nullptr) return true;
  if (is_closed(link.connection())) return false;
  // Check the user only at the first handshake, because a peer may close its socket right after its last message.
  if (!is_replica(link.id())) {
    if (const auto trusted = check_caller(request, runtime().current()->view.state.tokens(), log_); !trusted) {
      refuse(link, message, trusted.error().message);
      return false;
    }
  }
  auto origin = peer_of(link.connection());
  // Record the address only for incoming connections. A machine may connect from a different address than it listens
  // at, and would otherwise seem to move back and forth.
  if (!is_incoming(link.connection())) origin.address.clear();
  const auto problem = certificate_problem(link.connection(), *sender);
  if (!problem) {
    note_handshake(link, *sender);
    runtime_->trust().handle_replica(origin, *sender);
    return true;
  }
  const auto& reason = *problem;
  log_.write(
      event{severity::error, "replica_certificate_refused"}.with("replica", sender->name).with("message", reason));
  if (const auto asked = take_question(link.id()); asked.round) asked.round->handle_rejection(asked, reason);
  refuse(link, message, reason);
  return false;
}

void replica_transport::refuse(replica_link& link, const replication::message& message,
                               const std::string& reason) const {
  // To fill in the refusal's `from`, copy the peer's description and put in this replica's name and role.
  replication::refused refusal{.attempt = 0,
                               .reason = replication::refusal::session_unwanted,
                               .message = fmt::format("replica '{}' refuses: {}", options_.replica_name, reason),
                               .from = *replication::claimed_sender(message)};
  refusal.from.name = options_.replica_name;
  refusal.from.role = runtime().current()->role;
  if (const auto* request = std::get_if<replication::open>(&message)) {
    refusal.attempt = request->attempt;
  } else if (!std::holds_alternative<replication::describe>(message)) {
    return;
  }
  link.send(std::move(refusal), replication::handshake_version);
}

// A refused `describe` is handled here, because it belongs to no session and so the replication core ignores it.
void replica_transport::handle_refused_question(const replica_link& link, const replication::refused& refusal) {
  if (refusal.attempt != 0) return;  // only a rejected `describe` has attempt 0; this one rejects a session
  const auto asked = take_question(link.id());
  if (!asked.round) return;
  asked.round->handle_rejection(asked, refusal.message);
  {
    const mutex_guard lock{mutex_};
    if (std::exchange(logged_refusal_, refusal.message) == refusal.message) return;
  }
  log_.write(
      event{severity::error, "question_refused"}.with("replica", refusal.from.name).with("message", refusal.message));
}

void replica_transport::handle_frame(const Ice::Current& request, byte_view frame) {
  const auto& connection = request.con;
  const auto link = link_of(connection);
  if (!link) return;
  auto message = link->receive(frame);
  if (!message) {
    log_.write(event{severity::warning, "replica_message_unreadable"}
                   .with("peer", connection->toString())
                   .with("message", fmt::format("a replica's message cannot be decoded ({}), so its connection is "
                                                "closed; compare the replicas' versions",
                                                message.error().message)));
    link->close();
    return;
  }
  if (!*message) {
    // Check the role in the peer's certificate although the message is still incomplete. Otherwise an untrusted peer
    // could make this replica buffer the message for ever.
    if (requires_roles_ &&
        !muster::ice::check_role(connection, muster::ice::peer_kind::replica, /*claimed_name=*/std::nullopt))
      link->close();
    return;
  }
  if (!accepts_sender(*link, **message, request)) {
    link->close();
    return;
  }
  if (const auto* refusal = std::get_if<replication::refused>(&**message)) handle_refused_question(*link, *refusal);
  if (const auto* answer = std::get_if<replication::description>(&**message)) {
    // Match the answer by its round. If a late answer to an earlier round removed the current round's pending request,
    // the peer would seem not to have answered.
    const auto asked = take_question(link->id(), answer->round);
    if (asked.round) return asked.round->handle_answer(asked, *link, *answer);
  }
  runtime_->driver().post_message(link->id(), std::move(**message));
}

}  // namespace muster::grid::ice
