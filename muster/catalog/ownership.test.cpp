#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "muster/catalog/any_change.test.hpp"
#include "muster/catalog/apply.hpp"

namespace muster::catalog {
namespace {

/// A catalog that replays the log of a master that did not expand server templates. Such a master could not see that a
/// templated server uses a name that is taken, so its log may contain clashes of names.
class clashes : public ::testing::Test {
 protected:
  using described = std::shared_ptr<IceGrid::ApplicationDescriptor>;

  /// An application with one server, whose adapter "A" has the object "o".
  [[nodiscard]] static described plain(const std::string& name, const std::string& server,
                                       const std::string& group = "") {
    namespace make = sample::descriptors;
    auto made = std::make_shared<IceGrid::ApplicationDescriptor>();
    made->name = name;
    made->nodes["n"].servers = {make::server(server, {make::adapter("A", group, {make::object("o")})})};
    return made;
  }
  [[nodiscard]] static described templated(const std::string& name, const std::string& server,
                                           const std::string& group = "") {
    auto made = plain(name, server, group);
    auto& node = made->nodes["n"];
    made->serverTemplates["T"].descriptor = node.servers[0];
    node.servers.clear();
    node.serverInstances.emplace_back()._cpp_template = "T";
    return made;
  }

  void logged(const change& next) { EXPECT_TRUE(replay(state_, next, ++serial_, rows_)) << describe(next); }
  void logged(const described& added) { logged(add_application{"uuid", {}, added}); }
  [[nodiscard]] result<void> proposed(const change& next) { return catalog::apply(state_, next, ++serial_, rows_); }
  [[nodiscard]] std::string problem_of(std::string_view name) const {
    const auto& problems = state_.find_application(name)->contents->problems;
    return problems.empty() ? "" : problems.front();
  }

  state state_;
  std::vector<row> rows_;
  std::uint64_t serial_{0};
};

TEST_F(clashes, are_won_by_the_server_without_a_template_and_the_winner_stays_when_the_loser_is_removed) {
  logged(templated("older", "S"));
  logged(plain("newer", "S"));
  EXPECT_EQ(problem_of("older"),
            "application `older': node `n': server `S' is already registered by application `newer'");
  EXPECT_EQ(problem_of("newer"), "");
  EXPECT_FALSE(proposed(sync_application{{}, templated("older", "S")}));
  EXPECT_FALSE(proposed(sync_application{{}, templated("newer", "S")})) << "it would lose its server";
  EXPECT_TRUE(proposed(sync_application{{}, plain("newer", "S")}));
  ASSERT_TRUE(proposed(remove_application{"older"}));
  EXPECT_NE(state_.find_server("S"), nullptr);
  EXPECT_NE(state_.find_deployed_adapter("A"), nullptr);
  EXPECT_NE(state_.find_object({"o", ""}), nullptr);
  EXPECT_EQ(state_.disputed(), nullptr);
}

TEST_F(clashes, end_when_the_application_that_owns_the_name_is_removed) {
  logged(templated("older", "S"));
  logged(templated("newer", "T"));
  EXPECT_EQ(state_.find_server("T")->entry.problem,
            "application `newer': node `n': server `T': adapter `A' is already registered by application `older'");
  ASSERT_TRUE(proposed(remove_application{"older"}));
  EXPECT_EQ(state_.find_server("T")->entry.problem, "");
  EXPECT_EQ(state_.find_object({"o", ""})->application(), "newer");
}

TEST_F(clashes, with_dynamic_registrations_end_when_the_registrations_are_removed) {
  logged(templated("app", "S"));
  const set_adapter registration{"A", "", sample::direct({"dummy", ""}, 1)};
  EXPECT_FALSE(proposed(registration));
  logged(add_object{"::T", sample::direct({"o", ""}, 1)});
  logged(registration);
  EXPECT_TRUE(problem_of("app").ends_with("adapter `A' is already registered dynamically"));
  ASSERT_TRUE(proposed(unset_adapter{"A"}));
  EXPECT_TRUE(problem_of("app").ends_with("object `o' is already registered dynamically"));
  ASSERT_TRUE(proposed(remove_object{{"o", ""}}));
  EXPECT_EQ(problem_of("app"), "");
}

TEST_F(clashes, include_a_removed_group_that_a_template_still_uses) {
  logged(std::make_shared<IceGrid::ApplicationDescriptor>(sample::descriptors::application("base")));
  logged(templated("app", "S", "base-group"));
  EXPECT_FALSE(proposed(remove_application{"base"}));
  logged(remove_application{"base"});
  EXPECT_TRUE(problem_of("app").ends_with("couldn't find replica group `base-group'"));
  EXPECT_EQ(state_.find_replica_group("base-group"), nullptr);
}

TEST_F(clashes, and_invalid_applications_can_be_repaired_by_an_update) {
  logged(templated("app", "${missing}"));
  EXPECT_TRUE(problem_of("app").ends_with("undefined variable `missing'"));
  auto repair = std::make_shared<IceGrid::ApplicationUpdateDescriptor>();
  repair->name = "app";
  EXPECT_FALSE(proposed(update_application{{}, repair}));
  repair->nodes.emplace_back().name = "n";
  repair->variables["missing"] = "S";
  ASSERT_TRUE(proposed(update_application{{}, repair}));
  EXPECT_NE(state_.find_server("S"), nullptr);
}

}  // namespace
}  // namespace muster::catalog
