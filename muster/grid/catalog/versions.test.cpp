#include "muster/grid/catalog/versions.hpp"

#include <gmock/gmock.h>

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/descriptor/sample.test.hpp"
#include "muster/grid/catalog/loader.hpp"
#include "muster/grid/catalog/rollback.hpp"
#include "muster/grid/catalog/row_cursor.hpp"
#include "tests/support/golden.hpp"

namespace muster::grid::catalog {
namespace {

using ::testing::ElementsAre;

class application_history : public ::testing::Test {
 protected:
  static std::shared_ptr<IceGrid::ApplicationDescriptor> program(const std::string& exe, int copies = 1) {
    auto out = std::make_shared<IceGrid::ApplicationDescriptor>();
    out->name = "web";
    out->description = descriptor::run_description;
    const auto server = descriptor::sample::server("web-${copy}", {});
    server->exe = exe;
    out->serverTemplates["program"] = {server, {"copy"}, {}};
    for (int copy = 1; copy <= copies; ++copy) {
      out->nodes["n"].serverInstances.push_back({"program", {{"copy", std::to_string(copy)}}, {}, {}});
    }
    return out;
  }

  void SetUp() override { make(add_application{"uuid", {1, "ann"}, program("first")}); }

  void make(const change& wanted) {
    std::vector<row> rows;
    ASSERT_TRUE(catalog::apply(state_, decode(encode(wanted)).value(), ++serial_, rows));
    for (auto& [table, key, value] : rows) {
      if (value) stored_[{table, key}] = *value;
      if (!value) stored_.erase({table, key});
    }
  }
  void deploy(const std::string& user, std::shared_ptr<IceGrid::ApplicationDescriptor> wanted, bool begins = true) {
    make(sync_application{{2, user}, std::move(wanted), begins});
  }

  /// Also checks that the stored rows, and those of a snapshot, have the same.
  [[nodiscard]] std::vector<std::string> versions() const {
    loader from_disk;
    for (const auto& [place, value] : stored_) EXPECT_TRUE(from_disk.add(place.first, place.second, value));
    EXPECT_TRUE(from_disk.finish().value() == state_);
    decltype(stored_) snapshot;
    for (row_cursor cursor{state_}; const auto next = cursor.next();)
      snapshot[{next->table, next->key}] = next->value.value();
    EXPECT_EQ(snapshot, stored_);
    std::vector<std::string> out;
    for (const auto& one : versions_of(web())) out.push_back(fmt::format("{} {}", one.number, one.deployed.user));
    return out;
  }
  [[nodiscard]] const application& web() const { return *state_.find_application("web"); }

  state state_;
  std::uint64_t serial_{0};
  std::map<std::pair<std::uint8_t, std::uint64_t>, bytes> stored_;
};

TEST_F(application_history, scaling_makes_no_version_and_does_not_change_who_has_deployed_one) {
  deploy("bob", program("first", 3));
  EXPECT_THAT(versions(), ElementsAre("1 ann"));
  deploy("cid", program("second", 2));
  deploy("dan", program("second", 0));
  EXPECT_THAT(versions(), ElementsAre("1 ann", "2 cid"));
  const auto earlier = descriptor::with_copies_of(web().info->descriptor, descriptor_of(web(), 1).value());
  EXPECT_TRUE(earlier.nodes.empty());
}

TEST_F(application_history, a_server_more_is_a_version_of_any_other_application) {
  for (const int copies : {1, 2}) {
    auto wanted = program("first", copies);
    wanted->description = "by hand";
    deploy("bob", wanted);
  }
  EXPECT_THAT(versions(), ElementsAre("1 ann", "2 bob", "3 bob"));
}

TEST_F(application_history, it_writes_no_row_for_the_changes_of_earlier_releases_but_never_pauses_once_it_has_begun) {
  deploy("bob", program("second"), /*begins=*/false);
  EXPECT_EQ(stored_.size(), 1);
  deploy("cid", program("third"));
  deploy("dan", program("fourth"), /*begins=*/false);
  EXPECT_THAT(versions(), ElementsAre("1 bob", "2 cid", "3 dan"));
}

TEST_F(application_history, it_keeps_ten_versions_within_a_size_and_goes_with_its_application) {
  for (int number = 2; number <= 12; ++number) deploy("bob", program(std::to_string(number)));
  EXPECT_EQ(versions().size(), 10);
  EXPECT_EQ(descriptor_of(web(), 2).error().code, errc::not_found);
  for (const std::size_t mebibytes : {3U, 2U, 5U, 0U}) {
    auto large = program("large");
    large->propertySets["filling"].properties.assign(mebibytes * 1024, {"name", std::string(1024, 'x')});
    deploy("cid", large);
  }
  EXPECT_THAT(versions(), ElementsAre("14 cid", "16 cid"));
  make(remove_application{"web"});
  EXPECT_TRUE(stored_.empty());
}

TEST_F(application_history, a_stored_strategy_outlasts_changes_without_one_and_makes_no_version) {
  const update_strategy strategy{true, duration{4}, duration{5}};
  make(sync_application{.edit = {}, .descriptor = program("first"), .strategy = strategy});
  deploy("bob", program("second"));
  make(set_rollout{std::make_shared<rollout>(rollout{.target = program("broken"), .strategy = update_strategy{}})});
  make(remove_rollout{"web"});
  EXPECT_THAT(versions(), ElementsAre("1 ann", "2 bob"));
  EXPECT_EQ(strategy_of(web()), strategy);
  EXPECT_TRUE(descriptor::has_second_ids(descriptor_for_rollback(web(), 1, std::nullopt).value()));
  EXPECT_FALSE(descriptor::has_second_ids(descriptor_for_rollback(web(), 1, /*starts_first=*/false).value()));
}

TEST_F(application_history, without_a_stored_strategy_it_starts_first_if_its_last_update_did) {
  const auto second = program("second");
  EXPECT_TRUE(is_implied({}, &web(), *second));
  choose_ids(web(), /*starts_first=*/true, *second);
  EXPECT_FALSE(is_implied({}, &web(), *second));
  deploy("bob", second);
  EXPECT_TRUE(strategy_of(web()).starts_first);
}

TEST(update_strategies, have_their_golden_bytes) {
  const auto file = tests::golden("strategies-1");
  EXPECT_EQ(std::get<add_application>(decode(file.at("add_with_strategy")).value()).strategy,
            (update_strategy{true, duration{4}, duration{5}}));
  for (const auto& [name, encoded] : file) {
    EXPECT_EQ(encode(decode(encoded).value()), encoded) << name;
  }
}

TEST(versions_and_stable_times, have_their_golden_bytes) {
  const auto file = tests::golden("versions-1");
  const auto read = read_version_row(9, file.at("former_version")).value();
  EXPECT_EQ(std::tuple(read.application_key, read.number, read.deployed, read.replaced, read.descriptor),
            std::tuple(1U, 2U, edit_stamp{3, "a"}, edit_stamp{4, "b"}, bytes{5}));
  EXPECT_EQ(row_of(read).value, file.at("former_version"));
  const auto sync = decode(file.at("sync_with_history")).value();
  EXPECT_TRUE(std::get<sync_application>(sync).begins_history);
  EXPECT_EQ(encode(sync), file.at("sync_with_history"));
  const auto rolling = decode_rollout(file.at("rollout_with_stable_time")).value();
  EXPECT_EQ(rolling->stable_time, duration{6});
  EXPECT_EQ(encode(*rolling), file.at("rollout_with_stable_time"));
}

}  // namespace
}  // namespace muster::grid::catalog
