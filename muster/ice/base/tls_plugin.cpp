#include "muster/ice/base/tls_plugin.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <Ice/Communicator.h>
#include <IceSSL/OpenSSL.h>

#include "muster/base/trim.hpp"
#include "muster/config/certificate_chain.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/certificate_subject.hpp"

namespace muster::ice {
namespace {

std::shared_ptr<IceSSL::OpenSSL::Plugin> tls_plugin_of(const Ice::CommunicatorPtr& communicator) {
  const auto plugins = communicator->getPluginManager();
  for (const auto& name : plugins->getPlugins()) {
    auto tls = std::dynamic_pointer_cast<IceSSL::OpenSSL::Plugin>(plugins->getPlugin(name));
    if (tls) return tls;
  }
  return nullptr;
}

}  // namespace

bool has_secure_endpoint(std::string_view endpoints) {
  // Check each endpoint's transport, which is its first word.
  while (!endpoints.empty()) {
    const auto colon = endpoints.find(':');
    const auto endpoint = trim_front(endpoints.substr(0, colon), " \t\n");
    const auto transport = endpoint.substr(0, endpoint.find_first_of(" \t\n"));
    if (transport == "ssl" || transport == "wss") return true;
    endpoints = colon == std::string_view::npos ? std::string_view{} : endpoints.substr(colon + 1);
  }
  return false;
}

void configure_tls_plugin(config::property_map& properties, bool is_needed) {
  constexpr std::string_view prefix = "IceSSL.";
  const auto first = properties.lower_bound(prefix);
  const bool is_configured = first != properties.end() && first->first.starts_with(prefix);
  const auto plugin = properties.find("Ice.Plugin.IceSSL");
  const std::string plugin_value = plugin == properties.end() ? std::string{} : plugin->second;
  // Set the plug-in's entry point. This also replaces the value "1", which only Ice for scripting languages accepts.
  if (plugin_value == "1" || (plugin_value.empty() && (is_needed || is_configured))) {
    properties.insert_or_assign("Ice.Plugin.IceSSL", "IceSSL:createIceSSL");
  }
  if (!config::value_of(properties, "Ice.Plugin.IceSSL").empty()) config::allow_long_chains(properties);
}

ssl_ctx_st* tls_context_of(const Ice::CommunicatorPtr& communicator) {
  const auto tls = tls_plugin_of(communicator);
  return tls ? tls->getContext() : nullptr;
}

void require_role_at(const Ice::CommunicatorPtr& communicator, std::string adapter) {
  const auto tls = tls_plugin_of(communicator);
  if (!tls) return;
  tls->setCertificateVerifier([adapter = std::move(adapter)](const std::shared_ptr<IceSSL::ConnectionInfo>& peer) {
    if (!peer->incoming || peer->adapterName != adapter) return true;
    if (!peer->verified || peer->certs.empty()) return false;
    const auto units = attribute_values_of(subject_text(*peer->certs.front()), "ou");
    return std::ranges::count(units, "server") != 0 || std::ranges::count(units, "agent") != 0;
  });
}

}  // namespace muster::ice
