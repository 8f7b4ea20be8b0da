#include <cstddef>
#include <utility>
#include <vector>

#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/grid/ice/admin/admin_servant.hpp"
#include "muster/grid/ice/admin/type_probe.hpp"
#include "muster/grid/ice/locate/encoded_proxies.hpp"
#include "muster/grid/locator/listing.hpp"
#include "muster/ice/base/proxies.hpp"
#include "muster/ice/base/reply_size.hpp"

namespace muster::grid::ice {
namespace {

IceGrid::ObjectInfo to_info(const Ice::CommunicatorPtr& communicator, const locator::object_entry& entry) {
  const auto proxy = muster::ice::to_proxy(communicator, entry.proxy);
  return {proxy ? *proxy : nullptr, std::string{entry.type}};
}

// Replies to `operation` with the objects in `entries`. Runs on the background thread, because converting a long list
// takes a while.
void answer_objects(const session_host& host, const std::vector<locator::object_entry>& entries,
                    std::string_view operation, const std::function<void(const IceGrid::ObjectInfoSeq&)>& response) {
  std::size_t reply_bytes = 0;
  // Estimate the reply's size. The 5 bytes cover the size prefix of `type`.
  for (const auto& entry : entries) reply_bytes += entry.proxy.size() + entry.type.size() + 5;
  muster::ice::log_if_large_reply(host.communicator(), operation, reply_bytes);
  IceGrid::ObjectInfoSeq infos;
  infos.reserve(entries.size());
  for (const auto& entry : entries) infos.push_back(to_info(host.communicator(), entry));
  response(infos);
}

}  // namespace

void admin_servant::addObjectAsync(std::shared_ptr<Ice::ObjectPrx> object, done response, exception_callback exception,
                                   const Ice::Current&) {
  const auto proxy = to_encoded(object);
  const registry::administration::done answer = reply_callback(std::move(response), std::move(exception));
  const auto permission = administration().may_add_object(proxy);
  if (!permission) return answer(registry::refuse(permission.error()));
  const auto timeout_ms = static_cast<int>(host_->settings().requests.probe_timeout.count());
  probe_type(object, host_->locator(), timeout_ms,
             [self = shared_from_this(), proxy, answer](result<std::string> type) {
               if (!type) return answer(registry::refuse(type.error()));
               self->administration().add_object(self->session_, proxy, *std::move(type), answer);
             });
}

void admin_servant::addObjectWithTypeAsync(std::shared_ptr<Ice::ObjectPrx> object, std::string type, done response,
                                           exception_callback exception, const Ice::Current&) {
  administration().add_object(session_, to_encoded(object), std::move(type),
                              reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::updateObjectAsync(std::shared_ptr<Ice::ObjectPrx> object, done response,
                                      exception_callback exception, const Ice::Current&) {
  administration().update_object(session_, to_encoded(object),
                                 reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::removeObjectAsync(Ice::Identity id, done response, exception_callback exception,
                                      const Ice::Current&) {
  administration().remove_object(session_, id, reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::getObjectInfoAsync(Ice::Identity id, reply<IceGrid::ObjectInfo> response,
                                       exception_callback exception, const Ice::Current&) const {
  const auto state = snapshot();
  const auto entry = locator::find_object_entry(state->view, catalog::view_of(id));
  if (entry) {
    response(to_info(host_->communicator(), *entry));
  } else {
    exception(std::make_exception_ptr(IceGrid::ObjectNotRegisteredException{id}));
  }
}

void admin_servant::getObjectInfosByTypeAsync(std::string type, reply<IceGrid::ObjectInfoSeq> response,
                                              exception_callback exception, const Ice::Current&) const {
  in_background(
      [host = host_, type = std::move(type), response = std::move(response)] {
        const auto state = host->runtime().current();
        answer_objects(*host, locator::list_objects_of_type(state->view, type), "getObjectInfosByType", response);
      },
      exception);
}

void admin_servant::getAllObjectInfosAsync(std::string expression, reply<IceGrid::ObjectInfoSeq> response,
                                           exception_callback exception, const Ice::Current&) const {
  in_background(
      [host = host_, expression = std::move(expression), response = std::move(response)] {
        const auto state = host->runtime().current();
        answer_objects(*host, locator::list_objects(state->view, locator::pattern{expression}), "getAllObjectInfos",
                       response);
      },
      exception);
}

}  // namespace muster::grid::ice
