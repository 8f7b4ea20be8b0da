#include <map>

#include <gtest/gtest.h>

#include "muster/cluster/wire/guest_signals.hpp"
#include "tests/support/golden.hpp"

namespace muster::cluster::guests {
namespace {

const actor_node sample_member{"A", node_incarnation{5}};

TEST(a_signal_of_a_guest, has_the_golden_bytes) {
  const bytes golden = tests::golden("guests-1").at("signal");
  const bytes body{0xff};
  EXPECT_EQ(*encode_signal(7, sample_member, {signal_kind::to_member, 2, "g~1", 9, "B", body}), golden);
  EXPECT_EQ(*encode_signal(7, sample_member, decode_signal(golden).value().content), golden);
  for (std::size_t size = 0; size < golden.size() - body.size(); ++size) {
    EXPECT_FALSE(decode_signal(byte_view{golden}.first(size))) << size;
  }
}

TEST(a_notice_of_a_guest, has_the_golden_bytes) {
  const std::map<std::string, notice_content> samples{
      {"request", request{request::verb::follow_key, "k"}},
      {"members", member_list{{.state = {sample_member, "x", {}, true, {"r"}}, .is_old = true}}},
      {"rows", key_rows{"k", part::last, {{sample_member, "/p", 3, "t"}}}},
      {"counts", key_counts{part::more, {{"k", 4}}}}};
  for (const auto& [name, sample] : samples) {
    const bytes golden = tests::golden("guests-1").at(name);
    EXPECT_EQ(encode_notice(2, sample), golden) << name;
    EXPECT_EQ(encode_notice(2, decode_notice(golden).value().content), golden) << name;
    for (std::size_t size = 0; size < golden.size(); ++size) EXPECT_FALSE(decode_notice(byte_view{golden}.first(size)));
  }
}

}  // namespace
}  // namespace muster::cluster::guests
