#include "muster/grid/front_end/dns/content.hpp"

#include <algorithm>
#include <functional>
#include <ranges>
#include <set>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/base/named_ports.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::front_end::dns {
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

bool matches(const record& one, record_type wanted) { return wanted == one.type || wanted == record_type::any; }

/// The key by which the answers are sorted.
std::pair<std::size_t, record> order_of(const record& one) {
  const auto text =
      fmt::format("{} {} {}", one.target, one.port, fmt::join(one.address.value_or(config::ip_address{}).octets, "."));
  return {std::hash<std::string>{}(text), one};
}

record address_record(const config::ip_address& address) {
  return {.type = address.is_version_4() ? record_type::a : record_type::aaaa, .address = address};
}

/// Collects the DNS records of one name that match the query's record type.
class record_set {
 public:
  explicit record_set(record_type wanted) : wanted_{wanted} {}

  /// The name exists, even if it has no record of the wanted type.
  bool exists{false};

  void add(const record& one) {
    exists = true;
    has_addresses_ |= one.type == record_type::a || one.type == record_type::aaaa;
    if (matches(one, wanted_)) records_.insert(order_of(one));
  }
  /// Adds an address record for an IP address, or a CNAME for a host name. Any other text is ignored.
  void add_host(const std::string& host) {
    if (const auto address = config::parse_ip_address(host)) return add(address_record(*address));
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

bool is_callable(const services::instance& one) {
  return !one.address().empty() && one.verdict.status != catalog::health::critical;
}

/// Returns nullopt if `name` does not select the instance. Only the instances of the lowest rank are listed. If the
/// name asks for the nearest ones, those with the status `warning` count only if none is passing.
std::optional<record_sources::rank> rank_of(const services::instance& one, const zone_name& name,
                                            const record_sources& sources, const daemon::service_settings& settings) {
  if (!is_callable(one) || !one.has_tags(sources.tags) || !port_for(name, one)) return std::nullopt;
  if (!name.wants_nearest) return record_sources::rank{};
  return record_sources::rank{one.verdict.status, distance_between(settings.position, one)};
}

/// Returns the instance's SRV record or address record. An instance with a host name has no address record.
std::optional<record> record_of(const services::instance& one, const zone_name& name, record_type type,
                                std::string_view datacenter) {
  const auto address = config::parse_ip_address(one.address());
  if (type != record_type::srv) return address.transform(address_record);
  if (!address && !is_host_name(one.address())) return std::nullopt;
  const bool passes = one.verdict.status == catalog::health::passing;
  return record{record_type::srv, address ? name_of(*address, datacenter, name.domain) : one.address(), address,
                port_for(name, one).value_or(0), passes ? one.record->passing_weight : one.record->warning_weight};
}

void add_service(record_set& records, record_sources& sources, const zone_name& name, record_type type,
                 const services::view& view, const daemon::service_settings& settings) {
  if (auto [service, tags] = choose_service(name.prefix, view); service != nullptr) {
    sources = {service->instances, std::move(tags)};
  }
  const auto is_longer_tag = [&](const std::string& tag) { return is_below(tag, sources.tags.front()); };
  std::map<record_sources::rank, std::vector<const services::instance*>> by_rank;
  for (const auto& entry : sources.instances) {
    const auto& one = entry.value;
    if (const auto rank = rank_of(one, name, sources, settings)) {
      by_rank[*rank].push_back(&one);
    } else if (is_callable(one) && !one.has_tags(sources.tags)) {
      records.exists |= std::ranges::any_of(one.record->instance.tags, is_longer_tag);
    }
  }
  if (!by_rank.empty()) sources.best = by_rank.begin()->first;
  for (const auto* one : by_rank[sources.best]) {
    if (const auto own = record_of(*one, name, type, settings.datacenter)) {
      records.add(*own);
      ++sources.listed;
      if (matches(*own, type)) ++sources.counts[*own];
    } else if (type != record_type::srv) {
      records.add_host(one->address());
    }
  }
  if (!records.exists) records.exists = has_services_below(name.prefix, view);
}

/// Applies the changes of a service's instances to its answers, and returns whether any answer has changed. Returns
/// nullopt, and leaves `answers` alone, if they must be built again. That is the case if no instance is listed before
/// or after the change, because aliases, more distant instances or another response code then take their place.
std::optional<bool> follow_service(std::vector<record>& answers, record_sources& sources, const zone_name& name,
                                   record_type type, const services::view& view,
                                   const daemon::service_settings& settings) {
  constexpr std::size_t steps_max = 256;  // each step moves the records behind it
  if (sources.listed == 0) return std::nullopt;
  const auto choice = choose_service(name.prefix, view);
  if (choice.service == nullptr || choice.tags != sources.tags) return std::nullopt;
  std::map<record, int> steps;
  bool has_nearer = false;
  const auto count = [&](const catalog::named<services::instance>* entry, int step) {
    const auto rank = entry != nullptr ? rank_of(entry->value, name, sources, settings) : std::nullopt;
    has_nearer |= rank && *rank < sources.best;
    const auto own = rank == sources.best ? record_of(entry->value, name, type, settings.datacenter) : std::nullopt;
    if (own) sources.listed += step;
    if (own && matches(*own, type)) steps[*own] += step;
  };
  deployment::observation::for_each_difference(sources.instances, choice.service->instances,
                                               [&](const auto* before, const auto* after) {
                                                 count(before, -1);
                                                 count(after, 1);
                                               });
  sources.instances = choice.service->instances;
  std::erase_if(steps, [](const auto& entry) { return entry.second == 0; });
  if (has_nearer || sources.listed == 0 || steps.size() > steps_max) return std::nullopt;
  bool has_changed = false;
  for (const auto& [one, step] : steps) {
    const int total = sources.counts[one] += step;
    has_changed |= total == step || total == 0;  // otherwise another instance gives the same record
    const auto position = std::ranges::lower_bound(answers, order_of(one), {}, order_of);
    if (total == step) answers.insert(position, one);
    if (total != 0) continue;
    answers.erase(position);
    sources.counts.erase(one);
  }
  return has_changed;
}

void add_node(record_set& records, const zone_name& name, const services::view& view) {
  if (const auto* host = view.find_host(name.prefix)) records.add_host(host->address);
  if (!records.exists) records.exists = has_nodes_below(name.prefix, view);
}

/// Answers a reverse lookup with the nodes that have this address, or else with the services that have an instance
/// there. Muster owns no reverse zone, so it refuses an address that it does not know.
reply names_of_address(const config::ip_address& address, const services::view& view,
                       const daemon::service_settings& settings) {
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

reply content_of(record_sources& sources, const zone_name& name, record_type type, const services::view& view,
                 const daemon::service_settings& settings) {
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
    case kind::address: records.add(address_record(name.address)); break;
    case kind::service: add_service(records, sources, name, type, view, settings); break;
    case kind::node: add_node(records, name, view); break;
  }
  return {records.exists ? response_code::no_error : response_code::no_such_name, name.domain, records.answers(),
          settings.dns.ttl_s};
}

}  // namespace

bool update_content(reply& content, record_sources& sources, const zone_name& name, record_type type,
                    const services::view& view, const daemon::service_settings& settings) {
  if (const auto changed = follow_service(content.answers, sources, name, type, view, settings)) return *changed;
  sources = {};
  const auto before = std::exchange(content, content_of(sources, name, type, view, settings));
  return content != before;
}

}  // namespace muster::grid::front_end::dns
