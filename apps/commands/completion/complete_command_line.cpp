#include "apps/commands/completion/complete_command_line.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "apps/common/program_arguments.hpp"
#include "apps/common/property_argument.hpp"
#include "apps/tree/prose.hpp"
#include "apps/tree/verb_parser.hpp"

namespace muster::apps {
namespace {

/// Maps a placeholder in the help text, such as APP, to the kind of names that completion offers for it.
constexpr auto kinds_of_values = std::to_array<std::pair<std::string_view, completion_kind>>({
    {"APP", completion_kind::application},
    {"DATABASE", completion_kind::folder},
    {"DIR", completion_kind::folder},
    {"FILE", completion_kind::file},
    {"FOLDER", completion_kind::folder},
    {"GROUP", completion_kind::group},
    {"INSTANCE", completion_kind::instance},
    {"NODE", completion_kind::node},
    {"REPLICA", completion_kind::replica},
    {"SERVER", completion_kind::server},
    {"SERVICE", completion_kind::service},
    {"TAG", completion_kind::tag},
    {"TOKEN", completion_kind::token},
});

constexpr auto words_of_values = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"CHECK", "none tcp"},
    {"LOG", "stderr stdout"},
    {"RIGHT", "admin read register"},
    {"SIGNAL", "SIGHUP SIGINT SIGKILL SIGQUIT SIGTERM SIGUSR1 SIGUSR2"},
});

void offer_values(const CLI::Option& option, complete_word& plan) {
  // Split the option's placeholder into words, because it may have several, as in "[SERVER...] SIGNAL".
  auto text = value_name_of(option);
  std::ranges::replace_if(text, [](char c) { return c < 'A' || c > 'Z'; }, ' ');
  const auto parts = split_at(' ', text);
  for (const auto& [name, kind] : kinds_of_values) {
    if (std::ranges::count(parts, name) != 0) plan.kinds.push_back(kind);
  }
  for (const auto& [name, words] : words_of_values) {
    if (std::ranges::count(parts, name) != 0) plan.words = split_at(' ', words);
  }
  const auto delimiter = plan.typed.rfind(option.get_delimiter());
  if (delimiter != std::string::npos) plan.lead = plan.typed.substr(0, delimiter + 1);
}

/// A summary of the arguments between the verb and the word that is being completed.
struct typed_arguments {
  std::size_t operand_count{0};
  const CLI::Option* open_option{};  ///< the last argument is this option, so its value comes next
  bool has_separator{false};         ///< whether `--` has been typed
  verb_parser::property_list properties{};
};

typed_arguments read_typed_arguments(const verb_parser& verb, std::span<const std::string> words) {
  typed_arguments out;
  CLI::App login;
  add_connection_options(login, out.properties);
  std::vector<std::string> login_words;
  const auto take_value = [&](const std::string& value) {
    const auto name = std::exchange(out.open_option, nullptr)->get_name();
    if (login.get_option_no_throw(name) != nullptr) login_words.insert(login_words.end(), {name, value});
  };
  for (const auto& word : words) {
    if (out.open_option != nullptr) {
      take_value(word);
    } else if (out.has_separator || !word.starts_with('-') || word == "-") {
      ++out.operand_count;
    } else if (word == "--") {
      out.has_separator = true;
    } else if (auto property = as_property(word)) {
      out.properties.push_back(*std::move(property));
    } else if (const auto* option = verb.get_option_no_throw(word.substr(0, word.find('=')));
               option != nullptr && takes_value(*option)) {
      out.open_option = option;
      if (const auto equals = word.find('='); equals != word.npos) take_value(word.substr(equals + 1));
    }
  }
  // Ignore errors in these options. They are reported when the command runs.
  (void)parse_options(login, verb.full_name(), std::move(login_words), /*stray_message=*/"");
  return out;
}

/// The positional argument that takes the next word, after `count` words. Null if there is none.
const CLI::Option* next_operand(const verb_parser& verb, std::size_t count) {
  for (const auto* option : verb.get_options()) {
    if (!option->get_positional()) continue;
    if (count == 0 || option->get_allow_extra_args()) return option;
    --count;
  }
  return nullptr;
}

/// Offers the names of options, or the values for a word such as `--node=`.
void offer_options(const verb_parser& verb, complete_word& plan) {
  const auto equals = plan.typed.find('=');
  if (equals == std::string::npos) {
    plan.words = long_options_of(verb);
    return;
  }
  plan.lead = plan.typed.substr(0, equals + 1);
  if (plan.lead == "--Ice.Config=") plan.kinds.push_back(completion_kind::file);
  if (const auto* option = verb.get_option_no_throw(plan.typed.substr(0, equals))) offer_values(*option, plan);
}

void offer_verbs(const verb_parser& verb, complete_word& plan) {
  for (const auto* next : verb.next_verbs()) plan.words.push_back(next->get_name());
}

}  // namespace

std::vector<std::string> shell_words(std::string_view line) {
  std::vector<std::string> words(1);
  bool has_begun = false;
  char quote = 0;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    const bool is_blank = quote == 0 && (c == ' ' || c == '\t' || c == '\n');
    if (line.substr(i, 2) == "\\\n" && quote != '\'') {
      ++i;  // skip a line continuation
      continue;
    }
    if (is_blank) {
      if (has_begun) words.emplace_back();
    } else if (c == '\\' && quote != '\'') {
      if (++i < line.size()) words.back() += line[i];
    } else if (c == quote) {
      quote = 0;
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    } else {
      words.back() += c;
    }
    has_begun = !is_blank;
  }
  return words;
}

complete_word plan_completion(const verb_parser& muster, const std::string& head, const std::string& word) {
  const auto words = shell_words(head + word);
  complete_word plan{.typed = words.back(), .kept_bytes = shell_words(head).back().size()};
  if (words.size() < 2) return plan;
  // Skip the first word, which is the program's name, and the last one, which is being completed.
  auto rest = std::span{words}.subspan(1, words.size() - 2);
  const auto& verb = muster.descend(rest);
  if (&verb == muster.find_verb("help")) {
    const auto& subject = muster.descend(rest);
    if (rest.empty()) offer_verbs(subject, plan);
    return plan;
  }
  auto typed = read_typed_arguments(verb, rest);
  plan.properties = std::move(typed.properties);
  const auto* operand = next_operand(verb, typed.operand_count);
  const bool takes_verb = rest.empty() && !verb.next_verbs().empty();
  if (typed.open_option != nullptr) {
    offer_values(*typed.open_option, plan);
  } else if (typed.has_separator && operand == nullptr) {
    plan.kinds.push_back(completion_kind::file);  // the program of `muster run`, and its arguments
  } else if (plan.typed.starts_with('-') || (operand == nullptr && !takes_verb)) {
    offer_options(verb, plan);
  } else if (takes_verb) {
    offer_verbs(verb, plan);
  } else {
    offer_values(*operand, plan);
  }
  return plan;
}

std::vector<std::string> replacements(const complete_word& plan, std::vector<std::string> names) {
  names.append_range(plan.words);
  std::set<std::string> matches;
  for (const auto& name : names) {
    const auto argument = plan.lead + name;
    if (argument.starts_with(plan.typed)) matches.insert(argument.substr(std::min(plan.kept_bytes, argument.size())));
  }
  return {matches.begin(), matches.end()};
}

}  // namespace muster::apps
