#include "muster/grid/dns/responder.hpp"

#include <algorithm>
#include <set>
#include "muster/base/ascii.hpp"

namespace muster::dns {
namespace {

constexpr std::uint16_t plain_datagram_bytes = 512;
constexpr std::size_t stream_bytes_max = 65'535;
constexpr std::size_t written_bytes_max = std::size_t{16} << 20U;
constexpr std::size_t entry_overhead_bytes = 512;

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

void add_address(std::set<record>& records, const config::ip_address& address, record_type wanted) {
  const auto type = address.is_version_4() ? record_type::a : record_type::aaaa;
  if (wanted == type || wanted == record_type::any) records.insert({.type = type, .address = address});
}

}  // namespace

bytes responder::answer(byte_view query, const config::ip_address& sender, carrier over, const services::view* view) {
  constexpr unsigned response_bit = 0x80;
  if (query.size() < header_bytes || (query[2] & response_bit) != 0) return {};
  auto asked = read_question(query);
  if (view == nullptr) asked.fault = response_code::server_failure;
  if (!is_in_any(settings_.dns.networks, sender)) asked.fault = response_code::refused;
  const std::size_t bytes_max =
      over == carrier::tcp ? stream_bytes_max
                           : std::clamp(asked.edns_bytes.value_or(0), plain_datagram_bytes, datagram_bytes_max);
  auto wire = asked.fault == response_code::no_error ? reply_to(asked, bytes_max, *view)
                                                     : write_reply(asked, {asked.fault}, bytes_max);
  std::copy_n(query.begin(), 2, wire.begin());  // the id
  return wire;
}

bytes responder::reply_to(const question& asked, std::size_t bytes_max, const services::view& view) {
  if (written_bytes_ > written_bytes_max) {
    kept_.clear();
    written_bytes_ = 0;
  }
  auto key = fmt::format("{} {} {:d}{:d}", static_cast<int>(asked.type), bytes_max, asked.wants_recursion,
                         asked.edns_bytes.has_value());
  const auto [entry, is_new] = kept_.try_emplace(key.append(asked.wire_name.begin(), asked.wire_name.end()));
  auto& kept = entry->second;
  if (is_new) kept.name = interpret(asked.name, settings_);
  const auto choice = choose_service(kept.name.prefix, view);
  const auto index = choice.service != nullptr ? choice.service->index : 0;
  auto& answers = kept.content.answers;
  if (std::exchange(kept.index, index) != index || is_new) {
    kept.content = content_of(kept.name, asked.type, choice);
    kept.by_first.assign(std::max<std::size_t>(answers.size(), 1), {});
    written_bytes_ += entry_overhead_bytes + 2 * sizeof(record) * answers.size();
  }
  const auto first = random_.below(kept.by_first.size());
  auto& wire = kept.by_first[first];
  if (wire.empty()) {
    wire = write_reply(asked, kept.content, bytes_max, first);
    written_bytes_ += wire.size();
  }
  return wire;
}

reply responder::content_of(const zone_name& name, record_type type, const service_choice& choice) const {
  using kind = zone_name::kind;
  if (name.meaning == kind::foreign) return {response_code::refused};
  std::set<record> records;
  if (name.meaning == kind::apex && type == record_type::soa) records.insert({type, name.domain});
  if (name.meaning == kind::address) add_address(records, name.address, type);
  bool exists = name.meaning != kind::missing && name.meaning != kind::service;
  bool has_addresses = false;
  std::set<record> aliases;
  const auto instances = choice.service != nullptr ? choice.service->callable(catalog::health::warning)
                                                   : std::vector<const services::instance*>{};
  for (const auto* one : instances) {
    const auto address = config::parse_ip_address(one->address());
    if (!one->has_tags(choice.tags) || !(address || is_host_name(one->address()))) continue;
    exists = true;
    has_addresses |= address.has_value();
    if (type == record_type::srv) {
      const bool passes = one->verdict.status == catalog::health::passing;
      records.insert({type, address ? name_of(*address, settings_.datacenter, name.domain) : one->address(), address,
                      one->port(), passes ? one->record->passing_weight : one->record->warning_weight});
    } else if (address) {
      add_address(records, *address, type);
    } else {
      aliases.insert({record_type::cname, one->address()});
    }
  }
  if (!has_addresses) records.merge(aliases);
  return {exists ? response_code::no_error : response_code::no_such_name,
          name.domain,
          {records.begin(), records.end()},
          settings_.dns.ttl_s};
}

}  // namespace muster::dns
