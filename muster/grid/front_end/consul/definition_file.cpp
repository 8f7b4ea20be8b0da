#include "muster/grid/front_end/consul/definition_file.hpp"

#include <algorithm>
#include <boost/json/parser.hpp>
#include <cmath>
#include <utility>
#include "muster/base/trim.hpp"
#include "muster/grid/front_end/consul/field_reader.hpp"
#include "muster/grid/front_end/consul/hcl.hpp"

namespace muster::grid::front_end::consul {
namespace {

/// The top-level settings in Consul's configuration reference, which Muster ignores. An unknown name is rejected,
/// because it may be a misspelt `service`.
constexpr std::string_view agent_settings =
    " acl acl_agent_master_token acl_agent_token acl_datacenter acl_default_policy acl_down_policy"
    " acl_enable_key_list_policy acl_enforce_version_8 acl_master_token acl_replication_token acl_token acl_ttl"
    " addresses advertise_addr advertise_addr_ipv4 advertise_addr_ipv6 advertise_addr_wan advertise_addr_wan_ipv4"
    " advertise_addr_wan_ipv6 advertise_reconnect_timeout alt_domain audit auto_config auto_encrypt auto_reload_config"
    " autopilot bind_addr bootstrap bootstrap_expect ca_file ca_path cache cert_file check_output_max_size"
    " check_update_interval client_addr cloud config_entries connect data_dir datacenter default_intention_policy"
    " default_query_time disable_anonymous_signature disable_coordinates disable_host_node_id"
    " disable_http_unprintable_char_filter disable_keyring_file disable_remote_exec disable_update_check"
    " discard_check_output discovery_max_stale dns_config domain enable_acl_replication enable_agent_tls_for_checks"
    " enable_central_service_config enable_debug enable_local_script_checks enable_script_checks enable_syslog"
    " enable_xds_load_balancing encrypt encrypt_verify_incoming encrypt_verify_outgoing experiments gossip_lan"
    " gossip_wan http_config key_file leave_on_terminate license_path license_poll_base_time license_poll_max_time"
    " license_update_base_time license_update_max_time limits locality log_file log_json log_level log_rotate_bytes"
    " log_rotate_duration log_rotate_max_files max_query_time node_id node_meta node_name non_voting_server partition"
    " peering performance pid_file ports primary_datacenter primary_gateways primary_gateways_interval protocol"
    " raft_boltdb raft_logstore raft_prevote_disabled raft_protocol raft_snapshot_interval raft_snapshot_threshold"
    " raft_trailing_logs read_replica reconnect_timeout reconnect_timeout_wan recursors rejoin_after_leave reporting"
    " retry_interval retry_interval_wan retry_join retry_join_wan retry_max retry_max_wan rpc segment segments"
    " serf_lan serf_lan_allowed_cidrs serf_wan serf_wan_allowed_cidrs server server_name server_rejoin_age_max"
    " session_ttl_min skip_leave_on_interrupt snapshot_agent start_join start_join_wan syslog_facility"
    " tagged_addresses telemetry tls tls_cipher_suites tls_min_version tls_prefer_server_cipher_suites"
    " translate_wan_addrs ui ui_config ui_content_path ui_dir unix_sockets use_streaming_backend verify_incoming"
    " verify_incoming_https verify_incoming_rpc verify_outgoing verify_server_hostname watches xds ";

result<json::value> parse_json_file(std::string_view text) {
  if (trim(text, " \t\r\n").empty()) return json::value(json::object{});
  json::parser parser;
  json::error_code failure;
  if (const auto read = parser.write(text, failure); failure) {
    return fail(errc::invalid_argument, "line {} is not JSON in UTF-8: {}",
                1 + std::ranges::count(text.substr(0, read), '\n'), failure.message());
  }
  return parser.release();
}

bool is_whole(double number) { return std::abs(number) < 1e15 && std::trunc(number) == number; }

/// Normalises a block of a Consul configuration file to the form of an HTTP request's body, in which `services`,
/// `checks` and `ports` are lists. A file may have a single block in place of such a list, or a list of blocks in place
/// of one merged block.
json::value in_plain_form(const json::value& block, bool may_have_lists) {
  json::object out;
  const auto add_members = [&](const json::object& members) {
    for (const auto& member : members) {
      auto key = may_have_lists ? field_key(member.key()) : "";
      const bool is_single = key == "service" || key == "check";
      if (is_single) key += 's';
      const auto& value = member.value();
      if (key != "services" && key != "checks" && key != "ports") {
        out[member.key()] = in_plain_form(value, /*may_have_lists=*/false);
        continue;
      }
      if (value.is_null()) continue;
      auto& all = out[key].is_array() ? out[key].get_array() : out[key].emplace_array();
      // Insert the entries of `check` before those of `checks`, because a check's default id depends on its position.
      auto position = is_single ? 0 : std::ssize(all);
      for (const auto& one : value.is_array() ? value.get_array() : json::array(1, value)) {
        all.insert(all.begin() + position++, in_plain_form(one, /*may_have_lists=*/true));
      }
    }
  };
  const auto* list = block.if_array();
  const auto is_block = [](const json::value& one) { return one.is_object(); };
  if (block.is_object()) {
    add_members(block.get_object());
  } else if (list != nullptr && !list->empty() && std::all_of(list->begin(), list->end(), is_block)) {
    for (const auto& one : *list) add_members(one.get_object());
  } else if (const auto* number = block.if_double(); number != nullptr && is_whole(*number)) {
    return static_cast<std::int64_t>(*number);  // some generators write a port as 8080.0
  } else {
    return block;
  }
  return json::value(std::move(out));
}

/// Finds a field, ignoring case and underscores. Returns null if `block` is not an object, or lacks the field.
json::value* field_in(json::value& block, std::string_view name) {
  if (!block.is_object()) return nullptr;
  for (auto& member : block.get_object()) {
    if (field_key(member.key()) == field_key(name)) return &member.value();
  }
  return nullptr;
}

std::vector<json::value*> items_in(json::value& block, std::string_view name) {
  std::vector<json::value*> out;
  auto* list = field_in(block, name);
  if (list == nullptr || !list->is_array()) return out;
  for (auto& item : list->get_array()) out.push_back(&item);
  return out;
}

result<catalog::service_edit> read_defined_service(json::value& service) {
  // An empty `sidecar_service {}` still requests a mesh proxy. Make the field non-empty, so that it is rejected and not
  // ignored.
  if (auto* mesh = field_in(service, "connect"); mesh != nullptr && field_in(*mesh, "sidecar_service") != nullptr) {
    *mesh = true;
  }
  return read_service_object(service).transform(
      [](auto record) { return catalog::register_instance{std::move(record)}; });
}

result<catalog::service_edit> read_defined_check(json::value& check) {
  if (const auto* id = field_in(check, "id"); id != nullptr && field_in(check, "name") == nullptr) {
    check.get_object().emplace("name", json::value(*id));
  }
  return read_check_object(check).transform([](auto edit) { return catalog::service_edit{std::move(edit)}; });
}

}  // namespace

result<definition_file> read_definition_file(std::string_view text, file_syntax syntax) {
  // An HCL file may also contain plain JSON.
  const bool is_json = syntax == file_syntax::json || trim(text, " \t\r\n").starts_with('{');
  const auto parsed = is_json ? parse_json_file(text) : parse_hcl(text);
  if (!parsed) return fail(parsed.error());
  auto document = in_plain_form(*parsed, /*may_have_lists=*/true);
  result<void> outcome;
  field_reader in{document, "the file", outcome};
  if (!document.is_object()) return outcome.transform([] { return definition_file{}; });
  definition_file out;
  for (const auto& member : document.get_object()) {
    const std::string name{member.key()};
    if (name.contains(' ') || !agent_settings.contains(' ' + name + ' ')) continue;
    in.ignore({name});
    out.ignored_settings.push_back(name);
  }
  in.ignore({"services", "checks"});
  in.refuse_unread(
      "; a definition file may have only service, services, check, checks and the settings of Consul's agent");
  if (!outcome) return fail(outcome.error());
  for (const auto& [name, read] : {std::pair{"services", &read_defined_service}, {"checks", &read_defined_check}}) {
    for (auto* block : items_in(document, name)) {
      if (is_blank(*block)) continue;
      auto edit = read(*block);
      if (!edit) return fail(edit.error());
      out.edits.push_back(*std::move(edit));
    }
  }
  return out;
}

}  // namespace muster::grid::front_end::consul
