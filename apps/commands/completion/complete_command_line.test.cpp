#include "apps/commands/completion/complete_command_line.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "apps/tool_command_line.hpp"

namespace muster::apps {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

complete_word plan_for(const std::string& head, const std::string& word = {}) {
  return std::get<complete_word>(parse_command_line(std::vector<std::string>{"__complete", head, word}).value());
}

std::vector<std::string> offers(const std::string& head, const std::string& word) {
  return replacements(plan_for(head, word), /*names=*/{});
}

TEST(completion, offers_the_verbs_of_a_command_under_their_main_names) {
  EXPECT_THAT(offers("muster ", "serv"), ElementsAre("servers", "services"));
  EXPECT_THAT(offers("muster server ", "st"), ElementsAre("start", "stop"));
  EXPECT_THAT(offers("muster node ", "dr"), ElementsAre("drain"));
  EXPECT_THAT(offers("muster token ", ""), ElementsAre("create", "list", "remove"));
  EXPECT_THAT(offers("muster help db ", "b"), ElementsAre("backup"));
  EXPECT_THAT(offers("muster nonsense ", "ser"), IsEmpty());
}

TEST(completion, offers_only_the_options_that_the_command_has) {
  EXPECT_THAT(offers("muster run web ", "--c"), ElementsAre("--check", "--copies"));
  EXPECT_THAT(offers("muster db stat ", "-"), ElementsAre("--help", "--json"));
  EXPECT_THAT(offers("muster agent ", "--li"), ElementsAre("--list-properties"));
  EXPECT_THAT(offers("muster tls certificate a ", ""), Contains("--ca"));
}

TEST(completion, leaves_the_words_of_the_program_to_the_shell) {
  const auto plan = plan_for("muster run web -- ./web ", "--po");
  EXPECT_THAT(plan.words, IsEmpty());
  EXPECT_THAT(plan.kinds, ElementsAre(completion_kind::file));
}

TEST(completion, asks_for_names_of_the_right_kind) {
  using enum completion_kind;
  for (const auto& [line, kind] :
       std::vector<std::pair<std::string, completion_kind>>{{"app remove", application},
                                                            {"remove web", application},
                                                            {"app sync", file},
                                                            {"servers stop a", server},
                                                            {"servers stop --app", application},
                                                            {"servers stop --app Shop", server},
                                                            {"servers list --group", group},
                                                            {"servers list --node", node},
                                                            {"nodes drain --delay 1s", node},
                                                            {"nodes leave", folder},
                                                            {"status -r", replica},
                                                            {"replicas promote", replica},
                                                            {"services describe", service},
                                                            {"services deregister", instance},
                                                            {"services list --tag", tag},
                                                            {"token remove", token},
                                                            {"run web --on", node}}) {
    EXPECT_THAT(plan_for("muster " + line + " ").kinds, ElementsAre(kind)) << line;
  }
  for (const std::string line : {"run", "run web --port", "token create", "nodes drain a", "nodes list"}) {
    EXPECT_THAT(plan_for("muster " + line + " ").kinds, IsEmpty()) << line;
  }
  EXPECT_THAT(plan_for("muster logs ").kinds, ElementsAre(application, group, server));
  EXPECT_THAT(offers("muster token create a --right ", "re"), ElementsAre("read", "register"));
}

TEST(completion, replaces_only_what_the_shell_takes_for_the_word) {
  EXPECT_THAT(replacements(plan_for("muster run web --on=", "a,b"), {"a", "b1"}), ElementsAre("a,b1"));
  EXPECT_THAT(replacements(plan_for("muster run web ", "--on=a,b"), {"a", "b1"}), ElementsAre("--on=a,b1"));
  EXPECT_THAT(replacements(plan_for("muster servers stop a:", "b"), {"a:b1", "b2"}), ElementsAre("b1"));
  EXPECT_THAT(replacements(plan_for("muster servers stop '", "a b"), {"a b1", "b2"}), ElementsAre("a b1"));
  EXPECT_THAT(replacements(plan_for("muster servers stop ", "a\\ b"), {"a b1", "b2"}), ElementsAre("a b1"));
}

TEST(completion, asks_the_grid_that_the_line_names) {
  EXPECT_THAT(plan_for("muster nodes drain --Ice.Config=a --locator 'L:tcp -p 1' -u ann --agent=b:1 ").properties,
              ElementsAre(Pair("Ice.Config", "a"), Pair("Muster.Command.Agent", "b:1"),
                          Pair("Ice.Default.Locator", "L:tcp -p 1"), Pair("IceGridAdmin.Username", "ann")));
}

TEST(completion, survives_any_unfinished_line) {
  const std::string line = R"(muster  run "a b" --on=a,'b' --agent '' -x \--env=\ --locator=x --locator y -- -)";
  for (std::size_t cursor = 0; cursor <= line.size(); ++cursor) {
    const auto plan = plan_for(line.substr(0, cursor));
    EXPECT_EQ(plan.kept_bytes, plan.typed.size());
  }
}

}  // namespace
}  // namespace muster::apps
