#include "muster/grid/ice/admin/admin_router.hpp"

#include "muster/grid/ice/admin/facet_calls.hpp"
#include "muster/ice/base/byte_range.hpp"

namespace muster::grid::ice {
namespace {

constexpr std::size_t waiting_calls_max = 10'000;
constexpr std::size_t waiting_calls_per_target_max = 1000;

}  // namespace

std::string admin_category(const std::string& instance, registry::process_kind kind) {
  switch (kind) {
    case registry::process_kind::server: return instance + "-RegistryServerAdminRouter";
    case registry::process_kind::node: return instance + "-RegistryNodeAdminRouter";
    case registry::process_kind::replica: break;
  }
  return instance + "-RegistryReplicaAdminRouter";
}

void admin_router::waiting_calls::add(const Ice::Identity& target) {
  const auto limit_exception = [](std::size_t count, std::string_view targets) {
    return Ice::UnknownException{
        __FILE__, __LINE__,
        fmt::format("{} calls from this client or router to {} are already waiting for a reply; try again later", count,
                    targets)};
  };
  const mutex_guard lock{mutex_};
  if (total_ == waiting_calls_max) throw limit_exception(total_, "administrative objects");
  auto& target_count = count_by_target_[target];
  if (target_count == waiting_calls_per_target_max) {
    throw limit_exception(target_count, fmt::format("'{}'", target.name));
  }
  ++target_count;
  ++total_;
}

void admin_router::waiting_calls::remove(const Ice::Identity& target) {
  const mutex_guard lock{mutex_};
  if (--count_by_target_.at(target) == 0) count_by_target_.erase(target);
  --total_;
}

admin_router::admin_router(const servant_context& context, std::shared_ptr<registry::administration> administration)
    : settings_{context.settings},
      log_{context.log},
      administration_{std::move(administration)},
      glacier2_adapter_{context.admin_session_manager.get()} {
  using registry::process_kind;
  for (const auto kind : {process_kind::server, process_kind::node, process_kind::replica}) {
    kind_by_category_.emplace(admin_category(settings_.instance_name, kind), kind);
  }
}

std::shared_ptr<admin_router> admin_router::serve(const servant_context& context,
                                                  std::shared_ptr<registry::administration> administration) {
  auto router = std::make_shared<admin_router>(context, std::move(administration));
  for (const auto& [category, kind] : router->kind_by_category_) {
    context.client->addDefaultServant(router, category);
    if (context.admin_session_manager) context.admin_session_manager->addDefaultServant(router, category);
  }
  return router;
}

void admin_router::add_session(const session_owner& owner, const registry::requester& session) {
  const mutex_guard lock{mutex_};
  auto& entry = callers_[{owner.connection, owner.certificate}];
  if (!entry) entry = std::make_shared<caller>();
  entry->sessions.emplace(session.id, session);
}

void admin_router::remove_session(const session_owner& owner, registry::session::session_id id) {
  const mutex_guard lock{mutex_};
  const auto found = callers_.find({owner.connection, owner.certificate});
  if (found == callers_.end()) return;
  found->second->sessions.erase(id);
  if (found->second->sessions.empty()) callers_.erase(found);
}

std::pair<std::shared_ptr<admin_router::caller>, registry::requester> admin_router::identify(
    const Ice::Current& current) const {
  if (current.con) {
    const bool is_glacier2 = current.adapter.get() == glacier2_adapter_;
    const auto key =
        is_glacier2 ? owner_key{nullptr, muster::ice::peer_certificate(current.con)} : owner_key{current.con, ""};
    const mutex_guard lock{mutex_};
    if (const auto found = callers_.find(key); found != callers_.end()) {
      // Name the session only if the caller has just one, because a request does not say to which session it belongs.
      const auto& sessions = found->second->sessions;
      if (sessions.size() == 1) return {found->second, sessions.begin()->second};
      return {found->second, registry::requester{.address = muster::ice::remote_address(current.con)}};
    }
  }
  throw Ice::ObjectNotExistException{__FILE__, __LINE__};
}

void admin_router::ice_invokeAsync(byte_range parameters, std::function<void(bool, const byte_range&)> response,
                                   std::function<void(std::exception_ptr)> exception, const Ice::Current& current) {
  const auto [sender, requester] = identify(current);
  sender->waiting.add(current.id);
  auto trace = event{severity::info, "admin_request_routed"}
                   .with("user", requester.user)
                   .with("target", current.id.name)
                   .with("facet", current.facet)
                   .with("operation", current.operation);
  auto answer = [log = settings_.trace.admin > 0 ? &log_ : nullptr, from = sender, target = current.id,
                 trace = std::move(trace), response = std::move(response),
                 exception = std::move(exception)](const registry::admin_result<node::protocol::facet_reply>& outcome) {
    from->waiting.remove(target);
    if (log != nullptr) log->write(outcome ? trace : event{trace}.with("message", outcome.error().cause.message));
    if (outcome) return response(outcome->is_ok, muster::ice::to_range(outcome->results));
    exception(std::make_exception_ptr(Ice::ObjectNotExistException{__FILE__, __LINE__}));
  };
  administration_->call_facet(requester, {kind_by_category_.at(current.id.category), current.id.name},
                              to_facet_call(muster::ice::to_view(parameters), current), std::move(answer));
}

}  // namespace muster::grid::ice
