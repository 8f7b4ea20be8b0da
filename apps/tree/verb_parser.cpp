#include "apps/tree/verb_parser.hpp"

#include <algorithm>
#include <tuple>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/suggestion.hpp"

namespace muster::apps {
namespace {

/// Returns the full names, in backticks, of the verbs whose name or alias resembles `word`.
std::vector<std::string> full_names_like(const std::string& word, const std::vector<verb_parser*>& verbs) {
  std::vector<std::string> names;
  for (const auto* verb : verbs) {
    names.push_back(verb->get_name());
    names.insert(names.end(), verb->get_aliases().begin(), verb->get_aliases().end());
  }
  const auto nearest = names_like(word, names);
  std::vector<std::string> out;
  for (const auto* verb : verbs) {
    const auto is_its_name = [verb](const std::string& name) { return verb->check_name(name); };
    if (std::ranges::any_of(nearest, is_its_name)) out.push_back(fmt::format("`{}`", verb->full_name()));
  }
  return out;
}

}  // namespace

verb_parser::verb_parser(std::string full_name)
    : CLI::App{"", full_name.substr(full_name.rfind(' ') + 1)}, full_name_{std::move(full_name)} {
  set_help_flag("-h,--help", "Show the help.");
  group("Verbs");
}

verb_parser& verb_parser::add_verb(const std::string& name, std::string summary) {
  const auto verb = std::make_shared<verb_parser>(full_name_ + ' ' + name);
  verb->description(std::move(summary));
  // Disable the subcommand in CLI11, because `read` selects the verb itself. CLI11 would match the verb's name at any
  // position, even where it is an operand such as a token's name.
  verb->disabled();
  add_subcommand(verb);
  verbs_.push_back(verb.get());
  return *verb;
}

verb_parser* verb_parser::find_verb(const std::string& word) const {
  const auto& candidates = next_verbs();
  const auto found = std::ranges::find_if(candidates, [&](const auto* verb) { return verb->check_name(word); });
  return found != candidates.end() ? *found : nullptr;
}

const verb_parser& verb_parser::descend(std::span<const std::string>& words) const {
  const auto* verb = words.empty() ? nullptr : find_verb(words.front());
  if (verb == nullptr) return *this;
  words = words.subspan(1);
  return verb->descend(words);
}

std::vector<std::string> verb_parser::verbs_like(const std::string& word) const {
  if (auto near = full_names_like(word, next_verbs()); !near.empty()) return near;
  // Also search one level deeper, because the user may have left out a word: `muster drain` for `muster nodes drain`.
  std::vector<verb_parser*> lower;
  for (const auto* verb : verbs_) lower.insert(lower.end(), verb->verbs_.begin(), verb->verbs_.end());
  return full_names_like(word, lower);
}

error verb_parser::no_such_verb(const std::string& word) const {
  const auto meant = verbs_like(word);
  const auto advice = meant.empty() ? full_name_ + " --help lists the verbs" : did_you_mean(meant);
  return {errc::invalid_argument, fmt::format("{}: no such verb; {}", word, advice)};
}

result<std::string> verb_parser::read(std::span<const std::string> arguments) {
  if (needs_verb()) {
    if (arguments.empty() || asks_for_help(arguments.front())) return help_text(page_of(*this));
    auto* verb = find_verb(arguments.front());
    return verb != nullptr ? verb->read(arguments.subspan(1)) : fail(no_such_verb(arguments.front()));
  }
  if (std::ranges::any_of(arguments, asks_for_help)) return help_text(page_of(*this));
  std::vector<std::string> options{arguments.begin(), arguments.end()};
  if (properties_ != nullptr) std::tie(*properties_, options) = split_properties(arguments);
  const bool has_operands = std::ranges::any_of(get_options(), &CLI::Option::get_positional);
  const auto stray_message = fmt::format("this verb takes {}; {} --help explains it",
                                         has_operands ? "no further argument" : "only options", full_name_);
  auto status = parse_options(*this, full_name_, std::move(options), stray_message);
  if (status && finish_) status = finish_();
  return status.transform([] { return std::string{}; });
}

}  // namespace muster::apps
