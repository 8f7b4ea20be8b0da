#pragma once

#include <memory>

#include <IceGrid/PluginFacade.h>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

/// A *registry plug-in* is an Ice plug-in that links libIceGrid++11, from which it gets the facade. This program must
/// not link that library, whose skeletons have the same names as Muster's. So these functions load the library of each
/// `Ice.Plugin.*` property before Ice does, and look for the facade's setter in that library's dependencies.
namespace muster::grid::ice {

/// Passes `facade` to each registry plug-in. Call it before the communicator is made. Fails for a plug-in of Ice's
/// C++98 mapping.
[[nodiscard]] result<void> offer_facade(const config::property_map& properties,
                                        const std::shared_ptr<IceGrid::RegistryPluginFacade>& facade);

/// Removes the registry plug-ins from the properties. This is for the communicator of a tool, or of a node whose
/// collocated registry has its own communicator.
[[nodiscard]] result<config::property_map> without_registry_plugins(config::property_map properties);

}  // namespace muster::grid::ice
