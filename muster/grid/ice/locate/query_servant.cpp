#include "muster/grid/ice/locate/query_servant.hpp"

#include <atomic>
#include <optional>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/grid/ice/locate/encoded_proxies.hpp"
#include "muster/grid/locator/query.hpp"
#include "muster/grid/locator/replies.hpp"
#include "muster/grid/locator/requests.hpp"
#include "muster/grid/locator/resolver.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {

namespace {

using daemon::metrics::query_kind;

prng& random_of_this_thread(std::uint64_t seed) {
  static std::atomic<std::uint64_t> thread_count{0};
  thread_local prng random{seed + thread_count.fetch_add(1, std::memory_order_relaxed)};
  return random;
}

std::optional<query_kind> filtered_kind_of(std::string_view operation) {
  if (operation == "findObjectByType") return query_kind::object_by_type;
  if (operation == "findObjectByTypeOnLeastLoadedNode") return query_kind::object_by_type_on_least_loaded_node;
  if (operation == "findAllObjectsByType") return query_kind::all_objects_by_type;
  if (operation == "findAllReplicas") return query_kind::all_replicas;
  return std::nullopt;
}

void write_reply(IceInternal::IncomingBase& incoming, const bytes& reply, const Ice::Current& current) {
  warn_if_large_reply(reply, current);
  incoming.writeParamEncaps(reply.data(), static_cast<Ice::Int>(reply.size()), /*ok=*/true);
}

/// A callback for a filter's result, which answers the request with the bytes from `make_reply`.
template <typename Items, typename MakeReply>
registry_filters::filter_done<Items> answer_with(IceInternal::Incoming& incoming, const Ice::Current& current,
                                                 const MakeReply& make_reply) {
  return [pending = IceInternal::IncomingAsync::create(incoming), current, make_reply](const result<Items>& filtered) {
    if (!filtered) return fail_dispatch(*pending, filtered.error());
    try {
      write_reply(*pending, make_reply(*filtered), current);
    } catch (const Ice::Exception&) {
      return pending->completed(std::current_exception());
    }
    pending->completed();
  };
}

}  // namespace

bool query_servant::_iceDispatch(IceInternal::Incoming& incoming, const Ice::Current& current) {
  const bool has_filters = !filters_.types().is_empty() || !filters_.groups().is_empty();
  const auto kind = has_filters ? filtered_kind_of(current.operation) : std::nullopt;
  if (!kind) return byte_servant::_iceDispatch(incoming, current);
  const Ice::Byte* first = nullptr;
  Ice::Int size = 0;
  incoming.readParamEncaps(first, size);
  const byte_view params{first, static_cast<std::size_t>(size)};
  if (*kind == query_kind::all_replicas ? filter_replicas(incoming, params, current)
                                        : filter_objects(incoming, params, *kind, current)) {
    metrics_.queries[*kind].add();
    return false;
  }
  bytes reply;
  (void)answer(current.operation, params, reply);
  write_reply(incoming, reply, current);
  return true;
}

bool query_servant::filter_objects(IceInternal::Incoming& incoming, byte_view params, query_kind kind,
                                   const Ice::Current& current) {
  using proxy_list = registry_filters::proxy_list;
  const auto request = kind == query_kind::object_by_type_on_least_loaded_node
                           ? unwrap(locator::read_type_and_sample(params))
                           : unwrap(locator::read_string(params).transform([](const auto& read) {
                               return locator::request<locator::type_and_sample>{read.version, {read.params}};
                             }));
  const std::string type{request.params.type};
  if (filters_.types().find(type).empty()) return false;

  const auto state = runtime_.current();
  auto list = [state, type, communicator = current.adapter->getCommunicator()] {
    proxy_list proxies;
    for (const auto encoded : locator::find_all_objects_of_type(state->client_view(), type)) {
      if (auto proxy = muster::ice::to_proxy(communicator, encoded)) proxies.push_back(*std::move(proxy));
    }
    return proxies;
  };
  const auto make_reply = [state, kind, version = request.version, sample = request.params.sample,
                           seed = seed_](const proxy_list& filtered) {
    std::vector<catalog::encoded_proxy> encoded;
    std::vector<byte_view> views;
    encoded.reserve(filtered.size());
    for (const auto& proxy : filtered) {
      if (proxy) views.push_back(encoded.emplace_back(to_encoded(proxy)).content());
    }
    auto& random = random_of_this_thread(seed);
    bytes reply;
    if (kind == query_kind::all_objects_by_type) {
      locator::append_proxies_reply(version, views, reply);
    } else if (kind == query_kind::object_by_type && !views.empty()) {
      locator::append_proxy_reply(version, views[random.below(views.size())], reply);
    } else {
      locator::append_proxy_reply(
          version, locator::pick_on_least_loaded_node(state->client_view(), views, sample, random), reply);
    }
    return reply;
  };
  filters_.filter_type(type, std::move(list), current, answer_with<proxy_list>(incoming, current, make_reply));
  return true;
}

bool query_servant::filter_replicas(IceInternal::Incoming& incoming, byte_view params, const Ice::Current& current) {
  const auto request = unwrap(locator::read_proxy(params));
  const auto state = runtime_.current();
  const std::string group{locator::with_adapter_id(state->client_view(), request.params.view()).adapter_id};
  const auto filter_id = locator::resolver::filter_of(state->client_view(), group);
  if (!filter_id || filters_.groups().find(*filter_id).empty()) return false;

  Ice::StringSeq ids;
  std::map<std::string, bytes> replicas;
  for (auto& replica : locator::find_all_replicas(state->client_view(), request.params.view())) {
    ids.emplace_back(catalog::trusted_view(replica).adapter_id);
    replicas.emplace(ids.back(), std::move(replica));
  }
  const auto make_reply = [replicas = std::move(replicas), version = request.version](const Ice::StringSeq& filtered) {
    std::vector<byte_view> views;
    for (const auto& id : filtered) {
      if (const auto found = replicas.find(id); found != replicas.end()) views.emplace_back(found->second);
    }
    bytes reply;
    locator::append_proxies_reply(version, views, reply);
    return reply;
  };
  filters_.filter_group(*filter_id, group, std::move(ids), current,
                        answer_with<Ice::StringSeq>(incoming, current, make_reply));
  return true;
}

byte_servant::reply_kind query_servant::answer(const std::string& operation, byte_view params, bytes& reply) {
  const auto state = runtime_.current();
  const auto& view = state->client_view();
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

}  // namespace muster::grid::ice
