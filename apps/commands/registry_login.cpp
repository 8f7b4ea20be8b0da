#include "apps/commands/registry_login.hpp"

#include "apps/commands/operate/terminal.hpp"
#include "apps/common/property_argument.hpp"
#include "apps/common/unused_options.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/grid/daemon/encrypted_key.hpp"
#include "muster/grid/ice/locate/locator_failure.hpp"
#include "muster/ice/base/client_communicator.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::apps {
namespace {

void warn_of_options_unused_by_ice(const property_arguments& arguments, const config::property_map& properties) {
  if (const auto ssl = config::value_of(properties, "IceGridAdmin.AuthenticateUsingSSL"); !ssl.empty() && ssl != "0") {
    warn_of_unused_among(arguments, {"IceGridAdmin.Username", "IceGridAdmin.Password"},
                         "in a login with a certificate");
  }
  auto others = arguments;
  std::erase_if(others, [&](const auto& argument) {
    const auto prefix = argument.first.substr(0, argument.first.find('.'));
    return (prefix == "Ice" && !argument.first.starts_with("Ice.Admin.")) || prefix == "IceSSL" ||
           properties.contains("Ice.Plugin." + prefix) || argument.first.starts_with("Muster.Tls.");
  });
  warn_of_unused_except(others,
                        {agent_property, "IceGridAdmin.Username", "IceGridAdmin.Password", "IceGridAdmin.Replica",
                         "IceGridAdmin.AuthenticateUsingSSL"},
                        "on this command");
}

/// The error for a rejected login, if the user has given no password, so that the command has tried the agent's token.
std::optional<error> error_without_login(const grid_address& grid) {
  if (!grid.agent || grid.properties.contains("IceGridAdmin.Password")) return std::nullopt;
  return error{
      errc::permission_denied,
      "this command needs an administrator: set MUSTER_TOKEN to a token from `muster token create NAME --right "
      "admin`, or give --username and --password if the registry has a permissions verifier"};
}

}  // namespace

result<void> registry_login::make_communicator() {
  if (!address()) return fail(address().error());
  auto properties = address()->for_ice();
  if (!properties) {
    const auto lacks_login = error_without_login(*address());
    return fail(lacks_login && !address()->agent->peer().is_admin ? *lacks_login : properties.error());
  }
  if (const auto usable = grid::daemon::check_encrypted_key(*properties); !usable) return fail(usable.error());
  warn_of_options_unused_by_ice(properties_, *properties);
  // Allow messages of 256 MiB, because a large application can exceed Ice's default limit of 1 MiB.
  properties->try_emplace("Ice.MessageSizeMax", "262144");
  // If a replica hangs, give up early enough to try another one.
  properties->try_emplace("Ice.Override.ConnectTimeout", "4000");
  const auto locator = config::value_of(*properties, "Ice.Default.Locator");
  auto communicator = ice::make_client_communicator(*properties, locator);
  if (!communicator && !locator.empty() && !config::parse_proxy(locator)) {
    return fail(grid::ice::explain_bad_locator(locator));
  }
  if (!communicator) return fail(communicator.error());
  communicator_ = *std::move(communicator);
  if (!communicator_->getDefaultLocator()) {
    return fail(errc::invalid_argument, "no registry is specified; give --locator or the property Ice.Default.Locator");
  }
  return {};
}

result<grid::ice::admin_client> registry_login::log_in() {
  if (const auto made = communicator_ ? result<void>{} : make_communicator(); !made) return fail(made.error());
  const auto& timeouts = address()->timeouts;
  set_peer_works(false);
  auto pending = os::start_call("login", [&] {
    return grid::ice::admin_client::log_in(communicator_.communicator(), purpose_,
                                           grid::ice::admin_client::location::remote, error_without_login(*address()),
                                           {timeouts.failover(), timeouts.deadline() - os::now()});
  });
  if (pending.wait_for(timeouts.notice()) != std::future_status::ready) {
    operate::announce_wait("waiting for a replica to accept the login");
  }
  auto client = pending.get();
  if (client) set_peer_works(true);
  return client;
}

const result<grid_address>& registry_login::address() {
  if (!address_) address_.emplace(find_grid("muster", properties_, needs_));
  return *address_;
}

result<const grid::ice::admin_client*> registry_login::client() {
  return open().transform([](const auto& current) { return &std::as_const(current->client); });
}

result<grid::front_end::api::response> registry_login::call(const grid::front_end::api::request& asked) {
  using enum peer_watch::request_kind;
  if (!has_checked_release_) {
    const auto greeting = ask(read, [](const auto& client) { return client.call({"GET", "/api/v1/caller"}); });
    if (const auto recent = greeting.and_then(check_grid_release); !recent) return fail(recent.error());
    has_checked_release_ = true;
  }
  return ask(asked.method == "GET" ? read : change, [&](const auto& client) { return client.call(asked); });
}

result<std::shared_ptr<registry_login::session>> registry_login::open() {
  const mutex_guard lock{mutex_};
  if (session_) return *session_;
  return session_.emplace(log_in().transform([this](grid::ice::admin_client&& client) {
    return std::make_shared<session>(std::move(client), address()->timeouts);
  }));
}

void registry_login::close(const std::shared_ptr<session>& lost) {
  const mutex_guard lock{mutex_};
  if (session_ && session_->value_or(nullptr) == lost) session_.reset();
}

}  // namespace muster::apps
