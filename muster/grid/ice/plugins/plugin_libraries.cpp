#include "muster/grid/ice/plugins/plugin_libraries.hpp"

#include <dlfcn.h>

#include <cstdlib>
#include <map>
#include <string>

#include <Ice/DynamicLibrary.h>
#include <IceUtil/Options.h>

#include "muster/grid/daemon/settings/stock_properties.hpp"
#include "muster/ice/base/start_failure.hpp"

namespace muster::grid::ice {
namespace {

using facade_setter = void (*)(const std::shared_ptr<IceGrid::RegistryPluginFacade>&);

/// The mangled name of `IceGrid::setRegistryPluginFacade(const std::shared_ptr<RegistryPluginFacade>&)`.
constexpr const char* setter_symbol =
    "_ZN7IceGrid23setRegistryPluginFacadeERKSt10shared_ptrINS_20RegistryPluginFacadeEE";
constexpr const char* cpp98_library = "libIce.so." ICE_SO_VERSION;

/// Returns, for each registry plug-in, the function that gives it the `RegistryPluginFacade`. The key is the plug-in's
/// property name. A plug-in that cannot be loaded is left out, because Ice will report that.
result<std::map<std::string, facade_setter>> find_registry_plugins(const config::property_map& properties) {
  std::map<std::string, facade_setter> setters;
  for (const auto& [name, value] : properties) {
    if (!name.starts_with("Ice.Plugin.") || name.ends_with(".java") || name.ends_with(".clr")) continue;
    std::vector<std::string> words;
    try {
      words = IceUtilInternal::Options::split(value);
    } catch (const IceUtil::Exception&) {
      continue;
    }
    // `library` can be a local variable: Ice never unloads a library, so the function found in it stays valid.
    const IceInternal::DynamicLibraryPtr library = new IceInternal::DynamicLibrary;
    if (words.empty() || library->loadEntryPoint(words.front()) == nullptr) continue;
    if (::dlopen(cpp98_library, RTLD_LAZY | RTLD_NOLOAD) != nullptr) {
      // Skip static destructors at exit. They would crash, because Ice's C++98 and C++11 libraries define static
      // objects with the same names.
      ::on_exit([](int status, void*) { std::_Exit(status); }, nullptr);
      return fail(errc::incompatible, "{}={}: the plug-in is built for Ice's C++98 mapping; {}", name, value,
                  muster::ice::plugin_rebuild_advice);
    }
    if (void* setter = library->getSymbol(setter_symbol)) {
      setters.emplace(name, reinterpret_cast<facade_setter>(setter));
    }
  }
  return setters;
}

}  // namespace

result<void> offer_facade(const config::property_map& properties,
                          const std::shared_ptr<IceGrid::RegistryPluginFacade>& facade) {
  return find_registry_plugins(properties).transform([&](const auto& setters) {
    for (const auto& [name, set_facade] : setters) set_facade(facade);
  });
}

result<config::property_map> without_registry_plugins(config::property_map properties) {
  const auto setters = find_registry_plugins(properties);
  if (!setters) return fail(setters.error());
  for (const auto& [name, setter] : *setters) daemon::remove_plugin(properties, name);
  return properties;
}

}  // namespace muster::grid::ice
