#include "muster/grid/node/processes/machine.hpp"

#include <sys/sysinfo.h>
#include <sys/utsname.h>

#include <algorithm>
#include <fstream>
#include <set>

#include "muster/base/format.hpp"

namespace muster::grid::node::processes {
namespace {

std::int32_t count_processor_sockets() {
  std::set<int> sockets;
  for (int processor = ::get_nprocs_conf() - 1; processor >= 0; --processor) {
    std::ifstream file{fmt::format("/sys/devices/system/cpu/cpu{}/topology/physical_package_id", processor)};
    if (int id = 0; file >> id) sockets.insert(id);
  }
  return std::max(1, static_cast<std::int32_t>(sockets.size()));
}

}  // namespace

catalog::descriptor::node_facts machine_facts(std::string node_name, const std::filesystem::path& data_directory,
                                              std::int32_t processor_sockets) {
  utsname names{};
  ::uname(&names);
  return {
      .name = std::move(node_name),
      .os = names.sysname,
      .hostname = names.nodename,
      .release = names.release,
      .version = names.version,
      .machine = names.machine,
      .data_directory = data_directory.string(),
      .processors = ::get_nprocs(),
      .processor_sockets = processor_sockets > 0 ? processor_sockets : count_processor_sockets(),
  };
}

protocol::load_averages machine_load() {
  struct sysinfo info{};
  ::sysinfo(&info);
  const auto average = [&](int period) { return static_cast<float>(info.loads[period]) / (1U << SI_LOAD_SHIFT); };
  return {average(0), average(1), average(2)};
}

}  // namespace muster::grid::node::processes
