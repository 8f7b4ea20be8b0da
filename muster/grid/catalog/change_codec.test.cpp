#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <variant>

#include <IceGrid/Descriptor.h>

#include "muster/grid/catalog/change.hpp"
#include "tests/support/golden.hpp"

namespace muster::grid::catalog {
namespace {

// The values are arbitrary, but must match the bytes in tests/golden/changes-1.hex.

service_check golden_check(check_kind kind) {
  return {{"c", "d", "e", kind, 3, 4, "f", 5, 6, 7, 8, {"g", "h"}, "j", {"l"}, "m", true, false},
          {health::warning, "o", /*is_initial=*/false}};
}

std::map<std::string, service_edit> golden_edits() {
  const registration plain{{"n", 80, "a", "i", {"t"}, {{"k", "v"}}}, "b", 9, 10, true, {}, 11};
  registration checked = plain;
  checked.checks = {golden_check(check_kind::tcp)};
  registration tagged = plain;
  tagged.tagged_addresses = {{"w", {"x", 81}}};
  const host external{.name = "h", .address = "a", .id = "i", .meta = {{"k", "v"}}, .tagged_addresses = {{"w", "x"}}};
  return {{"register_instance", register_instance{checked, /*replaces_checks=*/true}},
          {"register_tagged_instance", register_instance{tagged}},
          {"deregister_instance", deregister_instance{"i", "r"}},
          {"put_check", put_check{"i", golden_check(check_kind::tcp)}},
          {"put_grpc_check", put_check{"i", golden_check(check_kind::grpc)}},
          {"remove_check", remove_check{"c"}},
          {"report_check", report_check{"c", health::warning, "o"}},
          {"set_check_output", set_check_output{"c", "o"}},
          {"set_maintenance", set_maintenance{"i", "r"}},
          {"judge_adapter", judge_adapter{"A", {0xee}, adapter_verdict::dead, "r"}},
          {"register_external",
           register_external{external, /*keeps_host=*/true, tagged, {{"i", golden_check(check_kind::external)}}}},
          {"deregister_external", deregister_external{"h", "i", "c"}}};
}

std::map<std::string, change> golden_changes() {
  const auto proxy = encoded_proxy::indirect({"o", ""}, "A");
  const edit_stamp stamp{2, "u"};
  const auto empty = std::make_shared<IceGrid::ApplicationDescriptor>();
  const auto update = std::make_shared<IceGrid::ApplicationUpdateDescriptor>();
  empty->name = update->name = "a";
  const rollout rolling{empty, duration{3}, {{"s", /*was_running=*/true}}, /*switched=*/1, "f"};
  std::map<std::string, change> out{{"add_object", add_object{"T", proxy}},
                                    {"update_object", update_object{proxy}},
                                    {"remove_object", remove_object{{"o", "c"}}},
                                    {"set_adapter", set_adapter{"A", "G", proxy}},
                                    {"unset_adapter", unset_adapter{"A"}},
                                    {"remove_adapter", remove_adapter{"A"}},
                                    {"add_application", add_application{"i", stamp, empty}},
                                    {"sync_application", sync_application{stamp, empty}},
                                    {"update_application", update_application{stamp, update}},
                                    {"remove_application", remove_application{"a"}},
                                    {"set_rollout", set_rollout{std::make_shared<const rollout>(rolling)}},
                                    {"remove_rollout", remove_rollout{"a"}}};
  for (const auto& [name, edit] : golden_edits()) out.emplace(name, change_services{/*time_ms=*/2, edit});
  return out;
}

template <typename Variant>
std::size_t count_alternatives(const std::map<std::string, Variant>& samples) {
  std::set<std::size_t> indices;
  for (const auto& [name, one] : samples) indices.insert(one.index());
  return indices.size();
}

TEST(change, has_its_golden_bytes) {
  auto file = tests::golden("changes-1");
  file.merge(tests::golden("check-outputs-1"));
  EXPECT_EQ(file.size(), golden_changes().size());
  for (const auto& [name, sent] : golden_changes()) {
    SCOPED_TRACE(name);
    const bytes& expected = file.at(name);
    EXPECT_EQ(tests::as_hex(encode(sent)), tests::as_hex(expected));
    // A change has no `==`. But no two have the same bytes, so a decoded one is right if it encodes to them again.
    const auto decoded = decode(expected);
    ASSERT_TRUE(decoded) << decoded.error().message;
    EXPECT_EQ(tests::as_hex(encode(*decoded)), tests::as_hex(expected));
  }
}

TEST(change, of_every_kind_has_golden_bytes) {
  EXPECT_EQ(count_alternatives(golden_changes()) + tests::golden("tokens-1").size() +
                tests::golden("rollouts-1").count("record_rollout"),
            std::variant_size_v<change>);
  EXPECT_EQ(count_alternatives(golden_edits()), std::variant_size_v<service_edit>);
}

}  // namespace
}  // namespace muster::grid::catalog
