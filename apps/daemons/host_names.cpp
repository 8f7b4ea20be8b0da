#include "apps/daemons/host_names.hpp"

#include <algorithm>
#include <string>

#include "muster/base/record_codec.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/os/host_addresses.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::apps {
namespace {

constexpr const char* host_names_file = "names";

struct table_writer : record_writer<table_writer> {};
struct table_reader : record_reader<table_reader> {
  using record_reader::record_reader;
};

void listen_at_last_address(config::property_map& properties, const std::string& adapter) {
  const auto text = config::value_of(properties, adapter + ".Endpoints");
  const auto endpoints = grid::daemon::resolved_endpoints(properties, text);
  const auto name = endpoints.size() == 1 ? endpoints.front().host.value_or("") : "";
  if (!os::is_network_name(name)) return;
  const auto found = os::resolve_host(name);
  const auto own = std::ranges::find_if(found.addresses, os::may_be_own_address);
  if (found.is_confirmed || own == found.addresses.end()) return;
  // Append a second -h option, because Ice uses the last one.
  properties[adapter + ".Endpoints"] = fmt::format(R"({} -h "{}")", text, *own);
  if (!properties.contains(adapter + ".PublishedEndpoints")) properties.try_emplace(adapter + ".PublishedHost", name);
}

}  // namespace

void restore_host_names(const std::filesystem::path& directory) {
  const auto file = grid::node::processes::state_file{directory / host_names_file}.read();
  if (!file) return;
  table_reader in{file->content};
  os::host_table stored;
  in.get(stored);
  if (in.finish(host_names_file)) os::restore_last_addresses(stored);
}

void store_host_names(const std::filesystem::path& directory) {
  std::error_code ignored;
  const grid::node::processes::state_file file{std::filesystem::absolute(directory / host_names_file, ignored)};
  os::keep_last_addresses([file](const os::host_table& names) {
    if (names.empty()) return file.remove();
    table_writer out;
    out.put(names);
    (void)file.save(std::move(out).take());  // the file is only a cache, and a failing disk is reported elsewhere
  });
}

void use_last_addresses(config::property_map& properties, bool is_node) {
  const std::filesystem::path node_data = config::value_of(properties, "IceGrid.Node.Data");
  restore_host_names(is_node ? node_data / "muster"
                             : std::filesystem::path{config::value_of(properties, "IceGrid.Registry.LMDB.Path")});
  for (const std::string adapter : {"Client", "Server", "Internal", "SessionManager", "AdminSessionManager"}) {
    listen_at_last_address(properties, "IceGrid.Registry." + adapter);
  }
}

}  // namespace muster::apps
