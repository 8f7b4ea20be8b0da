#include "apps/commands/run/kept_options.hpp"

#include <ranges>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::apps {
namespace {

using ::testing::HasSubstr;

/// A grid with the nodes `a` and `b`, on which the tests run `muster run web` with the given words.
class dropped_settings : public ::testing::Test {
 protected:
  /// Returns the refusal, or an empty string if the command has deployed the program.
  std::string run(const std::string& words) {
    const auto arguments = ("web " + words) | std::views::split(' ') | std::ranges::to<std::vector<std::string>>();
    const auto typed = std::get<deploy_program>(parse_run(arguments).value());
    const auto line = typed.keeps ? with_kept_options(typed, found_).value() : typed;
    const auto program = line.command.empty() ? program_template{} : template_of(line).value();
    auto wanted = plan_application(line, program, found_).value();
    if (const auto checked = check_drops_nothing(typed, wanted, found_); !checked) return checked.error().message;
    found_.strategy = strategy_for(line, found_);
    found_.deployed = std::move(wanted);
    return "";
  }

  grid_survey found_{.nodes = {{"a"}, {"b"}}};
};

TEST_F(dropped_settings, each_kind_of_setting_is_refused_unless_it_is_repeated_kept_or_replaced) {
  for (const std::string option :
       {"--copies 3", "--copies 0", "--on a,b", "--port 8080", "--on-demand", "--restart-failing", "--grace 5s",
        "--env-file /etc/web.env", "--dir /srv/web", "--as daemon", "--stop-signal SIGQUIT", "--stop-timeout 5s",
        "--tag blue", "--start-first", "--delay 5s", "--stable 5s"}) {
    found_.deployed.reset();
    ASSERT_EQ(run(option + " -- web 1"), "");
    EXPECT_THAT(run("-- web 2"), HasSubstr("them: " + option + "; repeat them, add --keep"));
    EXPECT_EQ(run(option + " -- web 2"), "");
    EXPECT_EQ(run("--keep -- web 3"), "");
    EXPECT_EQ(run("--replace -- web 4"), "");
    EXPECT_EQ(run("-- web 5"), "") << option;
  }
}

TEST_F(dropped_settings, one_of_several_variables_or_tags_is_listed_and_a_secret_is_not) {
  run("--env A=secret --env AB=secret --tag x --tag y --check /health?key=secret -- web");
  const auto refusal = run("--env AB=1 --env C=1 --tag y -- web");
  EXPECT_THAT(refusal, HasSubstr("them: --check, --env A, --tag x;"));
  EXPECT_THAT(refusal, ::testing::Not(HasSubstr("secret")));
}

TEST_F(dropped_settings, an_option_with_another_value_is_mentioned) {
  run("--copies 3 --on a,b --env A=1 --check /a --dir /a --start-first --delay 5s -- web");
  EXPECT_EQ(run("--copies 1 --on a --env A=2 --check none --dir /b --stop-first --delay 1s -- web"), "");
}

TEST_F(dropped_settings, a_check_counts_only_if_it_was_not_the_default) {
  run("-- web {port} {port.admin}");
  EXPECT_EQ(run("-- web"), "");
  for (const std::string check : {"tcp", "none"}) {
    run("--check " + check + " -- web");
    EXPECT_THAT(run("-- web"), HasSubstr("them: --check;"));
  }
  run("--check tcp -- web");
  EXPECT_EQ(run("-- web {port}"), "");
}

TEST_F(dropped_settings, scaling_drops_nothing) {
  run("--copies 3 --env A=1 -- web");
  EXPECT_EQ(run("--copies 2"), "");
}

TEST_F(dropped_settings, a_property_that_was_added_by_hand_is_listed) {
  run("-- web");
  found_.deployed->program.properties.emplace_back("Muster.Check.Interval", "1s");
  EXPECT_THAT(run("-- web"), HasSubstr("them: the property Muster.Check.Interval;"));
}

}  // namespace
}  // namespace muster::apps
