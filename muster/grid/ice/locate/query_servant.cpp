#include "muster/grid/ice/locate/query_servant.hpp"

#include <atomic>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/grid/locator/query.hpp"
#include "muster/grid/locator/replies.hpp"
#include "muster/grid/locator/requests.hpp"
#include "muster/grid/locator/resolver.hpp"

namespace muster::ice {

namespace {

using metrics::query_kind;

prng& random_of_this_thread(std::uint64_t seed) {
  static std::atomic<std::uint64_t> thread_count{0};
  thread_local prng random{seed + thread_count.fetch_add(1, std::memory_order_relaxed)};
  return random;
}

}  // namespace

byte_servant::reply_kind query_servant::answer(const std::string& operation, byte_view params, bytes& reply) {
  const auto state = service_.current();
  const auto& view = state->view;
  auto& random = random_of_this_thread(seed_);

  if (operation == "findObjectById") {
    const auto request = unwrap(locator::read_identity(params));
    metrics_.queries[query_kind::object_by_id].add();
    const auto lookup = locator::resolver::find_object(view, request.params);
    if (lookup.is_found()) {
      locator::append_proxy_reply(request.version, lookup.proxy, reply);
    } else {
      locator::append_null_reply(request.version, reply);
    }
    return reply_kind::reply;
  }
  if (operation == "findObjectByType") {
    const auto request = unwrap(locator::read_string(params));
    metrics_.queries[query_kind::object_by_type].add();
    locator::append_proxy_reply(request.version, locator::find_object_of_type(view, request.params, random), reply);
    return reply_kind::reply;
  }
  if (operation == "findObjectByTypeOnLeastLoadedNode") {
    const auto request = unwrap(locator::read_type_and_sample(params));
    metrics_.queries[query_kind::object_by_type_on_least_loaded_node].add();
    locator::append_proxy_reply(request.version,
                                locator::find_object_of_type_on_least_loaded_node(view, request.params, random), reply);
    return reply_kind::reply;
  }
  if (operation == "findAllObjectsByType") {
    const auto request = unwrap(locator::read_string(params));
    metrics_.queries[query_kind::all_objects_by_type].add();
    locator::append_proxies_reply(request.version, locator::find_all_objects_of_type(view, request.params), reply);
    return reply_kind::reply;
  }
  if (operation == "findAllReplicas") {
    const auto request = unwrap(locator::read_proxy(params));
    metrics_.queries[query_kind::all_replicas].add();
    const auto replicas = locator::find_all_replicas(view, request.params.view());
    const std::vector<byte_view> views{replicas.begin(), replicas.end()};
    locator::append_proxies_reply(request.version, views, reply);
    return reply_kind::reply;
  }
  return reply_kind::not_handled;
}

}  // namespace muster::ice
