#include "muster/grid/ice/replicas/replica_servant.hpp"

#include <utility>

#include "muster/config/ip_network.hpp"
#include "muster/grid/ice/peers/peer_address.hpp"
#include "muster/grid/ice/replicas/forwarded_registration.hpp"
#include "muster/grid/ice/replicas/replica_transport.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/remote_address.hpp"

namespace muster::grid::ice {
namespace {

registry::registration_done make_reply_callback(std::function<void()> response,
                                                std::function<void(std::exception_ptr)> exception) {
  return [response = std::move(response),
          exception = std::move(exception)](const registry::registration_outcome& outcome) {
    if (outcome) {
      response();
    } else {
      exception(to_slice(outcome.error()));
    }
  };
}

}  // namespace

void replica_servant::deliverAsync(byte_range content, std::function<void()> response,
                                   std::function<void(std::exception_ptr)>, const Ice::Current& current) {
  if (const auto transport = transport_.lock(); transport && current.con) {
    transport->handle_frame(current, muster::ice::to_view(content));
  }
  response();
}

void replica_servant::setAdapterAsync(std::string adapter_id, std::string replica_group_id, byte_range direct_proxy,
                                      std::function<void()> response, std::function<void(std::exception_ptr)> exception,
                                      const Ice::Current& current) {
  handle_registration(
      direct_proxy,
      [&](catalog::encoded_proxy proxy) {
        return registry::adapter_registration{std::move(adapter_id), std::move(replica_group_id), std::move(proxy),
                                              muster::ice::remote_address(current.con), to_registrant(current.ctx)};
      },
      std::move(response), std::move(exception), current);
}

void replica_servant::setServerProcessAsync(std::string server_id, byte_range process, std::function<void()> response,
                                            std::function<void(std::exception_ptr)> exception,
                                            const Ice::Current& current) {
  handle_registration(
      process,
      [&](catalog::encoded_proxy proxy) {
        return registry::process_registration{std::move(server_id), std::move(proxy), to_registrant(current.ctx)};
      },
      std::move(response), std::move(exception), current);
}

template <typename MakeRegistration>
void replica_servant::handle_registration(const byte_range& encoded, const MakeRegistration& make_registration,
                                          std::function<void()> response,
                                          std::function<void(std::exception_ptr)> exception,
                                          const Ice::Current& current) {
  const auto transport = transport_.lock();
  const auto link = transport && current.con ? transport->link_of(current.con) : nullptr;
  if (!link) {
    exception(to_slice({registry::registration_failure::unavailable, "this replica is shutting down"}));
    return;
  }
  auto proxy = catalog::encoded_proxy::read(muster::ice::to_view(encoded));
  if (!proxy) {
    exception(to_slice({registry::registration_failure::unavailable, proxy.error().message}));
    return;
  }
  transport->runtime().registrations().handle_forwarded(link->id(), make_registration(std::move(*proxy)),
                                                        make_reply_callback(std::move(response), std::move(exception)));
}

void replica_servant::shutdownAsync(std::function<void()> response, std::function<void(std::exception_ptr)>,
                                    const Ice::Current& current) {
  const auto transport = transport_.lock();
  if (transport && current.con) {
    if (const auto link = transport->link_of(current.con)) transport->runtime().roles().handle_shut_down(link->id());
  }
  response();
}

void replica_servant::getProxyAsync(std::function<void(const std::shared_ptr<Ice::ObjectPrx>&)> response,
                                    std::function<void(std::exception_ptr)>, const Ice::Current&) {
  const auto transport = transport_.lock();
  response(transport ? transport->own_proxy() : nullptr);
}

void replica_servant::getAddressesAsync(std::function<void(const Muster::AddressSeq&)> response,
                                        std::function<void(std::exception_ptr)>, const Ice::Current& current) {
  const bool may_know = !muster::ice::requires_roles(*current.adapter->getCommunicator()) ||
                        (current.con && muster::ice::check_role(current.con, muster::ice::peer_kind::replica,
                                                                /*claimed_name=*/std::nullopt));
  response(may_know ? own_addresses() : Muster::AddressSeq{});
}

void replica_servant::getCallerAddressAsync(std::function<void(const std::string&)> response,
                                            std::function<void(std::exception_ptr)>, const Ice::Current& current) {
  response(config::without_port(muster::ice::remote_address(current.con)));
}

}  // namespace muster::grid::ice
