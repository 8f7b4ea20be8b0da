#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <Ice/Ice.h>

namespace muster::tests {

/// Activates each configured adapter that has an id, if `is_wanted(name)` is true. The default servant of each adapter
/// is the communicator's `Ice::PropertiesAdmin`, so a test can ask which server answers and which properties it has.
inline void activate_adapters(const Ice::CommunicatorPtr& communicator,
                              const std::function<bool(const std::string&)>& is_wanted) {
  constexpr std::string_view suffix = ".AdapterId";
  const auto properties = communicator->getProperties();
  auto servant = communicator->findAdminFacet("Properties");
  if (!servant) servant = std::make_shared<Ice::Object>();
  for (const auto& [key, id] : properties->getPropertiesForPrefix("")) {
    // The discovery plug-in configures and creates an adapter of its own.
    if (!key.ends_with(suffix) || key.starts_with("IceLocatorDiscovery.")) continue;
    const auto name = key.substr(0, key.size() - suffix.size());
    if (!is_wanted(name)) continue;
    const auto adapter = communicator->createObjectAdapter(name);
    adapter->addDefaultServant(servant, "");
    adapter->activate();
  }
}

}  // namespace muster::tests
