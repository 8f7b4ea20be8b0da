#include "muster/grid/ice/locate/published_host.hpp"

#include <algorithm>

#include <Ice/Ice.h>
#include <IceSSL/OpenSSL.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "muster/base/ascii.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/grid/ice/peers/peer_address.hpp"

namespace muster::grid::ice {
namespace {

bool is_loopback_endpoint(const Ice::EndpointPtr& endpoint) {
  const auto ip = ip_layer_of(endpoint);
  return ip && config::endpoint_text{"tcp", ip->host, /*port=*/{}}.is_loopback();
}

/// Appends to the list `to` a copy of `endpoint` whose host is `host`, unless the list already contains that copy.
void add_with_host(Ice::ObjectAdapter& adapter, const Ice::EndpointPtr& endpoint, const std::string& host,
                   Ice::EndpointSeq& to) {
  const auto copy = with_host(*adapter.getCommunicator(), endpoint, host);
  if (std::ranges::none_of(to, [&](const auto& other) { return *other == *copy; })) to.push_back(copy);
}

/// This process's TLS certificate, which the IceSSL plug-in owns; null if there is none.
X509* certificate_of_plugin(const Ice::Communicator& communicator) {
  const auto plugins = communicator.getPluginManager();
  if (std::ranges::count(plugins->getPlugins(), "IceSSL") == 0) return nullptr;
  const auto plugin = std::dynamic_pointer_cast<IceSSL::OpenSSL::Plugin>(plugins->getPlugin("IceSSL"));
  return plugin && plugin->getContext() != nullptr ? SSL_CTX_get0_certificate(plugin->getContext()) : nullptr;
}

void add_certified_name(Ice::ObjectAdapter& adapter, const std::string& host_name) {
  auto* const certificate = certificate_of_plugin(*adapter.getCommunicator());
  if (certificate == nullptr || X509_check_host(certificate, host_name.c_str(), 0, 0, nullptr) != 1) return;
  const bool checks_names = adapter.getCommunicator()->getProperties()->getPropertyAsInt("IceSSL.CheckCertName") > 0;
  const auto listening = adapter.getEndpoints();
  auto published = adapter.getPublishedEndpoints();
  for (const auto& endpoint : adapter.getPublishedEndpoints()) {
    const auto ip = ip_layer_of(endpoint);
    if (!ip || !endpoint->getInfo()->secure() || is_loopback_endpoint(endpoint)) continue;
    // If the operator configured this IP address explicitly, there may be no DNS. In that case, publish the host name
    // only if `IceSSL.CheckCertName` is on.
    const bool is_named = std::ranges::any_of(listening, [&](const auto& one) { return *one == *endpoint; });
    const bool is_uncertified_address = X509_check_ip_asc(certificate, ip->host.c_str(), 0) == 0;
    if (!is_uncertified_address || (is_named && !checks_names)) continue;
    add_with_host(adapter, endpoint, host_name, published);
    // Do not publish the address as well. Ice merges concurrent attempts to connect to one address, so a failed name
    // check for the address would also fail the attempt by name.
    if (checks_names) std::erase(published, endpoint);
  }
  adapter.setPublishedEndpoints(published);
}

}  // namespace

result<void> publish_host(Ice::ObjectAdapter& adapter, const std::string& host_name) {
  const auto properties = adapter.getCommunicator()->getProperties();
  const auto property = [&](const char* suffix) { return properties->getProperty(adapter.getName() + suffix); };
  if (!property(".PublishedEndpoints").empty() || !property(".Router").empty()) return {};
  const auto host = property(".PublishedHost");
  if (host.empty()) {
    add_certified_name(adapter, host_name);
    return {};
  }
  if (!is_word_with("-._:%", host) || std::ranges::count(host, ':') == 1) {
    return fail(errc::invalid_argument, "{}.PublishedHost={}: expected one host name or IP address, without a port",
                adapter.getName(), host);
  }
  auto endpoints = adapter.getEndpoints();
  if (!std::ranges::all_of(endpoints, is_loopback_endpoint)) std::erase_if(endpoints, is_loopback_endpoint);
  Ice::EndpointSeq published;
  for (const auto& endpoint : endpoints) add_with_host(adapter, endpoint, host, published);
  adapter.setPublishedEndpoints(published);
  return {};
}

}  // namespace muster::grid::ice
