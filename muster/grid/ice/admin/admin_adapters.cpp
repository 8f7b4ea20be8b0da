#include <cstddef>
#include <utility>
#include <vector>

#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/grid/ice/admin/admin_servant.hpp"
#include "muster/grid/locator/listing.hpp"
#include "muster/ice/base/proxies.hpp"
#include "muster/ice/base/reply_size.hpp"

namespace muster::grid::ice {
namespace {

// Replies to `getAdapterInfo` with `entries`. Runs on the background thread, because a replica group may have very many
// members.
void answer_adapters(const session_host& host, const std::vector<locator::adapter_entry>& entries,
                     const std::function<void(const IceGrid::AdapterInfoSeq&)>& response) {
  std::size_t reply_bytes = 0;
  // Estimate the reply's size. The 10 bytes cover the size prefixes of `id` and `replica_group`.
  for (const auto& entry : entries) {
    reply_bytes += entry.id.size() + entry.proxy.size() + entry.replica_group.size() + 10;
  }
  muster::ice::log_if_large_reply(host.communicator(), "getAdapterInfo", reply_bytes);
  IceGrid::AdapterInfoSeq infos;
  infos.reserve(entries.size());
  for (const auto& entry : entries) {
    const auto proxy = muster::ice::to_proxy(host.communicator(), entry.proxy);
    infos.push_back({std::string{entry.id}, proxy ? *proxy : nullptr, std::string{entry.replica_group}});
  }
  response(infos);
}

}  // namespace

void admin_servant::getAdapterInfoAsync(std::string id, reply<IceGrid::AdapterInfoSeq> response,
                                        exception_callback exception, const Ice::Current&) const {
  in_background(
      [host = host_, id = std::move(id), response = std::move(response), exception] {
        const auto state = host->runtime().current();
        if (const auto entries = locator::find_adapter_entries(state->view, id)) {
          answer_adapters(*host, *entries, response);
        } else {
          exception(std::make_exception_ptr(IceGrid::AdapterNotExistException{id}));
        }
      },
      exception);
}

void admin_servant::removeAdapterAsync(std::string id, done response, exception_callback exception,
                                       const Ice::Current&) {
  administration().remove_adapter(session_, id, reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::getAllAdapterIdsAsync(reply<Ice::StringSeq> response, exception_callback exception,
                                          const Ice::Current&) const {
  in_background(
      [host = host_, response = std::move(response)] {
        const auto state = host->runtime().current();
        const auto ids = locator::list_adapter_ids(state->view);
        answer_names(*host, {ids.begin(), ids.end()}, "getAllAdapterIds", response);
      },
      exception);
}

}  // namespace muster::grid::ice
