// What holds for every command in the tree, and for the texts that are generated from it.

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "apps/commands/app/app_command_line.hpp"
#include "apps/commands/events/events_command_line.hpp"
#include "apps/commands/operate/operate_command_line.hpp"
#include "apps/commands/receptionist/receptionist_command_line.hpp"
#include "apps/daemons/agent_command_line.hpp"
#include "apps/daemons/node_command_line.hpp"
#include "apps/tool_command_line.hpp"
#include "apps/tree/prose.hpp"
#include "muster/base/overloaded.hpp"
#include "muster/base/trim.hpp"

namespace muster::apps {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

std::string text_or_refusal(const auto& parsed, const auto& text_of) {
  return parsed ? std::string{text_of(*parsed)} : "refused: " + parsed.error().message;
}

std::string daemon_outcome(const auto& parsed, const std::string& help) {
  return text_or_refusal(parsed,
                         [&](const auto& line) { return line.requested == decltype(line.requested)::run ? "" : help; });
}

/// Parses a line to its end. Returns the help that it prints, or its refusal, or an empty text if it would run.
std::string outcome_of(const std::string& line) {
  const auto words = shell_words(line);
  const auto help = [](const auto& parsed) { return parsed.help; };
  const overloaded finish{
      [](const show_text& shown) { return shown.text; },
      [&](const run_app& to) { return text_or_refusal(parse_app_command_line(to.arguments), help); },
      [&](const run_events& to) { return text_or_refusal(parse_events_command_line(to.arguments), help); },
      [&](const run_operate& to) { return text_or_refusal(parse_operate_command_line(to.arguments), help); },
      [](const run_agent& to) {
        return daemon_outcome(parse_agent_command_line("muster agent", to.arguments), agent_help("muster agent"));
      },
      [](const run_node& to) {
        return daemon_outcome(parse_node_command_line("muster node", to.arguments), node_help("muster node"));
      },
      [](const run_registry& to) {
        return daemon_outcome(parse_registry_command_line("muster registry", to.arguments),
                              registry_help("muster registry"));
      },
      [](const run_receptionist& to) {
        const auto parsed = parse_receptionist_command_line("muster receptionist", to.arguments);
        return parsed && !parsed->help.empty() ? parsed->help
                                               : daemon_outcome(parsed, receptionist_help("muster receptionist"));
      },
      [](const auto&) { return std::string{}; }};
  return text_or_refusal(parse_command_line(std::span{words}.subspan(1)),
                         [&](const command& parsed) { return std::visit(finish, parsed); });
}

std::vector<page_entry> entries_of(const command_page& page) {
  std::vector<page_entry> entries;
  for (const auto& section : page.sections)
    entries.insert(entries.end(), section.entries.begin(), section.entries.end());
  return entries;
}

/// The commands among a page's examples, without comments, and each in one piece.
std::vector<std::string> example_commands(const command_page& page) {
  std::vector<std::string> commands;
  for (const auto& section : page.sections) {
    for (const auto& line : split_at('\n', section.code)) {
      if (line.starts_with("muster ")) commands.emplace_back(trim_back(line.substr(0, line.find("  #")), " "));
      if (line.starts_with(' ')) commands.back() += '\n' + line;
    }
  }
  return commands;
}

TEST(command_tree, the_reference_is_up_to_date) {
  const std::string path = MUSTER_DOCS "/reference/commands.md";
  const std::string generated = reference_page(command_pages());
  if (std::getenv("MUSTER_REWRITE_EXPECTED") != nullptr) std::ofstream{path} << generated;
  std::ostringstream text;
  text << std::ifstream{path}.rdbuf();
  EXPECT_TRUE(text.str() == generated) << "run this test with MUSTER_REWRITE_EXPECTED=1 to rewrite " << path;
}

TEST(command_tree, the_help_first_says_what_muster_is) {
  EXPECT_TRUE(outcome_of("muster --help").starts_with("Muster is a service registry"));
}

TEST(command_tree, each_command_has_one_help_that_fits_80_columns) {
  for (const auto& page : command_pages()) {
    const std::string help = help_text(page);
    EXPECT_EQ(outcome_of(page.name + " --help"), help);
    EXPECT_EQ(outcome_of("muster help" + page.name.substr(std::string_view{"muster"}.size())), help);
    for (const auto& line : split_at('\n', help)) EXPECT_LE(line.size(), 80U) << page.name << ": " << line;
  }
}

TEST(command_tree, the_overview_is_grouped_by_task) {
  const auto overview = outcome_of("muster");
  EXPECT_THAT(overview, HasSubstr("\nRUN PROGRAMS\n  run "));
  EXPECT_THAT(overview, HasSubstr("\nSTART A GRID\n  agent "));
  EXPECT_THAT(overview, Not(HasSubstr("__complete")));
  EXPECT_THAT(outcome_of("muster help run"), HasSubstr("\n  muster run NAME [OPTIONS] -- PROGRAM [ARGUMENT...]\n"));
}

TEST(command_tree, each_command_has_an_example_and_accepts_all_of_them) {
  for (const auto& page : command_pages()) {
    const bool has_verbs = page.related.size() > 1;
    EXPECT_TRUE(has_verbs || help_text(page).find("\nEXAMPLE") != std::string::npos) << page.name;
    for (const auto& line : example_commands(page)) EXPECT_THAT(outcome_of(line), Not(StartsWith("refused"))) << line;
  }
}

TEST(command_tree, each_command_that_reports_has_json) {
  std::vector<std::string> without;
  for (const auto& page : command_pages()) {
    const bool has_json = std::ranges::count(entries_of(page), "--json", &page_entry::term) != 0;
    if (!has_json && page.related.size() == 1) without.push_back(page.name);
  }
  EXPECT_THAT(without, ElementsAre("muster agent", "muster registry", "muster node", "muster help",
                                   "muster completion bash", "muster completion zsh"));
}

TEST(command_tree, each_time_accepts_a_unit_and_tells_its_limit) {
  for (const auto& page : command_pages()) {
    for (const auto& entry : entries_of(page)) {
      if (!entry.term.ends_with(" TIME")) continue;
      EXPECT_THAT(entry.text, HasSubstr(" to ")) << page.name << " " << entry.term;
      const auto option = entry.term.substr(0, entry.term.find(' '));
      const auto line = fmt::format("{} {} {}", page.name, option, option == "--days" ? "30d" : "30s");
      // The line lacks its other arguments, but CLI11 checks the values first.
      const auto ending = page.name == "muster run" ? " -- program" : "";
      EXPECT_THAT(outcome_of(line + ending), Not(HasSubstr(option + ": "))) << line;
      EXPECT_THAT(outcome_of(line + "x" + ending),
                  page.name == "muster services register" ? HasSubstr("is required") : HasSubstr(option + ": "));
    }
  }
}

TEST(command_tree, singular_and_plural_are_the_same_command) {
  for (const auto& [other, name] :
       std::vector<std::pair<std::string, std::string>>{{"apps list", "app list"},
                                                        {"tokens list", "token list"},
                                                        {"server log", "servers logs"},
                                                        {"service list", "services list"},
                                                        {"replica list", "replicas list"},
                                                        {"node list", "nodes list"},
                                                        {"node drain", "nodes drain"},
                                                        {"event", "events"},
                                                        {"log", "logs"},
                                                        {"cluster member", "cluster members"}}) {
    EXPECT_THAT(outcome_of("muster " + other + " --help"), HasSubstr("USAGE\n  muster " + name + " "));
  }
  EXPECT_THAT(outcome_of("muster node --help"), HasSubstr("--deploy FILE")) << "it is still the daemon";
}

TEST(command_tree, a_typo_gets_a_suggestion) {
  for (const auto& [line, meant] :
       std::vector<std::pair<std::string, std::string>>{{"stauts", "`muster status`"},
                                                        {"serv", "`muster servers` or `muster services`"},
                                                        {"rm web", "`muster remove`"},
                                                        {"drain n", "`muster nodes drain`"},
                                                        {"servers ls", "`muster servers list`"},
                                                        {"services rm web", "`muster services deregister`"},
                                                        {"tokens ls", "`muster token list`"},
                                                        {"node lsit", "`muster nodes list`"},
                                                        {"app deploy a.xml", "`muster app sync`"},
                                                        {"help db bakcup", "`muster db backup`"},
                                                        {"status --jsno", "--json"},
                                                        {"ping -json", "--json"},
                                                        {"run web --replicas=3 -- web", "--copies"},
                                                        {"agent --jion a", "--join"}}) {
    EXPECT_THAT(outcome_of("muster " + line), HasSubstr("; did you mean " + meant + "?"));
  }
  EXPECT_EQ(outcome_of("muster xyzzy"), "refused: xyzzy: no such verb; muster --help lists the verbs");
  EXPECT_EQ(outcome_of("muster ping --x"),
            "refused: muster ping: --x: no such option; muster ping --help lists the options");
}

TEST(command_tree, an_unknown_option_is_reported_before_any_other_mistake) {
  for (const auto& page : command_pages()) {
    if (page.related.size() > 1 || page.name == "muster help") continue;
    for (const auto* arguments : {" --xyzzy", " --xyzzy 1", " a b c --xyzzy"}) {
      EXPECT_THAT(outcome_of(page.name + arguments), HasSubstr("--xyzzy: no such option")) << page.name << arguments;
    }
  }
}

TEST(command_tree, a_manual_page_keeps_what_roff_would_change) {
  const command_page page{"muster a", "Do it.", ".x --y isn't `z`", {"muster a \\"}, {}, {"muster"}};
  EXPECT_EQ(man_page(page, "1.0"), R"(.TH MUSTER-A 1 "" "Muster 1.0" "User Commands"
.nr HY 0
.nh
.ad l
.SH NAME
muster\-a \- Do it.
.SH SYNOPSIS
.EX
muster a \e
.EE
.SH DESCRIPTION
\&.x \fB\-\-y\fR isn\(aqt \fBz\fR
.SH SEE ALSO
\fBmuster\fR(1)
)");
}

}  // namespace
}  // namespace muster::apps
