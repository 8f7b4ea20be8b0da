#include "muster/grid/ice/locate/locator_servant.hpp"

#include <atomic>
#include <utility>

#include <fmt/ranges.h>

#include "muster/grid/ice/locate/registry_alias.hpp"
#include "muster/grid/locator/replies.hpp"
#include "muster/grid/locator/requests.hpp"

namespace muster::grid::ice {

namespace {

using daemon::metrics::locate_kind;
using daemon::metrics::locate_outcome;
using locator::locate_result;
using locator::locator_exception;

constexpr std::string_view replica_object_name = "MusterReplica";

// Enough for most replies, so that the reply buffer is allocated only once.
constexpr std::size_t usual_reply_bytes = 256;

locate_outcome outcome_of(locate_result::status_code status) noexcept {
  switch (status) {
    case locate_result::status_code::found: return locate_outcome::found;
    case locate_result::status_code::unavailable: return locate_outcome::unavailable;
    case locate_result::status_code::unknown: return locate_outcome::unknown;
  }
  return locate_outcome::unknown;
}

}  // namespace

locator_servant::locator_servant(registry::replica_runtime& runtime, daemon::metrics::registry_metrics& metrics,
                                 event_log& log, registry_filters& filters, locator_servant_options options)
    : byte_servant{object_types{"::IceGrid::Locator", {"::Ice::Locator"}}},
      runtime_{runtime},
      metrics_{metrics},
      log_{log},
      filters_{filters},
      options_{std::move(options)} {}

locator_servant::scratch& locator_servant::scratch_of_this_thread() {
  static std::atomic<std::uint64_t> thread_count{0};
  thread_local scratch buffers{prng{options_.seed + thread_count.fetch_add(1, std::memory_order_relaxed)}, {}, {}};
  return buffers;
}

byte_servant::reply_kind locator_servant::answer(const std::string& operation, byte_view params, bytes& reply) {
  if (operation == "findObjectById") return find_object(params, reply);

  const auto reply_with_proxy = [&](const auto& select_proxy) {
    const auto request = unwrap(locator::read_no_params(params));
    const auto state = runtime_.current();
    locator::append_proxy_reply(request.version, select_proxy(*state->view.builtins).content(), reply);
    return reply_kind::reply;
  };
  if (operation == "getRegistry") {
    return reply_with_proxy([](const auto& builtins) -> auto& { return builtins.locator_registry(); });
  }
  if (operation == "getLocalRegistry") {
    return reply_with_proxy([](const auto& builtins) -> auto& { return builtins.local_registry(); });
  }
  if (operation == "getLocalQuery") {
    return reply_with_proxy([](const auto& builtins) -> auto& { return builtins.local_query(); });
  }
  return reply_kind::not_handled;
}

byte_servant::reply_kind locator_servant::find_object(byte_view params, bytes& reply) {
  const auto request = unwrap(locator::read_identity(params));
  const auto state = runtime_.current();
  auto lookup = locator::resolver::find_object(state->client_view(), request.params);
  std::optional<catalog::encoded_proxy> replica;
  // Handle `<instance>/MusterReplica` here, because `state->view` does not contain it. `is_reserved` checks that the
  // category is `<instance>`.
  if (!lookup.is_found() && request.params.name == replica_object_name &&
      state->view.builtins->is_reserved(request.params)) {
    lookup = {locate_result::status_code::found, replica.emplace(options_.replica()).content()};
  }
  metrics_.locates[locate_kind::object][outcome_of(lookup.status)].add();
  if (lookup.status == locate_result::status_code::unknown) {
    if (options_.logs_unknown) log_unknown("object", catalog::to_text(request.params));
    locator::append(reply, locator::exception_reply(request.version, locator_exception::object_not_found));
    return reply_kind::user_exception;
  }
  reply.reserve(usual_reply_bytes);
  locator::append_proxy_reply(request.version, lookup.proxy, reply);
  return reply_kind::reply;
}

bool locator_servant::_iceDispatch(IceInternal::Incoming& incoming, const Ice::Current& current) {
  const bool wants_alias = current.operation == "getLocalRegistry" && current.ctx.contains(registry_alias);
  if (!wants_alias && current.operation != "findAdapterById") return byte_servant::_iceDispatch(incoming, current);
  const Ice::Byte* params = nullptr;
  Ice::Int params_bytes = 0;
  incoming.readParamEncaps(params, params_bytes);
  const byte_view encapsulation{params, static_cast<std::size_t>(params_bytes)};
  const auto state = runtime_.current();
  if (wants_alias) {
    auto registry = state->view.builtins->local_registry();
    if (!registry.is_null()) registry = registry.with_identity({registry_alias, current.id.category});
    bytes reply;
    locator::append_proxy_reply(unwrap(locator::read_no_params(encapsulation)).version, registry.content(), reply);
    incoming.writeParamEncaps(reply.data(), static_cast<Ice::Int>(reply.size()), /*ok=*/true);
    return true;
  }

  const auto request = unwrap(locator::read_string(encapsulation));
  if (options_.icegrid != nullptr && ask_icegrid(incoming, request, state->client_view(), current)) return false;
  if (!filters_.groups().is_empty() && filter_members(incoming, request, state->client_view(), current)) return false;
  auto& buffers = scratch_of_this_thread();
  auto lookup = resolver_.find_adapter(state->client_view(), request.params, request.version, buffers.random,
                                       buffers.group_proxy);
  if (lookup.should_wait()) {
    waiting_request waiting{std::string{request.params},
                            request.version,
                            current,
                            IceInternal::IncomingAsync::create(incoming),
                            {lookup.to_activate.chosen()}};
    answer_after_activation(std::move(waiting), std::move(lookup.to_activate));
    return false;
  }
  write_answer(incoming, request, lookup, current);
  return true;
}

bool locator_servant::filter_members(IceInternal::Incoming& incoming, const adapter_request& request,
                                     const locator::view& view, const Ice::Current& current) {
  const auto filter_id = locator::resolver::filter_of(view, request.params);
  if (!filter_id || filters_.groups().find(*filter_id).empty()) return false;
  auto members = resolver_.list_members(view, request.params, request.version, scratch_of_this_thread().random);
  const std::string id{request.params};
  auto on_filtered =
      [this, unfiltered = waiting_request{id, request.version, current, IceInternal::IncomingAsync::create(incoming)}](
          result<Ice::StringSeq> filtered) {
        if (!filtered) return fail_dispatch(*unfiltered.incoming, filtered.error());
        auto waiting = unfiltered;
        waiting.preference = {*std::move(filtered), /*excludes_others=*/true};
        answer_or_activate(std::move(waiting));
      };
  filters_.filter_group(*filter_id, id, std::move(members), current, std::move(on_filtered));
  return true;
}

bool locator_servant::ask_icegrid(IceInternal::Incoming& incoming, const adapter_request& request,
                                  const locator::view& view, const Ice::Current& current) {
  const auto assumed = with_unmigrated_startable(view, request.params);
  if (!assumed || current.ctx.contains(icegrid_client::loop_guard)) return false;
  const std::string id{request.params};
  const waiting_request asked{id, request.version, current, IceInternal::IncomingAsync::create(incoming)};
  auto on_ordered = [this, asked](const result<Ice::StringSeq>& order) {
    if (!order) return fail_dispatch(*asked.incoming, order.error());
    find_unmigrated(*options_.icegrid, runtime_, asked.id, *order, asked.version,
                    [this, asked](unmigrated_adapters found) {
                      auto waiting = asked;
                      waiting.preference = {std::move(found.order), /*excludes_others=*/true};
                      waiting.in_icegrid = std::move(found.active);
                      answer_or_activate(std::move(waiting));
                    });
  };
  const auto filter_id = locator::resolver::filter_of(view, id);
  auto members = filter_id ? resolver_.list_members(*assumed, id, request.version, scratch_of_this_thread().random)
                           : Ice::StringSeq{id};
  if (filter_id && !filters_.groups().find(*filter_id).empty()) {
    filters_.filter_group(*filter_id, id, std::move(members), current, std::move(on_ordered));
  } else {
    on_ordered(members);
  }
  return true;
}

void locator_servant::answer_or_activate(waiting_request request) {
  const auto state = runtime_.current();
  auto lookup = find_again(request, state->client_view());
  if (!lookup.should_wait()) return answer_later(request, lookup);
  answer_after_activation(std::move(request), std::move(lookup.to_activate));
}

locate_result locator_servant::find_again(const waiting_request& request, const locator::view& view) {
  auto& buffers = scratch_of_this_thread();
  auto both_grids = view;
  for (const auto& adapter : request.in_icegrid) both_grids.activity.adapters.set(&adapter);
  return locator::resolver::find_adapter_again(both_grids, request.id, request.version, buffers.random,
                                               buffers.group_proxy, request.preference);
}

void locator_servant::answer_after_activation(waiting_request request, locator::activation_candidates candidates) {
  // Build the key under which concurrent lookups share one server activation. It is the id that was looked up. For a
  // filtered lookup it also contains the candidate adapters, because those can differ between lookups.
  auto id = request.preference.excludes_others ? fmt::format("{}\n{}", request.id, fmt::join(candidates.adapters, "\n"))
                                               : request.id;
  auto on_done = [this, request = std::move(request)](const deployment::request_outcome& outcome) {
    const auto state = runtime_.current();
    const auto lookup = find_again(request, state->client_view());
    // `await_active` fails if this replica is stopping or has too many requests. Answer with an exception, because a
    // null proxy would say that the adapter cannot become active. Ice on the client then retries. A stopping replica
    // has already closed its endpoints, so the retry goes to another replica.
    outcome || lookup.is_found() ? answer_later(request, lookup)
                                 : fail_dispatch(*request.incoming, outcome.error().cause);
  };
  runtime_.nodes().await_active(std::move(id), std::move(candidates), std::move(on_done));
}

void locator_servant::answer_later(const waiting_request& request, const locate_result& lookup) {
  try {
    write_answer(*request.incoming, {request.version, request.id}, lookup, request.current);
  } catch (const Ice::Exception&) {
    return request.incoming->completed(std::current_exception());
  }
  request.incoming->completed();
}

void locator_servant::write_answer(IceInternal::IncomingBase& incoming, const adapter_request& request,
                                   const locate_result& lookup, const Ice::Current& current) {
  metrics_.locates[lookup.is_group ? locate_kind::replica_group : locate_kind::adapter][outcome_of(lookup.status)]
      .add();
  auto& reply = scratch_of_this_thread().reply;
  reply.clear();
  const bool is_known = lookup.status != locate_result::status_code::unknown;
  if (is_known) {
    locator::append_proxy_reply(request.version, lookup.proxy, reply);
    warn_if_large_reply(reply, current);
  } else {
    if (options_.logs_unknown) log_unknown("adapter", std::string{request.params});
    locator::append(reply, locator::exception_reply(request.version, locator_exception::adapter_not_found));
  }
  incoming.writeParamEncaps(reply.data(), static_cast<Ice::Int>(reply.size()), is_known);
}

void locator_servant::log_unknown(std::string_view kind, const std::string& name) {
  log_.write(event{severity::info, "locate_failed"}.with("kind", kind).with("id", name));
}

}  // namespace muster::grid::ice
