#include "apps/commands/app/app_command_line.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::apps {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

app_command_line app_line(const std::vector<std::string>& arguments) {
  return parse_app_command_line(arguments).value();
}

std::string app_refusal(const std::vector<std::string>& arguments) {
  const auto parsed = parse_app_command_line(arguments);
  return parsed ? "not refused" : parsed.error().message;
}

TEST(app_command_line, separates_files_from_targets_and_variables) {
  const auto line = app_line({"add", "first", "debug", "b.xml", "--json", "path=/etc/c.xml", "./d=e", "App.n.trace"});
  EXPECT_THAT(line.files, ElementsAre("first", "b.xml", "./d=e"));
  EXPECT_THAT(line.targets_and_variables, ElementsAre("debug", "path=/etc/c.xml", "App.n.trace"));
  EXPECT_TRUE(line.writes_json);
}

TEST(app_command_line, lets_an_option_override_its_property) {
  EXPECT_THAT(app_line({"list", "--replica", "S", "--IceGridAdmin.Replica=T"}).properties,
              ElementsAre(Pair("IceGridAdmin.Replica", "T"), Pair("IceGridAdmin.Replica", "S")));
}

TEST(app_command_line, makes_diff_a_dry_run) {
  EXPECT_TRUE(app_line({"diff", "a.xml"}).is_dry_run);
  EXPECT_FALSE(app_line({"sync", "a.xml"}).is_dry_run);
}

TEST(app_command_line, explains_each_verb_with_an_example) {
  for (const std::string name : {"validate", "show", "diff", "add", "sync", "update", "remove", "list", "describe"}) {
    EXPECT_THAT(app_line({}).help, HasSubstr("\n  " + name));
    EXPECT_THAT(app_line({name, "--help"}).help, HasSubstr("EXAMPLE\n  muster app " + name));
  }
}

TEST(app_command_line, names_a_missing_or_unexpected_argument) {
  EXPECT_THAT(app_refusal({"deploy"}), HasSubstr("deploy: no such verb"));
  EXPECT_THAT(app_refusal({"add"}), HasSubstr("FILE is required"));
  EXPECT_THAT(app_refusal({"list", "Shop"}), HasSubstr("Shop: this verb takes only options"));
  EXPECT_THAT(app_refusal({"remove", "Shop", "--dryrun"}), HasSubstr("--dryrun: no such option"));
  EXPECT_THAT(app_refusal({"show", "a.xml", "=1"}), HasSubstr("a variable needs a name"));
}

}  // namespace
}  // namespace muster::apps
