// Fuzzes the small text parsers: those for addresses, ids and durations, and for files with one entry on each line.

#include <string>
#include <string_view>

#include "fuzz/target.hpp"
#include "muster/actor/trace.hpp"
#include "muster/base/base64.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/base/invariant.hpp"
#include "muster/base/uuid.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/config/ip_network.hpp"
#include "muster/grid/catalog/descriptor/health_check.hpp"
#include "muster/grid/catalog/release.hpp"
#include "muster/grid/daemon/crypt_password_file.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"
#include "muster/grid/daemon/settings/property_list.hpp"
#include "muster/grid/daemon/user_account_file.hpp"
#include "muster/grid/front_end/first_token.hpp"
#include "muster/grid/node/environment_text.hpp"
#include "muster/grid/node/processes/process_list.hpp"
#include "muster/grid/node/protocol/journal_format.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/net/cluster_address.hpp"

namespace fuzz_plain_text {
namespace {

using namespace muster;

void read_addresses(std::string_view text) {
  (void)config::parse_endpoints(text);
  (void)config::parse_proxy(text);
  (void)config::parse_host_port(text);
  (void)config::parse_ip_network(text);
  (void)net::parse_cluster_address(text);
  (void)descriptor::parse_check_target(text);
}

void read_values(std::string_view text) {
  (void)uuid::parse(text);
  (void)parse_duration(text);
  (void)from_base64(text);
  (void)catalog::parse_release(text);
  (void)config::parse_property_list(text);
  (void)ice::common_name_of(std::string{text});
  (void)trace_context::parse(text.substr(0, text.find(' ')), text.substr(text.find(' ') + 1));
  MUSTER_INVARIANT(from_base64(to_base64(text)) == text, "a round trip gives the same value");
}

void read_files(std::string_view text) {
  (void)os::crypt_password_file::parse(text, "input");
  (void)os::parse_user_accounts(text, "input");
  (void)os::parse_process(std::string{text});
  (void)front_end::parse_first_token(text);
  (void)grid_node::parse_environment_text(text);
  (void)node_protocol::read_journal_lead(text);
}

void run(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  read_addresses(text);
  read_values(text);
  read_files(text);
}

const fuzz::target registered{"plain_text", run};

}  // namespace
}  // namespace fuzz_plain_text
