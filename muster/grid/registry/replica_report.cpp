#include "muster/grid/registry/replica_report.hpp"

#include <cstdint>
#include <utility>

#include "muster/base/codec.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"

namespace muster::registry {
namespace {

constexpr std::uint8_t endpoints_version = 1;

void put_texts(byte_writer& out, const std::map<std::string, std::string>& by_name) {
  out.size(by_name.size());
  for (const auto& [name, text] : by_name) {
    out.string(name);
    out.string(text);
  }
}

void get_texts(byte_reader& in, std::map<std::string, std::string>& by_name) {
  for (auto left = in.count(); left != 0 && !in.failed(); --left) {
    auto& text = by_name[std::string{in.string()}];
    text = in.string();
  }
}

void put_members(byte_writer& out, const replica_report& endpoints) {
  put_texts(out, endpoints.slaves);
  const auto& roster = endpoints.roster;
  out.size(static_cast<std::uint64_t>(roster.started_ms));
  out.size(roster.lost.size());
  for (const auto& [name, since_ms] : roster.lost) {
    out.string(name);
    out.size(static_cast<std::uint64_t>(since_ms));
  }
  out.size(roster.forgotten.size());
  for (const auto& name : roster.forgotten) out.string(name);
  const bool needs_full_slaves = !endpoints.full_slaves.empty() || !endpoints.rollout_waits.empty();
  const bool needs_tail = !endpoints.undecided_tail.empty() || needs_full_slaves;
  const bool has_more = !endpoints.revoked.empty() || needs_tail;
  if (!endpoints.disputes.empty() || has_more) put_texts(out, endpoints.disputes);
  if (has_more) out.blob(trust::encode_revocations(endpoints.revoked));
  if (needs_tail) out.string(endpoints.undecided_tail);
  if (needs_full_slaves) out.size(endpoints.full_slaves.size());
  for (const auto& name : endpoints.full_slaves) out.string(name);
  if (!endpoints.rollout_waits.empty()) put_texts(out, endpoints.rollout_waits);
}

void get_members(byte_reader& in, replica_report& out) {
  get_texts(in, out.slaves);
  out.roster.started_ms = static_cast<std::int64_t>(in.size());
  for (auto left = in.count(); left != 0 && !in.failed(); --left) {
    auto& since_ms = out.roster.lost[std::string{in.string()}];
    since_ms = static_cast<std::int64_t>(in.size());
  }
  for (auto left = in.count(); left != 0 && !in.failed(); --left) out.roster.forgotten.emplace_back(in.string());
  get_texts(in, out.disputes);
  out.revoked = trust::decode_revocations(in.blob());
  out.undecided_tail = in.string();
  for (auto left = in.count(); left != 0 && !in.failed(); --left) out.full_slaves.emplace_back(in.string());
  get_texts(in, out.rollout_waits);
}

}  // namespace

bytes encode(const replica_report& endpoints) {
  byte_writer out;
  out.u8(endpoints_version);
  out.string(endpoints.published.name);
  out.string(endpoints.host);
  for (const auto* proxy : {&endpoints.published.client, &endpoints.published.server, &endpoints.published.internal,
                            &endpoints.published.session_manager, &endpoints.published.admin_session_manager}) {
    out.blob(proxy->content());
  }
  out.u8(endpoints.published.has_user_account_mapper ? 1 : 0);
  if (const auto& condition = endpoints.condition; !condition.version.empty()) {
    for (const auto& text : {condition.version, to_text(condition.disk), to_text(condition.certificate)})
      out.string(text);
    out.u64(endpoints.driven_rollouts.size());
    for (const auto key : endpoints.driven_rollouts) out.u64(key);
    out.u8(endpoints.pauses_removal ? 1 : 0);
    out.string(endpoints.url);
    for (const auto& user : endpoints.rollout_users) out.string(user);
    const bool has_members = !endpoints.slaves.empty() || endpoints.roster.started_ms != 0 ||
                             !endpoints.disputes.empty() || !endpoints.revoked.empty() ||
                             !endpoints.undecided_tail.empty() || !endpoints.full_slaves.empty() ||
                             !endpoints.rollout_waits.empty();
    if (endpoints.refuses_changes || has_members) out.u8(endpoints.refuses_changes ? 1 : 0);
    if (has_members) put_members(out, endpoints);
  }
  return std::move(out).take();
}

result<replica_report> decode_replica_report(byte_view input) {
  byte_reader in{input};
  replica_report endpoints;
  if (const auto version = in.u8(); version < endpoints_version) {
    return fail(errc::corrupt, "the encoded endpoints of a replica are corrupt: the format version is missing");
  }
  endpoints.published.name = in.string();
  endpoints.host = in.string();
  for (auto* proxy : {&endpoints.published.client, &endpoints.published.server, &endpoints.published.internal,
                      &endpoints.published.session_manager, &endpoints.published.admin_session_manager}) {
    auto decoded = catalog::encoded_proxy::read(in.blob());
    if (in.failed()) break;
    if (!decoded) return fail(std::move(decoded).error());
    *proxy = std::move(*decoded);
  }
  endpoints.published.has_user_account_mapper = in.u8() != 0;
  if (in.failed()) return fail(errc::corrupt, "the encoded endpoints of a replica are truncated");
  auto& condition = endpoints.condition;  // if an older release omits these strings, they are read as empty
  condition = {std::string{in.string()}, node_protocol::parse_disk_warning(in.string()),
               node_protocol::parse_certificate_warning(in.string())};
  for (auto count = in.u64(); count != 0 && !in.failed(); --count) endpoints.driven_rollouts.push_back(in.u64());
  endpoints.pauses_removal = in.u8() != 0;
  endpoints.url = in.string();
  while (!in.failed() && !in.at_end() && endpoints.rollout_users.size() < endpoints.driven_rollouts.size()) {
    endpoints.rollout_users.emplace_back(in.string());
  }
  endpoints.refuses_changes = in.u8() != 0;
  get_members(in, endpoints);
  return endpoints;
}

catalog::encoded_proxy client_endpoints_in(byte_view report) {
  return decode_replica_report(report).value_or(replica_report{}).published.client;
}

}  // namespace muster::registry
