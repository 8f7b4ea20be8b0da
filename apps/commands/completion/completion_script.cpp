#include "apps/commands/completion/completion_script.hpp"

#include "apps/tree/verb_parser.hpp"

namespace muster::apps {
namespace {

// The completion scripts contain no list of commands. They run `muster __complete`, with a timeout because it may query
// the grid.
constexpr const char* bash_completion = R"sh(_muster() {
  local line=${COMP_LINE:0:COMP_POINT} kind word
  local head=${line%"$2"}
  COMPREPLY=()
  {
    read -r kind
    while IFS= read -r word; do
      # Backslashes do not protect a word after a quote, so only harmless names are offered there.
      if [[ $head != *[\'\"] ]]; then
        printf -v word %q "$word"
      elif [[ $word == *[^[:alnum:]_.:/@=,+\ -]* ]]; then
        continue
      fi
      COMPREPLY+=("$word")
    done
  } < <(timeout 2 "${1/#\~/$HOME}" __complete "$head" "$2" 2>/dev/null)
  case $kind in
    files) compopt -o default ;;
    folders) compopt -o dirnames ;;
  esac
}
complete -F _muster muster
)sh";

constexpr const char* zsh_completion = R"sh(_muster() {
  local head="${(j: :)words[1,CURRENT-1]} "
  local -a lines
  lines=(${(f)"$(timeout 2 ${~words[1]} __complete "$head" "$words[CURRENT]" 2>/dev/null)"})
  case $lines[1] in
    files) compset -P '-*='; _files ;;
    folders) compset -P '-*='; _files -/ ;;
    *) compadd -- $lines[2,-1] ;;
  esac
}
compdef _muster muster
)sh";

void add_shell(verb_parser& completion, const std::string& shell, const char* text, show_text& script) {
  auto& verb = completion.add_verb(shell, fmt::format("Print the completion script for {}.", shell));
  verb.manual = {.usage = {""}, .examples = "source <({program})"};
  verb.values_for<show_text>(script).text = text;
}

}  // namespace

void declare_completion(verb_parser& completion, show_text& script) {
  completion.alias("completions")->description("Print a shell completion script.");
  completion.manual.description =
      "The package installs the scripts for both bash and zsh. They complete verbs, options, and names such as those "
      "of servers, nodes and applications. Names are fetched from the grid that the command would connect to, if it "
      "responds within 2 seconds.";
  add_shell(completion, "bash", bash_completion, script);
  add_shell(completion, "zsh", zsh_completion, script);
}

result<std::string> completion_script(std::span<const std::string> arguments) {
  return parse_verb("muster completion", declare_completion, arguments).transform([](const auto& out) {
    return out.text;
  });
}

}  // namespace muster::apps
