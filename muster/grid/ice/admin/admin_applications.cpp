#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "muster/grid/front_end/api/texts.hpp"
#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/grid/ice/admin/admin_servant.hpp"
#include "muster/grid/ice/admin/request_context.hpp"
#include "muster/ice/base/reply_size.hpp"

namespace muster::grid::ice {
namespace {

template <typename Description>
std::size_t size_of_reply(const Description& description) {
  Ice::OutputStream out;
  out.startEncapsulation();
  out.write(description);
  out.writePendingValues();
  out.endEncapsulation();
  return out.b.size();
}

/// Sends the reply, and logs if it may exceed the client's `Ice.MessageSizeMax`. A descriptor can be larger than any
/// request that built it, because updates add to it and the registry expands templates.
template <typename Description>
void answer_description(const session_host& host, const Description& description, std::string_view operation,
                        const admin_servant::reply<Description>& response) {
  muster::ice::log_if_large_reply(host.communicator(), operation, size_of_reply(description));
  response(description);
}

registry::update_policy policy_of(const Ice::Current& current, registry::restarts restarts) {
  const auto found = current.ctx.find(request_context::update);
  if (found == current.ctx.end()) return {restarts};
  registry::update_policy policy{restarts, /*is_reviewed=*/true};
  if (restarts == registry::restarts::allowed && found->second != request_context::restart) {
    policy.restarts =
        found->second == request_context::live ? registry::restarts::avoided : registry::restarts::staggered;
  }
  if (current.ctx.contains(request_context::rollout)) policy.rollout_id = current.ctx.at(request_context::rollout);
  policy.spares_rollout = !current.ctx.contains(request_context::force);
  const auto wait = current.ctx.find(request_context::wait);
  policy.waits = wait != current.ctx.end();
  if (!policy.waits || wait->second.empty()) return policy;
  const auto delay = front_end::api::parse_delay(wait->second);
  if (!delay) throw IceGrid::DeploymentException{delay.error().message};
  policy.rolling_delay = *delay;
  return policy;
}

}  // namespace

void admin_servant::addApplicationAsync(IceGrid::ApplicationDescriptor descriptor, done response,
                                        exception_callback exception, const Ice::Current& current) {
  administration().add_application(session_, std::move(descriptor), policy_of(current, registry::restarts::allowed),
                                   reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::syncApplicationAsync(IceGrid::ApplicationDescriptor descriptor, done response,
                                         exception_callback exception, const Ice::Current& current) {
  administration().sync_application(session_, std::move(descriptor), policy_of(current, registry::restarts::allowed),
                                    reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::updateApplicationAsync(IceGrid::ApplicationUpdateDescriptor descriptor, done response,
                                           exception_callback exception, const Ice::Current& current) {
  administration().update_application(session_, std::move(descriptor), policy_of(current, registry::restarts::allowed),
                                      reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::syncApplicationWithoutRestartAsync(IceGrid::ApplicationDescriptor descriptor, done response,
                                                       exception_callback exception, const Ice::Current& current) {
  administration().sync_application(session_, std::move(descriptor), policy_of(current, registry::restarts::refused),
                                    reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::updateApplicationWithoutRestartAsync(IceGrid::ApplicationUpdateDescriptor descriptor, done response,
                                                         exception_callback exception, const Ice::Current& current) {
  administration().update_application(session_, std::move(descriptor), policy_of(current, registry::restarts::refused),
                                      reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::removeApplicationAsync(std::string name, done response, exception_callback exception,
                                           const Ice::Current&) {
  administration().remove_application(session_, name, /*policy=*/{},
                                      reply_callback(std::move(response), std::move(exception)));
}

void admin_servant::instantiateServerAsync(std::string application, std::string node,
                                           IceGrid::ServerInstanceDescriptor instance, done response,
                                           exception_callback exception, const Ice::Current&) {
  administration().instantiate_server(session_, application, node, std::move(instance),
                                      reply_callback(std::move(response), std::move(exception)));
}

// Muster does not distribute files (IcePatch2). The two patch operations only check that there are none to distribute,
// so they answer at once.
void admin_servant::patchApplicationAsync(std::string name, bool, done response, exception_callback exception,
                                          const Ice::Current&) {
  reply_callback(std::move(response), std::move(exception))(administration().patch_application(name));
}

void admin_servant::patchServerAsync(std::string id, bool, done response, exception_callback exception,
                                     const Ice::Current&) {
  reply_callback(std::move(response), std::move(exception))(administration().patch_server(id));
}

void admin_servant::getApplicationInfoAsync(std::string name, reply<IceGrid::ApplicationInfo> response,
                                            exception_callback exception, const Ice::Current&) const {
  const auto info = administration().application_info(name);
  if (!info) return exception(to_admin_exception(info.error()));
  answer_description(*host_, **info, "getApplicationInfo", response);
}

void admin_servant::getServerInfoAsync(std::string id, reply<IceGrid::ServerInfo> response,
                                       exception_callback exception, const Ice::Current&) const {
  const auto info = administration().server_info(id);
  if (!info) return exception(to_admin_exception(info.error()));
  answer_description(*host_, *info, "getServerInfo", response);
}

void admin_servant::getDefaultApplicationDescriptorAsync(reply<IceGrid::ApplicationDescriptor> response,
                                                         exception_callback exception, const Ice::Current&) const {
  in_background(
      [host = host_, response = std::move(response), exception] {
        const auto templates = host->administration().default_templates();
        if (!templates) return exception(to_admin_exception(templates.error()));
        answer_description(*host, *templates, "getDefaultApplicationDescriptor", response);
      },
      exception);
}

void admin_servant::getAllApplicationNamesAsync(reply<Ice::StringSeq> response, exception_callback,
                                                const Ice::Current&) const {
  const auto state = snapshot();
  Ice::StringSeq names;
  for (const auto& application : state->view.state.applications()) names.emplace_back(application.id());
  std::ranges::sort(names);
  answer_names(*host_, names, "getAllApplicationNames", response);
}

}  // namespace muster::grid::ice
