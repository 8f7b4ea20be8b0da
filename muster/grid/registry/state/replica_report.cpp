#include "muster/grid/registry/state/replica_report.hpp"

#include <array>
#include <utility>

#include "muster/base/record_codec.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"

namespace muster::grid::registry {
namespace {

constexpr std::uint8_t report_format = 1;

auto proxies_of(auto& replica) {
  return std::array{&replica.client, &replica.server, &replica.internal, &replica.session_manager,
                    &replica.admin_session_manager};
}

struct report_writer : record_writer<report_writer> {
  using record_writer::put;

  void put(const trust::revocations& revoked) { put(trust::encode_revocations(revoked)); }
  // The map of lost agents has the type of the revocations, but not their encoding.
  void put(const services::agents::known_agents_summary& known_agents) {
    put(known_agents.started_ms);
    record_writer::put(known_agents.lost);
    put(known_agents.forgotten);
  }
  void put(const std::vector<driven_rollout>& rollouts) {
    std::map<std::string, std::string> waits;
    for (const auto& one : rollouts) {
      if (!one.wait.empty()) waits[one.id] = one.wait;
    }
    put(waits);
  }

  void put_head(const replica_report& report) {
    put(report_format);
    put(report.published.name);
    put(report.host);
    for (const auto* proxy : proxies_of(report.published)) out_.blob(proxy->content());
    put(report.published.has_user_account_mapper);
    put(report.condition.version);
    put(to_text(report.condition.disk));
    put(to_text(report.condition.certificate));
    const auto rows = report.updated_rows();
    out_.u64(rows.size());
    for (const auto row : rows) out_.u64(row);
    put(report.pauses_removal);
    put(report.url);
    for (const auto& one : report.rollouts) {
      if (one.row_key != 0) put(one.user);
    }
  }
};

/// Reading beyond the end of the input gives zeros and empty texts.
struct report_reader : record_reader<report_reader> {
  using record_reader::get;
  using record_reader::record_reader;

  void get(trust::revocations& revoked) { revoked = trust::decode_revocations(in_.blob()); }
  void get(services::agents::known_agents_summary& known_agents) {
    get(known_agents.started_ms);
    record_reader::get(known_agents.lost);
    get(known_agents.forgotten);
  }
  void get(std::vector<driven_rollout>& rollouts) {
    std::map<std::string, std::string> waits;
    get(waits);
    for (const auto& [id, wait] : waits) rollouts.push_back({.id = id, .wait = wait});
  }
  void get(report_tail& tail) {
    boost::pfr::for_each_field(tail, [this](auto& member) {
      if (!in_.failed() && !in_.at_end()) this->get(member);
    });
  }

  result<void> get_head(replica_report& report) {
    if (in_.u8() < report_format) {
      return fail(errc::corrupt, "the encoded endpoints of a replica are corrupt: the format version is missing");
    }
    get(report.published.name);
    get(report.host);
    for (auto* proxy : proxies_of(report.published)) {
      auto decoded = catalog::encoded_proxy::read(in_.blob());
      if (in_.failed()) break;
      if (!decoded) return fail(std::move(decoded).error());
      *proxy = std::move(*decoded);
    }
    get(report.published.has_user_account_mapper);
    if (in_.failed()) return fail(errc::corrupt, "the encoded endpoints of a replica are truncated");
    // Only a report of the first release ends here. An empty version means that a replica has not announced its own
    // yet.
    report.condition.version = in_.at_end() ? "0.1.0" : in_.string();
    report.condition.disk = node::protocol::parse_disk_warning(in_.string());
    report.condition.certificate = node::protocol::parse_certificate_warning(in_.string());
    for (auto left = in_.u64(); left != 0 && !in_.failed(); --left) report.rollouts.push_back({.row_key = in_.u64()});
    get(report.pauses_removal);
    get(report.url);
    for (auto& one : report.rollouts) get(one.user);
    return {};
  }
};

}  // namespace

std::vector<std::uint64_t> replica_report::updated_rows() const {
  std::vector<std::uint64_t> out;
  for (const auto& one : rollouts) {
    if (one.row_key != 0) out.push_back(one.row_key);
  }
  return out;
}

bytes encode(const replica_report& report) {
  report_writer out;
  out.put_head(report);
  out.put<report_tail>(report);
  return std::move(out).take();
}

result<replica_report> decode_replica_report(byte_view input) {
  report_reader in{input};
  replica_report report;
  if (auto head = in.get_head(report); !head) return fail(std::move(head).error());
  in.get(static_cast<report_tail&>(report));
  return report;
}

catalog::encoded_proxy client_endpoints_in(byte_view report) {
  return decode_replica_report(report).value_or(replica_report{}).published.client;
}

}  // namespace muster::grid::registry
