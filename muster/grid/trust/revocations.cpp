#include "muster/grid/trust/revocations.hpp"

#include <chrono>
#include <utility>

#include "muster/base/codec.hpp"
#include "muster/base/control_characters.hpp"

namespace muster::grid::trust {
namespace {

constexpr std::size_t certified_name_bytes_max = 64;  // RFC 5280, ub-common-name
constexpr std::chrono::milliseconds clock_lead_max = std::chrono::days{1};

}  // namespace

bool is_revoked(const revocations& list, const credential& certificate) {
  return includes(list, {certificate.name, certificate.made_ms});
}

bool includes(const revocations& list, const revocations::value_type& entry) {
  const auto found = list.find(entry.first);
  return found != list.end() && entry.second <= found->second;
}

result<void> check_entry(const revocations& list, const revocations::value_type& entry, std::int64_t now_ms) {
  const auto& [name, until_ms] = entry;
  if (name.empty() || name.size() > certified_name_bytes_max || has_control_character(name)) {
    return fail(errc::invalid_argument,
                "the name to revoke is invalid; it must have 1 to {} bytes, and no control character",
                certified_name_bytes_max);
  }
  if (until_ms <= 0 || until_ms > now_ms + clock_lead_max.count()) {
    return fail(
        errc::invalid_argument,
        "the revocation was rejected, because its time must be after 1970 and at most a day ahead; check the clocks");
  }
  if (list.size() < revocations_max || list.contains(name)) return {};
  return fail(errc::limit_exceeded,
              "the revocation was rejected, because a grid can revoke at most {} names; replace the grid's certificate "
              "authority (CA) instead",
              revocations_max);
}

std::vector<std::string> merge(revocations& list, const revocations& offered, std::int64_t now_ms) {
  std::vector<std::string> changed;
  for (const auto& entry : offered) {
    if (includes(list, entry) || !check_entry(list, entry, now_ms)) continue;
    list[entry.first] = entry.second;
    changed.push_back(entry.first);
  }
  return changed;
}

bytes encode_revocations(const revocations& list) {
  byte_writer out;
  out.size(list.size());
  for (const auto& [name, until_ms] : list) {
    out.string(name);
    out.size(static_cast<std::uint64_t>(until_ms));
  }
  return std::move(out).take();
}

revocations decode_revocations(byte_view content) {
  byte_reader in{content};
  revocations out;
  for (auto left = in.count(); left != 0 && !in.failed(); --left) {
    auto& until_ms = out[std::string{in.string()}];
    until_ms = static_cast<std::int64_t>(in.size());
  }
  return in.failed() ? revocations{} : out;
}

}  // namespace muster::grid::trust
