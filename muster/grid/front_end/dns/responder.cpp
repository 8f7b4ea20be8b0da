#include "muster/grid/front_end/dns/responder.hpp"

#include <algorithm>
#include <chrono>
#include <functional>

namespace muster::grid::front_end::dns {
namespace {

constexpr std::size_t stream_bytes_max = 65'535;
constexpr std::size_t written_bytes_max = std::size_t{16} << 20U;
constexpr std::size_t entry_overhead_bytes = 512;
constexpr std::size_t aliases_max = 8;
constexpr duration sweep_interval = std::chrono::minutes{1};

bool is_query(byte_view message) {
  constexpr unsigned response_bit = 0x80;
  return message.size() >= header_bytes && (message[2] & response_bit) == 0;
}

bytes with_id_of(byte_view query, bytes wire) {
  std::copy_n(query.begin(), 2, wire.begin());
  return wire;
}

/// Whether a query of this type follows CNAME records (RFC 1034, section 4.3.2, step 3a).
bool follows_aliases(record_type type) { return type != record_type::cname && type != record_type::any; }

bool reads_hosts(const zone_name& name) {
  return name.meaning == zone_name::kind::node || name.meaning == zone_name::kind::reverse;
}

reply_limits limits_of(const question& asked, carrier over) {
  const std::size_t bytes_max =
      over == carrier::tcp ? stream_bytes_max
                           : std::clamp(asked.edns_bytes.value_or(0), plain_datagram_bytes, datagram_bytes_max);
  reply_limits limits{bytes_max};
  // Decide whether a reply that is too long gets the truncation bit, or is shortened silently.
  // - Address replies are shortened silently, because HAProxy discards truncated ones and does not try TCP.
  // - SRV replies over UDP get the bit, so that clients can fetch all instances over TCP. HAProxy accepts those.
  // - SRV queries with EDNS and 512 bytes, HAProxy's default, are the exception. They may come through dnsmasq, which
  //   empties truncated replies.
  const bool is_srv = asked.type == record_type::srv;
  const bool offers_no_more_room = asked.edns_bytes == plain_datagram_bytes && !asked.accepts_dnssec;
  if (!is_srv || over == carrier::tcp || offers_no_more_room) limits.selection_bytes_max = bytes_max;
  // Send less to recursive resolvers, which always set the DNSSEC OK bit (RFC 4035, section 3.2.1). BIND fails on more
  // than 100 records of a type. Addresses must still fit into a plain datagram after the resolver has put aliases
  // before them.
  if (asked.accepts_dnssec) {
    constexpr std::size_t aliases_bytes = 112;
    limits.selection_answers_max = 100;
    if (!is_srv) limits.selection_bytes_max = plain_datagram_bytes - aliases_bytes;
  }
  return limits;
}

}  // namespace

bytes server_failure(byte_view query) {
  if (!is_query(query)) return {};
  return with_id_of(query, write_reply(read_question(query), {response_code::server_failure}));
}

bool is_negative(byte_view reply) {
  if (reply.size() < header_bytes) return false;
  const auto code = static_cast<response_code>(reply[3] & 0x0fU);
  return code == response_code::no_such_name || (code == response_code::no_error && answer_count(reply) == 0);
}

bytes responder::answer(byte_view query, const config::ip_address& sender, carrier over, const services::view* view) {
  if (!is_query(query)) return {};
  auto& kept = kept_query_for(query);
  auto fault = view != nullptr ? kept.asked.fault : response_code::server_failure;
  if (!is_in_any(settings_.dns.networks, sender)) fault = response_code::refused;
  if (fault != response_code::no_error) return with_id_of(query, write_reply(kept.asked, {fault}));
  return with_id_of(query, reply_to(kept, sender, over, *view));
}

responder::kept_query& responder::kept_query_for(byte_view query) {
  limit_memory();
  query_key_.assign(reinterpret_cast<const char*>(query.data()) + 2, query.size() - 2);
  const auto [entry, is_new] = queries_.try_emplace(query_key_);
  if (is_new) {
    entry->second.asked = read_question(query);
    written_bytes_ += entry_overhead_bytes + 4 * query.size();
  }
  return entry->second;
}

const lookups& responder::lookups_of(byte_view query, const config::ip_address& sender, const services::view& view) {
  static const lookups none;
  if (!is_query(query) || !is_in_any(settings_.dns.networks, sender)) return none;
  auto& kept = kept_query_for(query);
  if (kept.asked.fault != response_code::no_error) return none;
  if (std::exchange(kept.view_index, view.index) != view.index) kept.reads = find_lookups(kept.asked, view);
  return kept.reads;
}

lookups responder::find_lookups(const question& asked, const services::view& view) {
  lookups out;
  std::set<std::string> names{asked.name};
  for (std::size_t depth = 0; depth <= aliases_max && !names.empty(); ++depth) {
    for (const auto& name : std::exchange(names, {})) {
      const auto& kept = kept_for(name, asked.type, view);
      if (reads_hosts(kept.name)) out.nodes.insert(kept.name.prefix);
      if (kept.name.meaning == zone_name::kind::service) {
        for (const auto service : service_names_in(kept.name.prefix, view)) {
          if (!service.empty()) out.services.emplace(service);
        }
        if (auto [service, tags] = choose_service(kept.name.prefix, view); service != nullptr) {
          services::wake_request wanted{service->name, std::move(tags)};
          if (!instances_to_wake(wanted, view).empty()) out.asleep.insert(std::move(wanted));
        }
      }
      if (!kept.content.is_alias() || !follows_aliases(asked.type)) continue;
      for (const auto& alias : kept.content.answers) names.insert(alias.target);
    }
  }
  return out;
}

void responder::forget_unused(instant now) {
  if (now < sweep_at_) return;
  sweep_at_ = now + sweep_interval;
  queries_.clear();  // clear these too, because they point to the cached replies
  std::erase_if(kept_, [](const auto& entry) { return !entry.second.is_used; });
  for (auto& [key, kept] : kept_) kept.is_used = false;
}

void responder::limit_memory() {
  if (written_bytes_ <= written_bytes_max) return;
  queries_.clear();
  kept_.clear();
  written_bytes_ = 0;
}

responder::kept_reply& responder::kept_for(std::string key, std::string_view name, record_type type,
                                           const services::view& view) {
  const auto [entry, is_new] = kept_.try_emplace(std::move(key));
  auto& kept = entry->second;
  if (is_new) {
    const auto reverse = type == record_type::ptr ? interpret_reverse(name) : std::nullopt;
    kept.name = reverse ? *reverse : interpret(name, settings_);
  }
  refresh(kept, type, view);
  return kept;
}

void responder::refresh(kept_reply& kept, record_type type, const services::view& view) {
  kept.is_used = true;
  const bool is_new = kept.by_first.empty();
  const bool is_node = kept.name.meaning == zone_name::kind::node;
  const auto* service = reads_hosts(kept.name) ? nullptr : choose_service(kept.name.prefix, view).service;
  const std::pair indexes{service != nullptr ? service->index : 0, view.catalog_index};
  // The catalog's index matters only for reverse lookups and for names without records, because only those depend on
  // other services. A node has no index, so its records are always rebuilt.
  const bool reads_catalog = kept.content.answers.empty() || kept.name.meaning == zone_name::kind::reverse;
  const bool is_current = reads_catalog ? kept.indexes == indexes : kept.indexes.first == indexes.first;
  if (is_current && !is_new && !is_node) return;
  kept.indexes = indexes;
  const auto count_before = kept.content.answers.size();
  if (!update_content(kept.content, kept.sources, kept.name, type, view, settings_) && !is_new) return;
  const auto count = kept.content.answers.size();
  kept.by_first.assign(std::max<std::size_t>(count, 1), {});
  written_bytes_ += entry_overhead_bytes + 3 * sizeof(record) * (count - std::min(count, count_before));
}

const responder::kept_reply& responder::kept_for(std::string_view name, record_type type, const services::view& view) {
  if (name.ends_with('.')) name.remove_suffix(1);  // an instance's host name may end with a dot
  return kept_for(fmt::format("name {} {}", static_cast<int>(type), name), name, type, view);
}

bytes responder::reply_to(kept_query& query, const config::ip_address& sender, carrier over,
                          const services::view& view) {
  const auto& asked = query.asked;
  const auto limits = limits_of(asked, over);
  auto*& known = query.replies.at(static_cast<std::size_t>(over));
  if (known == nullptr) {
    auto key =
        fmt::format("{} {} {:d}{:d}{:d}{:d}", static_cast<int>(asked.type), limits.bytes_max, asked.wants_recursion,
                    asked.edns_bytes.has_value(), asked.accepts_dnssec, limits.selection_bytes_max > limits.bytes_max);
    key.append(asked.wire_name.begin(), asked.wire_name.end());
    known = &kept_for(std::move(key), asked.name, asked.type, view);
  } else {
    refresh(*known, asked.type, view);
  }
  auto& kept = *known;
  if (kept.content.is_alias() && follows_aliases(asked.type)) return follow_aliases(asked, kept.content, limits, view);
  const auto wire_from = [&](std::size_t first) -> const bytes& {
    auto& wire = kept.by_first[first];
    if (wire.empty()) {
      wire = write_reply(asked, kept.content, limits, first);
      written_bytes_ += wire.size();
    }
    return wire;
  };
  const bool is_partial_srv = asked.type == record_type::srv && over == carrier::udp &&
                              answer_count(wire_from(0)) < kept.content.answers.size();
  return wire_from(is_partial_srv ? first_for_sender(kept, sender) : random_.below(kept.by_first.size()));
}

bytes responder::follow_aliases(const question& asked, const reply& start, const reply_limits& limits,
                                const services::view& view) {
  std::vector<std::string> aliases;
  for (const auto* content = &start; aliases.size() <= aliases_max;) {
    const auto first = random_.below(std::max<std::size_t>(content->answers.size(), 1));
    const auto* next = content->is_alias() ? &kept_for(content->answers[first].target, asked.type, view) : nullptr;
    // Stop at the last name in Muster's zones. The reply gets that name's response code (RFC 6604, section 3).
    if (next == nullptr || next->name.meaning == zone_name::kind::foreign) {
      return write_reply(asked, *content, limits, first, aliases);
    }
    aliases.push_back(content->answers[first].target);
    content = &next->content;
  }
  return write_reply(asked, {response_code::server_failure});  // too many aliases, most likely a CNAME loop
}

/// Chooses the first record of an SRV answer that has room for only some instances. For each sender, the choice rotates
/// slowly and starts at the same record on all replicas. This is for HAProxy, which drops a server as soon as its
/// record is missing, and needs further queries to resolve the replacement.
std::size_t responder::first_for_sender(kept_reply& kept, const config::ip_address& sender) {
  constexpr std::size_t queries_per_step = 16;
  constexpr std::size_t sender_bytes = 64;
  const auto count = kept.by_first.size();
  const auto start = std::hash<std::string>{}({sender.octets.begin(), sender.octets.end()}) % count;
  const auto [entry, is_new] = kept.progress_by_sender.try_emplace(sender, start * queries_per_step);
  if (is_new) written_bytes_ += sender_bytes;
  entry->second = (entry->second + 1) % (count * queries_per_step);
  return entry->second / queries_per_step;
}

}  // namespace muster::grid::front_end::dns
