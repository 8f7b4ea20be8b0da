#include "muster/grid/dns/packet.hpp"

#include <ldns/ldns.h>
#include <algorithm>
#include <cstdbool>  // without it, ldns defines `bool` as a macro
#include <cstdlib>
#include <memory>
#include <set>
#include <span>
#include "muster/base/invariant.hpp"
#include "muster/grid/dns/zone.hpp"

namespace muster::dns {
namespace {

using packet_pointer = std::unique_ptr<ldns_pkt, decltype(&ldns_pkt_free)>;

ldns_rdf* name_field(const std::string& name) { return ldns_dname_new_frm_str(name.c_str()); }
ldns_rdf* name_field(const bytes& wire) { return ldns_rdf_new_frm_data(LDNS_RDF_TYPE_DNAME, wire.size(), wire.data()); }
ldns_rdf* short_field(std::uint16_t value) { return ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, value); }
ldns_rdf* long_field(std::uint32_t value) { return ldns_native2rdf_int32(LDNS_RDF_TYPE_INT32, value); }

std::vector<ldns_rdf*> fields_of(const record& content, std::uint32_t ttl_s) {
  constexpr std::uint32_t hour_s = 3600;  // for secondary servers, of which there are none
  switch (content.type) {
    case record_type::srv:
      return {short_field(1), short_field(content.weight), short_field(content.port), name_field(content.target)};
    case record_type::soa:
      return {name_field("ns." + content.target),
              name_field("hostmaster." + content.target),
              long_field(1),
              long_field(hour_s),
              long_field(hour_s),
              long_field(hour_s),
              long_field(ttl_s)};
    case record_type::a:
    case record_type::aaaa: {
      const auto octets = short_form(*content.address);
      return {ldns_rdf_new_frm_data(octets.size() == 4 ? LDNS_RDF_TYPE_A : LDNS_RDF_TYPE_AAAA, octets.size(),
                                    octets.data())};
    }
    default: return {name_field(content.target)};
  }
}

/// The packet owns the new record, and that owns `owner`.
ldns_rr* add_record(ldns_pkt* packet, ldns_pkt_section section, ldns_rdf* owner, record_type type) {
  auto* added = ldns_rr_new();
  ldns_rr_set_owner(added, owner);
  ldns_rr_set_type(added, static_cast<ldns_rr_type>(type));
  ldns_pkt_push_rr(packet, section, added);
  return added;
}

void add_records(ldns_pkt* packet, const question& asked, const reply& content, std::size_t count) {
  const auto add = [&](ldns_pkt_section section, ldns_rdf* owner, const record& one) {
    auto* added = add_record(packet, section, owner, one.type);
    ldns_rr_set_ttl(added, content.ttl_s);
    for (auto* field : fields_of(one, content.ttl_s)) {
      MUSTER_INVARIANT(field != nullptr, "the names in records are valid");
      ldns_rr_push_rdf(added, field);
    }
  };
  std::set<std::string_view> resolved;
  for (const auto& one : std::span{content.answers}.first(count)) {
    add(LDNS_SECTION_ANSWER, name_field(asked.wire_name), one);
    if (one.type != record_type::srv || !one.address || !resolved.insert(one.target).second) continue;
    add(LDNS_SECTION_ADDITIONAL, name_field(one.target),
        {.type = one.address->is_version_4() ? record_type::a : record_type::aaaa, .address = one.address});
  }
  if (content.answers.empty() && !content.zone.empty()) {
    add(LDNS_SECTION_AUTHORITY, name_field(content.zone), {record_type::soa, content.zone});
  }
}

bytes write_first(const question& asked, const reply& content, std::size_t count) {
  const packet_pointer owner{ldns_pkt_new(), ldns_pkt_free};
  auto* packet = owner.get();
  const auto code = static_cast<std::uint8_t>(content.code);
  ldns_pkt_set_qr(packet, true);
  ldns_pkt_set_aa(packet, !content.zone.empty());
  ldns_pkt_set_rd(packet, asked.wants_recursion);
  ldns_pkt_set_tc(packet, count < content.answers.size());
  ldns_pkt_set_rcode(packet, code % 16);
  if (asked.edns_bytes) {
    ldns_pkt_set_edns_udp_size(packet, datagram_bytes_max);
    ldns_pkt_set_edns_extended_rcode(packet, code / 16);
  }
  if (!asked.wire_name.empty()) {
    auto* repeated = add_record(packet, LDNS_SECTION_QUESTION, name_field(asked.wire_name), asked.type);
    ldns_rr_set_class(repeated, static_cast<ldns_rr_class>(asked.record_class));
  }
  add_records(packet, asked, content, count);
  std::uint8_t* wire = nullptr;
  std::size_t size = 0;
  const auto status = ldns_pkt2wire(&wire, packet, &size);
  MUSTER_INVARIANT(status == LDNS_STATUS_OK, "a reply can be written");
  wire[2] |= static_cast<std::uint8_t>(asked.opcode << LDNS_OPCODE_SHIFT);  // ldns has no name for most opcodes
  bytes out{wire, wire + size};
  std::free(wire);
  return out;
}

}  // namespace

question read_question(byte_view query) {
  question out{.fault = response_code::format_error,
               .opcode = static_cast<std::uint8_t>(LDNS_OPCODE_WIRE(query.data())),
               .wants_recursion = LDNS_RD_WIRE(query.data()) != 0};
  if (out.opcode != LDNS_PACKET_QUERY) return {response_code::not_implemented, out.opcode};
  // A query needs no records but its question and that of EDNS, so ldns gets no others to parse.
  const auto* header = query.data();
  if (LDNS_QDCOUNT(header) != 1 || LDNS_ANCOUNT(header) + LDNS_NSCOUNT(header) != 0 || LDNS_ARCOUNT(header) > 1) {
    return out;
  }
  ldns_pkt* packet = nullptr;
  if (ldns_wire2pkt(&packet, query.data(), query.size()) != LDNS_STATUS_OK) return out;
  const packet_pointer owner{packet, ldns_pkt_free};
  const auto* asked = ldns_rr_list_rr(ldns_pkt_question(packet), 0);
  const byte_view name{ldns_rdf_data(ldns_rr_owner(asked)), ldns_rdf_size(ldns_rr_owner(asked))};
  out.wire_name.assign(name.begin(), name.end());
  for (auto rest = name; rest.front() != 0; rest = rest.subspan(1U + rest.front())) {
    out.name.append(out.name.empty() ? "" : ".").append(rest.begin() + 1, rest.begin() + 1 + rest.front());
  }
  out.type = static_cast<record_type>(ldns_rr_get_type(asked));
  out.record_class = static_cast<std::uint16_t>(ldns_rr_get_class(asked));
  if (ldns_pkt_edns(packet)) out.edns_bytes = ldns_pkt_edns_udp_size(packet);
  const bool is_transfer = ldns_rr_get_type(asked) == LDNS_RR_TYPE_AXFR || ldns_rr_get_type(asked) == LDNS_RR_TYPE_IXFR;
  out.fault = out.record_class != LDNS_RR_CLASS_IN || is_transfer ? response_code::refused : response_code::no_error;
  if (ldns_pkt_edns_version(packet) != 0) out.fault = response_code::bad_version;
  return out;
}

bytes write_reply(const question& asked, const reply& content, std::size_t bytes_max, std::size_t first) {
  constexpr std::size_t record_bytes_min = 16;
  const auto& all = content.answers;
  const bool has_aliases = !all.empty() && all.front().type == record_type::cname;
  auto count = has_aliases ? 1 : std::min(all.size(), bytes_max / record_bytes_min + 1);
  reply rotated{content.code, content.zone, /*answers=*/{}, content.ttl_s};
  for (std::size_t i = 0; i < count; ++i) rotated.answers.push_back(all[(first + i) % all.size()]);
  while (true) {
    auto wire = write_first(asked, rotated, count);
    if (wire.size() <= bytes_max || count == 0) return wire;
    count = count * bytes_max / wire.size();
  }
}

}  // namespace muster::dns
