#include "muster/grid/catalog/loader.hpp"

#include <map>
#include <set>
#include <string>
#include <thread>
#include <utility>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "muster/grid/catalog/any_change.test.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/row_codec.hpp"
#include "muster/grid/catalog/row_cursor.hpp"

namespace muster::grid::catalog {
namespace {

/// A database: maps (table, key) to the value of the row.
using row_store = std::map<std::pair<std::uint8_t, std::uint64_t>, bytes>;

void write(row_store& store, const std::vector<row>& rows) {
  for (const auto& entry : rows) {
    if (entry.value) {
      store[{entry.table, entry.key}] = *entry.value;
    } else {
      RC_ASSERT(store.erase({entry.table, entry.key}) == 1U);
    }
  }
}

[[nodiscard]] state load(const row_store& store) {
  loader row_loader;
  for (const auto& [row_id, value] : store) RC_ASSERT(row_loader.add(row_id.first, row_id.second, value).has_value());
  auto loaded = row_loader.finish();
  if (!loaded) RC_FAIL(loaded.error().message);
  return *loaded;
}

[[nodiscard]] row_store rows_of(const state& current) {
  row_store rows;
  row_cursor cursor{current};
  while (auto next_row = cursor.next()) {
    RC_ASSERT(rows.emplace(std::pair{next_row->table, next_row->key}, next_row->value.value()).second);
  }
  return rows;
}

/// Checks that the maps of `current` agree with each other.
void expect_consistent(const state& current) {
  std::size_t indexed_objects = 0;
  for (const auto& type : current.types()) {
    RC_ASSERT(!type.objects.empty());
    for (const auto& record : type.objects) {
      RC_ASSERT((record.type() == type.id() && current.find_object(record.identity()) == &record));
    }
    indexed_objects += type.objects.size();
  }
  RC_ASSERT(indexed_objects == current.objects().size());
  std::size_t members = 0;
  std::size_t deployed_members = 0;
  for (const auto& group : current.replica_groups()) {
    RC_ASSERT(group.members.empty() == group.is_deployed());
    if (!group.is_deployed()) RC_ASSERT(group.deployed_members.empty());
    if (group.is_deployed()) RC_ASSERT(current.find_adapter(group.id()) == nullptr);
    for (const auto& record : group.members) RC_ASSERT(current.find_adapter(record.id()) == &record);
    RC_ASSERT(group.in_id_order.size() == group.deployed_members.size());
    RC_ASSERT(group.in_priority_order.size() == group.deployed_members.size());
    for (const auto* record : group.in_id_order) RC_ASSERT(group.deployed_members.find(record->id()) == record);
    for (const auto* record : group.in_priority_order) RC_ASSERT(group.deployed_members.find(record->id()) == record);
    members += group.members.size();
    deployed_members += group.deployed_members.size();
  }
  std::size_t adapters_in_groups = 0;
  for (const auto& record : current.adapters()) {
    if (!record.replica_group().empty()) ++adapters_in_groups;
    RC_ASSERT(current.find_deployed_adapter(record.id()) == nullptr);
  }
  RC_ASSERT(members == adapters_in_groups);
  std::size_t deployed_in_groups = 0;
  for (const auto& record : current.deployed_adapters()) {
    RC_ASSERT(current.find_replica_group(record.id()) == nullptr);
    RC_ASSERT(current.find_server(record.entry.server)->application->text() == record.application->text());
    if (!record.entry.replica_group.empty()) ++deployed_in_groups;
  }
  RC_ASSERT(deployed_members == deployed_in_groups);
}

RC_GTEST_PROP(catalog, has_the_same_state_and_rows_wherever_its_history_is_applied, ()) {
  state master;
  state slave;
  std::vector<state> copies;
  row_store store;
  const auto steps = *rc::gen::inRange(0, 150);
  std::size_t applied_count = 0;
  for (std::uint64_t serial = 1; serial <= static_cast<std::uint64_t>(steps); ++serial) {
    const auto proposed = sample::any_change();
    const bool is_no_op = changes_nothing(master, proposed);
    const state before = master;
    std::vector<row> rows;
    std::vector<row> slave_rows;
    const auto applied = apply(master, proposed, serial, rows);
    const auto slave_applied = apply(slave, decode(encode(proposed)).value(), serial, slave_rows);
    RC_ASSERT(applied.has_value() == slave_applied.has_value());
    if (!applied) RC_ASSERT(applied.error() == slave_applied.error());
    RC_ASSERT(rows == slave_rows);
    if (!applied || is_no_op) RC_ASSERT(master == before);
    if (!applied) RC_ASSERT(rows.empty());
    if (applied) ++applied_count;
    write(store, rows);
    expect_consistent(master);
    // A state changes its data in place unless a copy shares that data. Keep some copies to test both cases.
    if (serial % 5 == 0) copies.push_back(master);
  }
  RC_ASSERT(master == slave);
  RC_ASSERT(rows_of(master) == store);
  const auto loaded = load(store);
  RC_ASSERT(loaded == master);
  expect_consistent(loaded);
  RC_CLASSIFY(applied_count > 20, "long histories");
}

// Unlike `apply`, `replay` accepts an application that uses a name which is already taken, such as a server id.
RC_GTEST_PROP(catalog, loads_the_same_state_from_its_rows_even_if_names_clash, ()) {
  state current;
  row_store store;
  for (std::uint64_t serial = 1; serial <= 30; ++serial) {
    const auto proposed = sample::any_change();
    const bool is_validated = *rc::gen::inRange(0, 3) == 0;
    state slave = current;
    std::vector<row> rows;
    const auto applied = (is_validated ? catalog::apply : replay)(current, proposed, serial, rows);
    std::vector<row> slave_rows;
    if (applied) RC_ASSERT(replay(slave, proposed, serial, slave_rows).has_value());
    RC_ASSERT((slave == current && slave_rows == rows));
    write(store, rows);
    expect_consistent(current);
    RC_ASSERT(load(store) == current);
  }
  RC_CLASSIFY(current.disputed() != nullptr, "ends with a clash of names");
}

TEST(loader, returns_an_empty_state_without_rows) {
  loader row_loader;
  EXPECT_TRUE(row_loader.finish().value() == state{});
}

TEST(row, keeps_its_format) {
  // Existing databases contain these bytes. A change of the layout needs a new version
  // (docs/internals/protocols/catalog.md).
  const auto proxy = encoded_proxy::indirect({"o", ""}, "A");
  const bytes proxy_field{13, 1, 'o', 0, 0, 0, 0, 1, 0, 1, 1, 0, 1, 'A'};
  bytes object_value{1, 1, 'T'};
  object_value.insert(object_value.end(), proxy_field.begin(), proxy_field.end());
  EXPECT_EQ(row_of(*object::make(interned::make("T"), proxy.content(), /*row_key=*/7)), (row{1, 7, object_value}));
  bytes adapter_value{1, 1, 'A', 1, 'G'};
  adapter_value.insert(adapter_value.end(), proxy_field.begin(), proxy_field.end());
  EXPECT_EQ(row_of(*adapter::make("A", "G", proxy.content(), /*row_key=*/8)), (row{2, 8, adapter_value}));
}

TEST(loader, refuses_a_row_that_is_damaged_and_names_it) {
  loader row_loader;
  const auto refused = row_loader.add(/*table=*/1, /*key=*/77, bytes{1, 200});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::corrupt);
  EXPECT_EQ(refused.error().message.find("table 1, key 77: "), 0U) << refused.error().message;
}

TEST(loader, refuses_tables_and_versions_that_it_does_not_know) {
  EXPECT_EQ(loader{}.add(/*table=*/11, /*key=*/1, bytes{1}).error().code, errc::incompatible);
  // The first byte of a value is its version.
  EXPECT_EQ(loader{}.add(/*table=*/1, /*key=*/1, bytes{2, 0, 0}).error().code, errc::incompatible);
}

TEST(loader, refuses_the_same_record_twice) {
  loader row_loader;
  const auto object = row_of(*object::make(interned::make("::T"), sample::direct_proxy({"o", ""}, 1).content(), 1));
  ASSERT_TRUE(row_loader.add(object.table, /*key=*/1, *object.value));
  EXPECT_EQ(row_loader.add(object.table, /*key=*/2, *object.value).error().code, errc::corrupt);
  const auto adapter = row_of(*adapter::make("A", "", sample::direct_proxy({"o", ""}, 1).content(), 1));
  ASSERT_TRUE(row_loader.add(adapter.table, /*key=*/1, *adapter.value));
  EXPECT_EQ(row_loader.add(adapter.table, /*key=*/2, *adapter.value).error().code, errc::corrupt);
}

TEST(loader, refuses_two_applications_with_one_name) {
  state current;
  std::vector<row> rows;
  const auto descriptor =
      std::make_shared<const IceGrid::ApplicationDescriptor>(sample::descriptors::application("app"));
  ASSERT_TRUE(apply(current, add_application{"u", {}, descriptor}, /*serial=*/1, rows));
  loader row_loader;
  ASSERT_TRUE(row_loader.add(rows[0].table, /*key=*/1, *rows[0].value));
  ASSERT_TRUE(row_loader.add(rows[0].table, /*key=*/2, *rows[0].value));
  EXPECT_EQ(row_loader.finish().error().code, errc::corrupt);
}

RC_GTEST_PROP(loader, reads_damaged_rows_without_harm, ()) {
  auto damaged = row_of(*adapter::make("A", "G", sample::direct_proxy({"o", ""}, 1).content(), 1)).value.value();
  damaged[*rc::gen::inRange<std::size_t>(0, damaged.size())] = *rc::gen::arbitrary<std::uint8_t>();
  loader row_loader;
  const auto added = row_loader.add(*rc::gen::inRange<std::uint8_t>(0, 5), /*key=*/1, damaged);
  const auto finished = row_loader.finish();
  if (finished) expect_consistent(*finished);
  RC_ASSERT((added.has_value() || !added.error().message.empty()));
}

TEST(row_cursor, reads_its_own_copy_while_the_catalog_changes) {
  state current;
  std::vector<row> rows;
  for (std::uint64_t i = 1; i <= 100; ++i) {
    ASSERT_TRUE(apply(current, add_object{"::T", sample::direct_proxy({std::to_string(i), ""}, 1)}, i, rows));
  }
  row_cursor cursor{current};
  std::set<std::uint64_t> keys;
  keys.insert(cursor.next()->key);
  for (int i = 1; i <= 100; ++i) {
    ASSERT_TRUE(apply(current, remove_object{{std::to_string(i), ""}}, /*serial=*/200, rows));
  }
  row_cursor moved = std::move(cursor);
  while (const auto next_row = moved.next()) keys.insert(next_row->key);
  EXPECT_EQ(keys.size(), 100U);
}

TEST(state, is_read_by_other_threads_while_it_changes) {
  state current;
  std::vector<row> rows;
  for (std::uint64_t i = 0; i != 200; ++i) {
    ASSERT_TRUE(apply(current, set_adapter{std::to_string(i), "G", sample::direct_proxy({"d", ""}, 1)}, i + 1, rows));
  }
  constexpr int rounds = 50;
  for (int round = 0; round != rounds; ++round) {
    // As in the registry, each reader has its own copy of the state, and may release it at any time.
    std::thread reader{[copy = current]() mutable {
      std::size_t found_count = 0;
      for (int i = 0; i != 200; ++i) found_count += copy.find_adapter(std::to_string(i)) != nullptr ? 1U : 0U;
      EXPECT_EQ(found_count, 200U);
      EXPECT_EQ(copy.find_replica_group("G")->members.size(), 200U);
      copy = {};
    }};
    for (std::uint64_t i = 0; i != 20; ++i) {
      const auto port = static_cast<std::uint16_t>(round * 20 + static_cast<int>(i));
      EXPECT_TRUE(apply(current, set_adapter{std::to_string(i * 7), "G", sample::direct_proxy({"d", ""}, port)},
                        /*serial=*/1'000, rows));
    }
    reader.join();
  }
}

}  // namespace
}  // namespace muster::grid::catalog
