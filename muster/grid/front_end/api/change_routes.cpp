// The routes that transfer descriptors and changes in the catalog's binary encoding, as Base64. `muster app` and
// `muster db diverged` use them, because these commands read their files and compare descriptors locally.

#include <algorithm>
#include <atomic>
#include <vector>

#include "muster/base/base64.hpp"
#include "muster/base/overloaded.hpp"
#include "muster/grid/catalog/conflicts.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/batch_body.hpp"
#include "muster/grid/front_end/api/call.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/grid/registry/deploy/hidden_instances.hpp"

namespace muster::grid::front_end::api {
namespace {

/// Returns the proxy that the change replaces or removes, or an empty view if there is none.
byte_view replaced_proxy(const catalog::change& wanted, const catalog::state& state) {
  const auto of_object = [&](catalog::identity_view id) {
    const auto* found = state.find_object(id);
    return found != nullptr ? found->proxy() : byte_view{};
  };
  const auto of_adapter = [&](const std::string& id) {
    const auto* found = state.find_adapter(id);
    return found != nullptr ? found->proxy() : byte_view{};
  };
  const auto unless_equal = [](byte_view old, const catalog::encoded_proxy& replacement) {
    return std::ranges::equal(old, replacement.content()) ? byte_view{} : old;
  };
  return std::visit(
      overloaded{[&](const catalog::update_object& one) {
                   return unless_equal(of_object(one.proxy.view().identity), one.proxy);
                 },
                 [&](const catalog::remove_object& one) { return of_object(catalog::view_of(one.id)); },
                 [&](const catalog::set_adapter& one) { return unless_equal(of_adapter(one.id), one.proxy); },
                 [&](const catalog::unset_adapter& one) { return of_adapter(one.id); },
                 [&](const catalog::remove_adapter& one) { return of_adapter(one.id); },
                 [](const auto&) { return byte_view{}; }},
      wanted);
}

std::string proxy_text(byte_view proxy) {
  if (proxy.empty()) return {};
  const auto view = catalog::trusted_view(proxy);
  if (view.is_null()) return {};
  if (view.has_endpoints()) return fmt::format("{}:{}", to_text(view.identity), catalog::endpoints_text(view));
  return fmt::format("{}{}{}", to_text(view.identity), view.adapter_id.empty() ? "" : " @ ", view.adapter_id);
}

/// Applies a change through the ordinary administration call for its kind, so that it passes the usual checks.
void make_change(const call& asked, const catalog::change& wanted, registry::update_policy policy,
                 const registry::administration::done& done) {
  auto& admin = *asked.replica.administration;
  const auto& caller = asked.caller;
  const auto register_adapter = [&](registry::adapter_registration registration) {
    asked.replica.runtime.registrations().register_adapter(std::move(registration), [done](const auto& outcome) {
      outcome ? done({}) : done(registry::refuse({errc::conflict, outcome.error().reason}));
    });
  };
  const auto add_application = [&](const catalog::add_application& one) {
    policy.restarts = registry::restarts::avoided;
    if (one.strategy) policy.strategy = one.strategy;
    admin.add_application(caller, *one.descriptor, policy, done);
  };
  const auto sync = [&](const catalog::sync_application& one) {
    if (one.strategy) policy.strategy = one.strategy;
    admin.sync_application(caller, *one.descriptor, policy, done);
  };
  const auto change_services = [&](const catalog::change_services& one) {
    // Skip health reports, because the master determines the current health itself.
    if (is_health_report(one.edit)) return done({});
    if (is_external(one.edit)) {
      return asked.replica.runtime.instances().edit(caller, one.edit, [done](const result<void>& outcome) {
        outcome ? done({}) : done(registry::refuse(outcome.error()));
      });
    }
    done(registry::refuse({errc::conflict,
                           "this change to a service cannot be reapplied, because it depends on the address of the "
                           "client that made it; repeat the request from that client"}));
  };
  std::visit(
      overloaded{
          [&](const catalog::add_object& one) { admin.add_object(caller, one.proxy, one.type, done); },
          [&](const catalog::update_object& one) { admin.update_object(caller, one.proxy, done); },
          [&](const catalog::remove_object& one) { admin.remove_object(caller, one.id, done); },
          [&](const catalog::set_adapter& one) {
            register_adapter({one.id, one.replica_group, one.proxy, caller.address});
          },
          [&](const catalog::unset_adapter& one) {
            register_adapter({one.id, /*replica_group_id=*/{}, /*proxy=*/{}, caller.address});
          },
          [&](const catalog::remove_adapter& one) { admin.remove_adapter(caller, one.id, done); }, add_application,
          sync,
          [&](const catalog::update_application& one) { admin.update_application(caller, *one.update, policy, done); },
          [&](const catalog::remove_application& one) {
            admin.remove_application(caller, one.name, /*policy=*/{}, done);
          },
          // Skip the rollout's progress records. A successful rollout ends with a `sync_application`, which has its
          // whole effect.
          [&](const catalog::set_rollout&) { done({}); }, [&](const catalog::record_rollout&) { done({}); },
          [&](const catalog::remove_rollout&) { done({}); }, change_services,
          [&](const catalog::put_token& one) { admin.add_token(caller, one.token, done); },
          [&](const catalog::remove_token& one) { admin.remove_token(caller, one.name, done); }},
      wanted);
}

}  // namespace

void list_descriptors(const call& asked) {
  const auto& stored = asked.state->view.state;
  std::vector<const catalog::application*> oldest_first;
  if (const auto name = asked.parameter("app"); name.empty() || !catalog::stands_alone(stored, name)) {
    for (const auto& application : stored.applications()) oldest_first.push_back(&application);
  } else if (const auto* application = stored.find_application(name)) {
    oldest_first.push_back(application);
  }
  std::ranges::sort(oldest_first, {}, &catalog::application::row_key);
  json::array applications;
  for (const auto* one : oldest_first)
    applications.emplace_back(bytes_to_base64(catalog::descriptor::encode(*one->info)));
  asked.answer(json::object{{"applications", std::move(applications)},
                            {"seen_nodes", texts_json(asked.replica.administration->seen_node_names())}});
}

void get_default_templates(const call& asked) {
  const auto templates = asked.replica.administration->default_templates();
  if (!templates) return asked.refuse(templates.error().cause);
  asked.answer(json::object{{"descriptor", bytes_to_base64(catalog::descriptor::encode(*templates))}});
}

void check_change(const call& asked) {
  const auto wanted = catalog::decode(bytes_from_base64(asked.body));
  const auto* sync = wanted ? std::get_if<catalog::sync_application>(&*wanted) : nullptr;
  if (sync == nullptr) {
    return asked.refuse({errc::invalid_argument, "the body is not a sync of an application in Base64"});
  }
  const auto hidden =
      registry::describe_hiding(*asked.state, catalog::descriptor::expand_application(*sync->descriptor));
  asked.answer(json::object{{"hides", text_or_null(hidden.value_or(""))}});
}

void apply_change(const call& asked) {
  const auto policy = policy_of(asked);
  if (!policy) return asked.refuse(policy.error());
  const auto wanted = catalog::decode(bytes_from_base64(asked.body));
  if (!wanted) {
    return asked.refuse({errc::invalid_argument, "the body is not a change in Base64: " + wanted.error().message});
  }
  const json::object answer{{"replaced", text_or_null(proxy_text(replaced_proxy(*wanted, asked.state->view.state)))}};
  make_change(asked, *wanted, *policy, [asked, answer](const registry::admin_result<void>& outcome) {
    outcome ? asked.answer(answer) : asked.refuse(outcome.error().cause);
  });
}

void apply_changes(const call& asked) {
  const auto changes = read_batch_body(asked.body);
  if (!changes) return asked.refuse(changes.error());
  // Answer once: at the first failure, or when all changes have succeeded.
  const auto open_count = std::make_shared<std::atomic<std::ptrdiff_t>>(std::ssize(*changes));
  const auto count = [open_count,
                      done = std::make_shared<responder>(asked.done)](const registry::admin_result<void>& outcome) {
    if (outcome && --*open_count == 0) (*done)({.body = "{}"});
    if (!outcome && open_count->exchange(0) > 0) (*done)(to_response(outcome.error().cause));
  };
  for (const auto& wanted : *changes) make_change(asked, wanted, /*policy=*/{}, count);
}

}  // namespace muster::grid::front_end::api
