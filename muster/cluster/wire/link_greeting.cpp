#include "muster/cluster/wire/link_greeting.hpp"

#include <utility>

#include "muster/base/codec.hpp"
#include "muster/base/duration_text.hpp"

namespace muster::cluster {
namespace {

constexpr std::uint8_t records_bit = 0x01;  // always set, because 0.9.0 otherwise sends no records
constexpr std::uint8_t current_bit = 0x02;

}  // namespace

link_greeting greeting_of(const options& own) {
  const bool has_arbiter = !own.arbiter_record.empty();
  link_greeting out{.settings = {{"cluster.keep-majority", own.membership.keep_majority ? "true" : "false"},
                                 {"cluster.arbiter", has_arbiter ? own.arbiter_record : "none"}},
                    .is_current = true};
  if (own.membership.keep_majority) {
    out.settings["cluster.majority-delay"] = to_duration_text(own.membership.majority_delay);
    out.settings["the number of seeds"] = std::to_string(own.seeds.size());
  }
  if (has_arbiter) out.settings["cluster.arbiter.lease"] = to_duration_text(own.arbiter_lease);
  return out;
}

bytes encode(const link_greeting& greeting) {
  byte_writer out;
  out.u8(records_bit | (greeting.is_current ? current_bit : 0));
  out.size(greeting.settings.size());
  for (const auto& [name, value] : greeting.settings) {
    out.string(name);
    out.string(value);
  }
  return std::move(out).take();
}

link_greeting decode_link_greeting(byte_view input) {
  byte_reader in{input};
  const std::uint8_t flags = in.u8();
  link_greeting out{.is_current = (flags & current_bit) != 0};
  for (std::size_t left = in.count(/*item_bytes_min=*/2); left > 0 && !in.failed(); --left) {
    const std::string_view name = in.string();
    out.settings.emplace(name, in.string());
  }
  return in.failed() ? link_greeting{} : out;
}

std::vector<differing_setting> differences(const link_greeting& own, const link_greeting& other) {
  std::vector<differing_setting> out;
  for (const auto& [name, value] : own.settings) {
    const auto found = other.settings.find(name);
    if (found != other.settings.end() && found->second != value) out.push_back({name, value, found->second});
  }
  return out;
}

}  // namespace muster::cluster
