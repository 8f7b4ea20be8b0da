#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "muster/grid/catalog/any_change.test.hpp"
#include "muster/grid/catalog/apply.hpp"

namespace muster::grid::catalog {
namespace {

/// An earlier version of Muster did not expand server templates, so it accepted templated servers whose names were
/// taken. `apply_logged` replays a change as if that version had logged it. `propose` validates the change first.
class clashes : public ::testing::Test {
 protected:
  using descriptor_ptr = std::shared_ptr<IceGrid::ApplicationDescriptor>;

  /// An application with one server, whose adapter "A" has the object "o".
  [[nodiscard]] static descriptor_ptr plain_application(const std::string& name, const std::string& server,
                                                        const std::string& group = "") {
    namespace make = sample::descriptors;
    auto definition = std::make_shared<IceGrid::ApplicationDescriptor>();
    definition->name = name;
    definition->nodes["n"].servers = {make::server(server, {make::adapter("A", group, {make::object("o")})})};
    return definition;
  }
  [[nodiscard]] static descriptor_ptr templated_application(const std::string& name, const std::string& server,
                                                            const std::string& group = "") {
    auto definition = plain_application(name, server, group);
    auto& node = definition->nodes["n"];
    definition->serverTemplates["T"].descriptor = node.servers[0];
    node.servers.clear();
    node.serverInstances.emplace_back()._cpp_template = "T";
    return definition;
  }

  void apply_logged(const change& next_change) {
    EXPECT_TRUE(replay(state_, next_change, ++serial_, rows_)) << describe(next_change);
  }
  void apply_logged(const descriptor_ptr& definition) { apply_logged(add_application{"uuid", {}, definition}); }
  [[nodiscard]] result<void> propose(const change& next_change) {
    return catalog::apply(state_, next_change, ++serial_, rows_);
  }
  [[nodiscard]] std::string problem_of(std::string_view name) const {
    const auto& problems = state_.find_application(name)->owned->problems;
    return problems.empty() ? "" : problems.front();
  }

  state state_;
  std::vector<row> rows_;
  std::uint64_t serial_{0};
};

TEST_F(clashes, are_won_by_the_server_without_a_template_and_the_winner_stays_when_the_loser_is_removed) {
  apply_logged(templated_application("older", "S"));
  apply_logged(plain_application("newer", "S"));
  EXPECT_EQ(problem_of("older"),
            "application `older': node `n': server `S' is already registered by application `newer'");
  EXPECT_EQ(problem_of("newer"), "");
  EXPECT_FALSE(propose(sync_application{{}, templated_application("older", "S")}));
  EXPECT_FALSE(propose(sync_application{{}, templated_application("newer", "S")})) << "it would lose its server";
  EXPECT_TRUE(propose(sync_application{{}, plain_application("newer", "S")}));
  ASSERT_TRUE(propose(remove_application{"older"}));
  EXPECT_NE(state_.find_server("S"), nullptr);
  EXPECT_NE(state_.find_deployed_adapter("A"), nullptr);
  EXPECT_NE(state_.find_object({"o", ""}), nullptr);
  EXPECT_EQ(state_.disputed(), nullptr) << "no application still wants a name that it cannot have";
}

TEST_F(clashes, end_when_the_application_that_owns_the_name_is_removed) {
  apply_logged(templated_application("older", "S"));
  apply_logged(templated_application("newer", "T"));
  EXPECT_EQ(state_.find_server("T")->entry.problem,
            "application `newer': node `n': server `T': adapter `A' is already registered by application `older'");
  ASSERT_TRUE(propose(remove_application{"older"}));
  EXPECT_EQ(state_.find_server("T")->entry.problem, "");
  EXPECT_EQ(state_.find_object({"o", ""})->application(), "newer");
}

TEST_F(clashes, with_dynamic_registrations_end_when_the_registrations_are_removed) {
  apply_logged(templated_application("app", "S"));
  const set_adapter registration{"A", "", sample::direct_proxy({"dummy", ""}, 1)};
  EXPECT_FALSE(propose(registration));
  apply_logged(add_object{"::T", sample::direct_proxy({"o", ""}, 1)});
  apply_logged(registration);
  EXPECT_TRUE(problem_of("app").ends_with("adapter `A' is already registered dynamically"));
  ASSERT_TRUE(propose(unset_adapter{"A"}));
  EXPECT_TRUE(problem_of("app").ends_with("object `o' is already registered dynamically"));
  ASSERT_TRUE(propose(remove_object{{"o", ""}}));
  EXPECT_EQ(problem_of("app"), "");
}

TEST_F(clashes, include_a_removed_group_that_a_template_still_uses) {
  apply_logged(std::make_shared<IceGrid::ApplicationDescriptor>(sample::descriptors::application("base")));
  apply_logged(templated_application("app", "S", "base-group"));
  EXPECT_FALSE(propose(remove_application{"base"}));
  apply_logged(remove_application{"base"});
  EXPECT_TRUE(problem_of("app").ends_with("couldn't find replica group `base-group'"));
  EXPECT_EQ(state_.find_replica_group("base-group"), nullptr);
}

TEST_F(clashes, a_stored_application_with_an_undefined_variable_is_repaired_by_an_update_that_defines_it) {
  apply_logged(templated_application("app", "${missing}"));
  EXPECT_TRUE(problem_of("app").ends_with("undefined variable `missing'"));
  auto repair = std::make_shared<IceGrid::ApplicationUpdateDescriptor>();
  repair->name = "app";
  EXPECT_FALSE(propose(update_application{{}, repair}));
  repair->nodes.emplace_back().name = "n";
  repair->variables["missing"] = "S";
  ASSERT_TRUE(propose(update_application{{}, repair}));
  EXPECT_NE(state_.find_server("S"), nullptr);
}

}  // namespace
}  // namespace muster::grid::catalog
