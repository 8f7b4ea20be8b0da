#pragma once

#include <filesystem>

#include "muster/config/property_map.hpp"

/// Keeps the last addresses of host names in a daemon's data directory, so that the daemon can start and find its peers
/// while DNS is slow or down.
namespace muster::apps {

/// Loads the addresses that an earlier process has stored in `directory`. A missing or corrupt file is ignored.
void restore_host_names(const std::filesystem::path& directory);

/// From now on, stores the last addresses in `directory` whenever they change. Call it once the directory is locked.
void store_host_names(const std::filesystem::path& directory);

/// Loads the stored addresses of the daemon with these properties. If DNS cannot confirm a name at which its registry
/// listens, replaces that name with its last address, provided that the machine still has it. The name is still
/// published. This is needed because Ice looks up such names itself.
void use_last_addresses(config::property_map& properties, bool is_node);

}  // namespace muster::apps
