#include "muster/grid/catalog/rollout.hpp"

#include <gtest/gtest.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/descriptor/sample.test.hpp"
#include "muster/grid/catalog/loader.hpp"
#include "muster/grid/catalog/row_cursor.hpp"

namespace muster::grid::catalog {
namespace {

/// Each letter of `ids` is a server with an adapter of that id.
std::shared_ptr<IceGrid::ApplicationDescriptor> version_with(std::string_view ids, const std::string& exe) {
  namespace make = descriptor::sample;
  auto out = std::make_shared<IceGrid::ApplicationDescriptor>();
  out->name = "app";
  for (const char id : ids) out->nodes["n"].servers.emplace_back(make::server({id}, {make::adapter({id})}))->exe = exe;
  return out;
}

std::shared_ptr<const rollout> half_way() {
  return std::make_shared<const rollout>(
      rollout{version_with("abd", "new"), duration{7}, {{"d"}, {"a", true}, {"b", true}}, 2, "f"});
}

state rolling_state() {
  state out;
  std::vector<row> rows;
  EXPECT_TRUE(catalog::apply(out, add_application{"uuid", {}, version_with("abc", "old")}, 1, rows));
  EXPECT_TRUE(catalog::apply(out, decode(encode(change{set_rollout{half_way()}})).value(), 2, rows));
  return out;
}

TEST(a_rollout, switches_only_its_first_steps_and_removes_nothing) {
  const auto current = rolling_state();
  std::string programs;
  for (const auto* id : {"a", "b", "c", "d"}) programs += current.find_server(id)->entry.server->exe + " ";
  EXPECT_EQ(programs, "new old old new ");
}

TEST(a_rollout, is_part_of_a_snapshot) {
  loader restored;
  row_cursor cursor{rolling_state()};
  while (const auto next = cursor.next()) ASSERT_TRUE(restored.add(next->table, next->key, next->value.value()));
  EXPECT_TRUE(restored.finish().value() == rolling_state());
}

TEST(a_rollout, loses_its_row_however_it_ends) {
  for (const auto& ending : std::vector<change>{remove_rollout{"app"}, remove_application{"app"},
                                                sync_application{{}, version_with("a", "x")}}) {
    auto current = rolling_state();
    std::vector<row> rows;
    ASSERT_TRUE(catalog::apply(current, decode(encode(ending)).value(), 3, rows));
    EXPECT_EQ(rows.back(), (row{4, 1, std::nullopt})) << describe(ending);
    EXPECT_EQ(current.find_server("d"), nullptr);
  }
}

TEST(a_rollout, is_stored_in_format_1) {
  const auto stored = encode(*half_way());
  const bytes after_target{7, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 1, 'f', 1, 'd', 0, 1, 'a', 1, 1, 'b', 1};
  EXPECT_EQ(stored.front(), 1);
  EXPECT_EQ(bytes(stored.end() - std::ssize(after_target), stored.end()), after_target);
  EXPECT_FALSE(decode_rollout(byte_view{stored}.first(stored.size() - 6)));  // fewer steps than are switched
}

TEST(a_rollout, cannot_pass_an_adapter_to_another_server) {
  const auto before = descriptor::expand_application(*version_with("a", "x"));
  const auto renamed = version_with("a", "x");
  renamed->nodes["n"].servers[0]->id = "b";
  const auto checked = check_can_roll(before, descriptor::expand_application(*renamed));
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().message,
            "this update cannot roll out one server at a time, because the id 'a' moves from server 'a' to server 'b'; "
            "to update all affected servers at once, use `muster app sync --restart`");
}

}  // namespace
}  // namespace muster::grid::catalog
