#include "muster/grid/front_end/dns/content.hpp"

#include <algorithm>
#include <functional>
#include <ranges>
#include <set>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/base/named_ports.hpp"
#include "muster/grid/services/nearness.hpp"

namespace muster::dns {
namespace {

bool is_host_name(std::string_view name) {
  constexpr std::size_t name_bytes_max = 253;
  constexpr std::size_t label_bytes_max = 63;
  if (name.size() > name_bytes_max || !is_word_with("-_.", name)) return false;
  do {
    const auto length = std::min(name.find('.'), name.size());
    if (length == 0 || length > label_bytes_max) return false;
    name.remove_prefix(std::min(length + 1, name.size()));
  } while (!name.empty());
  return true;
}

/// Collects the DNS records of one name that match the query's record type.
class record_set {
 public:
  explicit record_set(record_type wanted) : wanted_{wanted} {}

  /// The name exists, even if it has no record of the wanted type.
  bool exists{false};

  void add(record one) {
    exists = true;
    if (wanted_ != one.type && wanted_ != record_type::any) return;
    const auto text = fmt::format("{} {} {}", one.target, one.port,
                                  fmt::join(one.address.value_or(config::ip_address{}).octets, "."));
    records_.emplace(std::hash<std::string>{}(text), std::move(one));
  }
  void add_address(const config::ip_address& address) {
    has_addresses_ = true;
    add({.type = address.is_version_4() ? record_type::a : record_type::aaaa, .address = address});
  }
  /// Adds an address record for an IP address, or a CNAME for a host name. Any other text is ignored.
  void add_host(const std::string& host) {
    if (const auto address = config::parse_ip_address(host)) return add_address(*address);
    if (!is_host_name(host)) return;
    exists = true;
    aliases_.insert({record_type::cname, host});
  }

  [[nodiscard]] std::vector<record> answers() const {
    if (!has_addresses_ && !aliases_.empty()) return {aliases_.begin(), aliases_.end()};
    return records_ | std::views::values | std::ranges::to<std::vector>();
  }

 private:
  record_type wanted_;
  bool has_addresses_{false};
  std::set<std::pair<std::size_t, record>> records_;
  std::set<record> aliases_;
};

/// Returns the instance's port that `name` selects, or nullopt if it has no such named port.
std::optional<std::uint16_t> port_for(const zone_name& name, const services::instance& one) {
  if (name.port.empty()) return one.port();
  for (const auto& [known, number] : ports_of(one.record->instance)) {
    if (in_lower_case(known) == name.port) return number;
  }
  return std::nullopt;
}

/// Keeps only the nearest instances. Those with the status `warning` count only if none is passing.
void keep_nearest(std::vector<const services::instance*>& instances, const config::machine_position& from) {
  if (instances.empty()) return;
  const auto rank = [&](const auto* one) { return std::pair{one->verdict.status, distance_between(from, *one)}; };
  const auto best = rank(std::ranges::min(instances, {}, rank));
  std::erase_if(instances, [&](const auto* one) { return rank(one) != best; });
}

void add_srv_record(record_set& records, const services::instance& one, std::string_view datacenter,
                    const zone_name& name) {
  const auto address = config::parse_ip_address(one.address());
  if (!address && !is_host_name(one.address())) return;
  const bool passes = one.verdict.status == catalog::health::passing;
  records.add({record_type::srv, address ? name_of(*address, datacenter, name.domain) : one.address(), address,
               port_for(name, one).value_or(0), passes ? one.record->passing_weight : one.record->warning_weight});
}

void add_service(record_set& records, const zone_name& name, record_type type, const services::view& view,
                 const config::service_settings& settings) {
  std::vector<const services::instance*> found;
  if (const auto choice = choose_service(name.prefix, view); choice.service != nullptr) {
    const auto is_longer_tag = [&](const std::string& tag) { return is_below(tag, choice.tags.front()); };
    for (const auto* one : choice.service->callable(catalog::health::warning)) {
      if (!one->has_tags(choice.tags)) {
        records.exists |= std::ranges::any_of(one->record->instance.tags, is_longer_tag);
      } else if (port_for(name, *one)) {
        found.push_back(one);
      }
    }
  }
  if (name.wants_nearest) keep_nearest(found, settings.position);
  for (const auto* one : found) {
    type == record_type::srv ? add_srv_record(records, *one, settings.datacenter, name)
                             : records.add_host(one->address());
  }
  if (!records.exists) records.exists = has_services_below(name.prefix, view);
}

void add_node(record_set& records, const zone_name& name, const services::view& view) {
  if (const auto* host = view.find_host(name.prefix)) records.add_host(host->address);
  if (!records.exists) records.exists = has_nodes_below(name.prefix, view);
}

/// Answers a reverse lookup with the nodes that have this address, or else with the services that have an instance
/// there. Muster owns no reverse zone, so it refuses an address that it does not know.
reply names_of_address(const config::ip_address& address, const services::view& view,
                       const config::service_settings& settings) {
  record_set records{record_type::ptr};
  const auto add = [&](std::string_view name, std::string_view branch) {
    const auto target = fmt::format("{}.{}.{}.{}", name, branch, settings.datacenter, settings.dns.domain);
    if (is_host_name(target) && !name.ends_with('.')) records.add({record_type::ptr, target});
  };
  const auto is_here = [&, usual = to_text(address)](const std::string& text) {
    return text == usual || (!address.is_version_4() && config::parse_ip_address(text) == address);
  };
  for (const auto& host : view.hosts) {
    if (is_here(host.value->address)) add(host.value->name, "node");
  }
  for (const auto* service : records.exists ? std::vector<const services::service*>{} : view.sorted()) {
    for (const auto& one : service->instances) {
      if (is_here(one.value.address())) add(service->name, "service");
    }
  }
  if (!records.exists) return {response_code::refused};
  return {response_code::no_error, settings.dns.domain, records.answers(), settings.dns.ttl_s};
}

}  // namespace

reply content_of(const zone_name& name, record_type type, const services::view& view,
                 const config::service_settings& settings) {
  using kind = zone_name::kind;
  record_set records{type};
  switch (name.meaning) {
    case kind::foreign: return {response_code::refused};
    case kind::reverse: return names_of_address(name.address, view, settings);
    case kind::missing: break;
    case kind::apex:
      records.add({record_type::soa, name.domain});
      records.add({record_type::ns, fmt::format("{}.{}", name_server_label, name.domain),
                   config::parse_ip_address(settings.dns.host)});
      break;
    case kind::name_server: records.add_host(settings.dns.host); break;
    case kind::branch: records.exists = true; break;
    case kind::address: records.add_address(name.address); break;
    case kind::service: add_service(records, name, type, view, settings); break;
    case kind::node: add_node(records, name, view); break;
  }
  return {records.exists ? response_code::no_error : response_code::no_such_name, name.domain, records.answers(),
          settings.dns.ttl_s};
}

}  // namespace muster::dns
