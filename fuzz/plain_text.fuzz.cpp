// Fuzzes the small text parsers: those for addresses, ids and durations, for files with one entry on each line, for
// files in /proc, for the body of a batch of changes, and for the log text that `muster logs` receives.

#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "apps/commands/operate/log_lines.hpp"
#include "fuzz/target.hpp"
#include "muster/actor/trace.hpp"
#include "muster/base/base64.hpp"
#include "muster/base/codec.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/base/invariant.hpp"
#include "muster/base/named_ports.hpp"
#include "muster/base/release.hpp"
#include "muster/base/service_instance.hpp"
#include "muster/base/uuid.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/config/ip_network.hpp"
#include "muster/grid/catalog/descriptor/health_check.hpp"
#include "muster/grid/daemon/crypt_password_file.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"
#include "muster/grid/daemon/settings/property_list.hpp"
#include "muster/grid/daemon/user_account_file.hpp"
#include "muster/grid/front_end/api/batch_body.hpp"
#include "muster/grid/front_end/api/messages.hpp"
#include "muster/grid/front_end/first_token.hpp"
#include "muster/grid/local_locator/port_choice.hpp"
#include "muster/grid/node/environment_text.hpp"
#include "muster/grid/node/processes/proc_text.hpp"
#include "muster/grid/node/processes/process_list.hpp"
#include "muster/grid/node/protocol/inspection.hpp"
#include "muster/grid/node/protocol/journal_format.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/net/cluster_address.hpp"

namespace fuzz_plain_text {
namespace {

using namespace muster;

void read_addresses(std::string_view text) {
  (void)config::parse_endpoints(text);
  (void)config::parse_proxy(text);
  (void)grid::daemon::parse_host_port(text);
  (void)config::parse_ip_network(text);
  (void)net::parse_cluster_address(text);
  (void)grid::catalog::descriptor::parse_check_target(text);
}

void read_values(std::string_view text) {
  (void)uuid::parse(text);
  (void)parse_duration(text);
  (void)from_base64(text);
  (void)parse_release(text);
  (void)grid::daemon::parse_property_list(text);
  (void)ice::common_name_of(std::string{text});
  (void)trace_context::parse(text.substr(0, text.find(' ')), text.substr(text.find(' ') + 1));
  MUSTER_INVARIANT(from_base64(to_base64(text)) == text, "a round trip gives the same value");
}

void read_files(std::string_view text) {
  (void)grid::daemon::crypt_password_file::parse(text, "input");
  (void)grid::daemon::parse_user_accounts(text, "input");
  (void)grid::node::processes::parse_process(std::string{text});
  (void)grid::front_end::parse_first_token(text);
  (void)grid::node::parse_environment_text(text);
  (void)grid::node::protocol::read_journal_lead(text);
}

void read_port_choice(const std::string& text) {
  const auto choice = grid::local_locator::parse_port_choice(text);
  MUSTER_INVARIANT(grid::local_locator::parse_port_choice(grid::local_locator::format_port_choice(choice)) == choice,
                   "a round trip gives the same value");
}

void read_named_ports(const std::string& text) {
  service_instance instance;
  instance.meta[text.substr(0, text.find('='))] = text.substr(text.find('=') + 1);
  const auto ports = ports_of(instance);
  set_ports(instance, ports);
  MUSTER_INVARIANT(ports_of(instance) == ports, "a round trip gives the same value");
}

void read_proc_files(const std::string& text) {
  const auto row = grid::node::processes::parse_socket(text);
  const auto written = grid::node::processes::parse_socket(
      fmt::format("0: 0100007F:{:04X} 00000000:0000 0A 0:0 0:0 0 {} 0 1", row.port(), row.user));
  MUSTER_INVARIANT(written.port() == row.port() && written.user == row.user, "a round trip gives the same value");

  // A process chooses its own name, which is in the first row of its status.
  const auto name = text.substr(0, text.find('\n'));
  const uid_t user = grid::node::processes::parse_real_user(text).value_or(1000);
  MUSTER_INVARIANT(
      grid::node::processes::parse_real_user(fmt::format("Name:\t{}\nUid:\t{}\t0\t0\t0\n", name, user)) == user,
      "the name of a process does not affect its user");

  const auto limit = grid::node::processes::parse_lock_limit(text);
  MUSTER_INVARIANT(
      grid::node::processes::parse_lock_limit(fmt::format("Max file locks  {}  unlimited  locks\n", limit)) == limit,
      "a round trip gives the same value");

  std::istringstream map{text};
  (void)grid::node::processes::parse_id_map(map);
}

std::string to_batch_body(const std::vector<grid::catalog::change>& changes) {
  byte_writer out;
  for (const auto& change : changes) out.blob(grid::catalog::encode(change));
  return bytes_to_base64(std::move(out).take());
}

void read_batch(std::string_view body) {
  const auto changes = grid::front_end::api::read_batch_body(body);
  if (!changes) return;
  MUSTER_INVARIANT(!changes->empty() && changes->size() <= grid::front_end::api::batch_changes_max,
                   "a batch is within its limits");
  const std::string encoded = to_batch_body(*changes);
  const auto round_trip = grid::front_end::api::read_batch_body(encoded);
  MUSTER_INVARIANT(round_trip && to_batch_body(*round_trip) == encoded, "a round trip gives the same value");
}

/// Passes the text on in small chunks, and returns the assembled lines, each with a line feed.
std::string assemble_log(std::string_view file, std::string_view text) {
  constexpr std::size_t chunk_bytes = 7;
  std::string out;
  const auto take = [&](const apps::operate::log_line& line, bool /*has_ended*/) {
    MUSTER_INVARIANT(line.text.find('\n') == std::string::npos, "a line contains no line feed");
    out.append(line.text).push_back('\n');
  };
  apps::operate::log_lines lines{std::string{file}, take};
  for (std::size_t start = 0; start < text.size(); start += chunk_bytes) lines.add(text.substr(start, chunk_bytes));
  lines.flush(/*ends_them=*/true);
  return out;
}

void read_log(std::string_view text) {
  (void)assemble_log(grid::node::protocol::journal_log, text);
  // A line of more than 1 MiB would be split.
  const std::string lines = std::string{text.substr(0, std::size_t{1} << 20U)} + '\n';
  MUSTER_INVARIANT(assemble_log("plain.log", lines) == lines, "the lines of a plain file stay the same");
}

void run(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  read_addresses(text);
  read_values(text);
  read_files(text);
  read_port_choice(std::string{text});
  read_named_ports(std::string{text});
  read_proc_files(std::string{text});
  read_batch(text);
  read_batch(to_base64(text));  // mutations of the decoded bytes reach the changes more often
  read_log(text);
}

const fuzz::target registered{"plain_text", run};

}  // namespace
}  // namespace fuzz_plain_text
