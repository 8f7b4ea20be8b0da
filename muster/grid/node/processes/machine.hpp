#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::node::processes {

/// Describes this machine. `processor_sockets` is the configured number of sockets to report
/// (`IceGrid.Node.ProcessorSocketCount`). If it is 0, the function counts the sockets itself.
[[nodiscard]] catalog::descriptor::node_facts machine_facts(std::string node_name,
                                                            const std::filesystem::path& data_directory,
                                                            std::int32_t processor_sockets);

/// Returns the load averages. It makes one system call, which never blocks. Any thread may call it.
[[nodiscard]] protocol::load_averages machine_load();

}  // namespace muster::grid::node::processes
