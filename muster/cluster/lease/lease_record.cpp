#include "muster/cluster/lease/lease_record.hpp"

#include <algorithm>
#include <locale>
#include <sstream>

#include "muster/cluster/options.hpp"

namespace muster::cluster {

std::string to_text(const lease_record& content) {
  auto text = fmt::format("muster-roster 1\nstamp {}\n", content.stamp.value());
  // Name the oldest active node in a "holder" line. The line is only for operators: Kubernetes shows this name as the
  // Lease's holder.
  const auto oldest = std::ranges::find(content.entries, false, &lease_record::entry::is_evicted);
  if (oldest != content.entries.end()) text += fmt::format("holder {}\n", oldest->node.name);
  if (content.is_new) text += "new\n";
  if (content.has_roll_call) text += "roll-call\n";
  for (const auto& entry : content.entries) {
    text += fmt::format("{} {} {} {} {}\n", entry.is_evicted ? "evicted" : "active", entry.node.name,
                        entry.node.incarnation.value(), entry.stamp.value(), entry.lease.count());
  }
  return text;
}

std::optional<lease_record> parse_lease_record(std::string_view text) {
  std::istringstream words{std::string{text}};
  words.imbue(std::locale::classic());
  const auto next = [&]<typename T>(T value) {
    words >> value;
    return value;
  };
  lease_record content;
  for (std::string keyword, rest; words >> keyword; std::getline(words, rest)) {
    if (keyword == "stamp") content.stamp = lease_record_stamp{next(std::uint64_t{})};
    if (keyword == "new") content.is_new = true;
    if (keyword == "roll-call") content.has_roll_call = true;
    if (keyword != "active" && keyword != "evicted") continue;
    auto& entry = content.entries.emplace_back();
    entry.is_evicted = keyword == "evicted";
    entry.node.name = next(std::string{});
    entry.node.incarnation = node_incarnation{next(std::uint64_t{})};
    entry.stamp = lease_record_stamp{next(std::uint64_t{})};
    entry.lease = std::chrono::milliseconds{next(std::uint32_t{})};
    if (entry.lease < arbiter_lease_least || entry.lease > arbiter_lease_most) return std::nullopt;
  }
  // Validate the text by writing the lease record back and comparing. This detects a different version, unknown lines,
  // malformed numbers and missing fields.
  if (to_text(content) != text) return std::nullopt;
  return content;
}

}  // namespace muster::cluster
