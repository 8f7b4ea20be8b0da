#include "muster/grid/locator/resolver.hpp"

#include <algorithm>
#include <utility>

#include <boost/container/small_vector.hpp>

#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/locator/balancing.hpp"
#include "muster/grid/locator/ice_encoding.hpp"
#include "muster/grid/locator/key_order.hpp"

namespace muster::grid::locator {

namespace {

using catalog::proxy_view;

locate_result unknown() noexcept { return {}; }
locate_result unavailable() noexcept { return {locate_result::status_code::unavailable, null_proxy}; }
locate_result found(byte_view proxy) noexcept { return {locate_result::status_code::found, proxy}; }

// The bytes that precede the endpoints in a dynamic group's proxy: identity "dummy", default facet, twoway, not secure,
// protocol 1.0, encoding 1.1. The identity does not matter, because clients take only the endpoints from this proxy.
constexpr std::uint8_t dummy_header[]{5, 'd', 'u', 'm', 'm', 'y', 0, 0, 0, 0, 1, 0, 1, 1};
constexpr std::size_t dummy_identity_bytes = 7;

// Combines the endpoints of several proxies in one proxy.
class endpoint_merger {
 public:
  explicit endpoint_merger(bytes& out) noexcept : out_{out} {}

  void add(const proxy_view& proxy) { proxies_.push_back(proxy); }

  [[nodiscard]] locate_result finish() {
    std::size_t endpoint_count = 0;
    for (const auto& proxy : proxies_) endpoint_count += proxy.endpoint_count;
    if (endpoint_count == 0) return unavailable();
    out_.clear();
    append(out_, dummy_header);
    append_size(out_, endpoint_count);
    for (const auto& proxy : proxies_) append(out_, proxy.endpoints);
    return found(out_);
  }

 private:
  bytes& out_;
  boost::container::small_vector<proxy_view, 8> proxies_;
};

// Copies `proxy` with all its options, but with the identity "dummy". This is the answer for a deployed adapter.
// It is also the answer for a deployed replica group if only one member is selected.
locate_result found_with_dummy_identity(const proxy_view& proxy, bytes& out) {
  out.clear();
  append(out, byte_view{dummy_header}.first(dummy_identity_bytes));
  ice_reader in{proxy.encoded};
  (void)in.string();  // name
  (void)in.string();  // category
  append(out, in.rest());
  return found(out);
}

// Whether the replica group exists only through registrations at run time. A group with a deployed member is not
// dynamic, even if no application defines the group itself.
bool is_dynamic(const catalog::replica_group& group) { return !group.is_deployed() && group.deployed_members.empty(); }

struct dynamic_member {
  const catalog::adapter* adapter{};

  [[nodiscard]] std::string_view id() const noexcept { return adapter->id(); }
};

// Returns the sorted members of a dynamic group, without those that fail the master's check. If all members fail,
// returns them all, because the fault may be the master's.
boost::container::small_vector<dynamic_member, 32> dynamic_members_of(const view& current,
                                                                      const catalog::replica_group& group) {
  boost::container::small_vector<dynamic_member, 32> members;
  for (const auto& member : group.members) {
    if (current.state.services().withdrawals.find(member.id()) == nullptr) members.push_back({&member});
  }
  if (members.empty()) {
    for (const auto& member : group.members) members.push_back({&member});
  }
  std::sort(members.begin(), members.end(),
            [](const auto& left, const auto& right) { return key_less(left.id(), right.id()); });
  return members;
}

locate_result merge_dynamic_members(const view& current, const catalog::replica_group& group, encoding requested,
                                    bytes& buffer, const member_preference& preference) {
  auto members = dynamic_members_of(current, group);
  apply_preference(members, preference);
  endpoint_merger merger{buffer};
  for (const auto& member : members) {
    const proxy_view proxy = catalog::trusted_view(member.adapter->proxy());
    if (supports_encoding(proxy, requested)) merger.add(proxy);
  }
  return merger.finish();
}

// Merges the members' endpoints into one proxy. An endpoint that several members publish, such as a load balancer's, is
// listed only once.
locate_result merge_deployed_members(std::span<const proxy_view> members, bytes& buffer) {
  if (members.size() == 1) return found_with_dummy_identity(members.front(), buffer);
  if (std::ranges::none_of(members, &proxy_view::has_endpoints)) return unavailable();
  static const auto dummy = catalog::encoded_proxy::indirect({"dummy", ""}, "");
  static const auto dummy_view = dummy.view();
  buffer.clear();
  catalog::append_merged(buffer, dummy_view, members);
  return found(buffer);
}

locate_result find_group(const view& current, const catalog::replica_group& group, encoding requested,
                         round_robin_counters* counters, prng& random, bytes& buffer,
                         const member_preference& preference) {
  if (is_dynamic(group)) return merge_dynamic_members(current, group, requested, buffer, preference);
  auto selected = select_members(group, current.activity, requested, counters, random, preference);
  auto answer = merge_deployed_members({selected.proxies.data(), selected.proxies.size()}, buffer);
  answer.to_activate = std::move(selected.to_activate);
  return answer;
}

locate_result find_deployed(const view& current, const catalog::descriptor::adapter_entry& adapter, encoding requested,
                            bytes& buffer) {
  if (const auto* active = current.activity.adapters.find(adapter.id)) {
    const proxy_view proxy = catalog::trusted_view(active->proxy());
    return !proxy.is_null() && supports_encoding(proxy, requested) ? found_with_dummy_identity(proxy, buffer)
                                                                   : unavailable();
  }
  auto answer = unavailable();
  if (current.activity.startability_of(adapter) != startability::none) {
    answer.to_activate.adapters.push_back(adapter.id);
  }
  return answer;
}

locate_result find_adapter_or_group(const view& current, std::string_view id, encoding requested,
                                    round_robin_counters* counters, prng& random, bytes& buffer,
                                    const member_preference& preference) {
  // A dynamic adapter's proxy is returned exactly as its server registered it, even if it does not support the
  // `requested` encoding.
  if (const auto* adapter = current.state.find_adapter(id); adapter != nullptr) return found(adapter->proxy());

  if (const auto* group = current.state.find_replica_group(id); group != nullptr) {
    locate_result answer = find_group(current, *group, requested, counters, random, buffer, preference);
    answer.is_group = true;
    return answer;
  }

  const auto* deployed = current.state.find_deployed_adapter(id);
  return deployed != nullptr ? find_deployed(current, deployed->entry, requested, buffer) : unknown();
}

}  // namespace

locate_result resolver::find_object(const view& current, catalog::identity_view id) noexcept {
  if (const builtin_object* builtin = current.builtins->find(id); builtin != nullptr) {
    return found(builtin->proxy.content());
  }
  if (const catalog::object* object = current.state.find_object(id); object != nullptr) return found(object->proxy());
  return unknown();
}

locate_result resolver::find_adapter(const view& current, std::string_view id, encoding requested, prng& random,
                                     bytes& buffer) {
  return find_adapter_or_group(current, id, requested, &counters_, random, buffer, /*preference=*/{});
}

locate_result resolver::find_adapter_again(const view& current, std::string_view id, encoding requested, prng& random,
                                           bytes& buffer, const member_preference& preference) {
  return find_adapter_or_group(current, id, requested, /*counters=*/nullptr, random, buffer, preference);
}

std::optional<std::string_view> resolver::filter_of(const view& current, std::string_view id) noexcept {
  const auto* group = current.state.find_replica_group(id);
  if (group == nullptr) return std::nullopt;
  return group->is_deployed() ? std::string_view{group->deployment->entry.filter} : std::string_view{};
}

std::vector<std::string> resolver::list_members(const view& current, std::string_view group, encoding requested,
                                                prng& random) {
  const auto& found = *current.state.find_replica_group(group);
  if (!is_dynamic(found)) return order_members(found, current.activity, requested, counters_, random);
  std::vector<std::string> ids;
  for (const auto& member : dynamic_members_of(current, found)) ids.emplace_back(member.id());
  return ids;
}

}  // namespace muster::grid::locator
