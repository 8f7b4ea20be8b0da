#include "apps/commands/completion/completion_script.hpp"

#include "apps/common/program_arguments.hpp"

namespace muster::config {
namespace {

// Verbs and options come from the help texts, and names from the local agent, or from where ICE_CONFIG leads.
constexpr const char* candidates_function = R"sh(# _muster_candidates WORD PREVIOUS PROGRAM [VERB [VERB]]
_muster_candidates() {
  case $2:$1:${4-}:${5-} in
    --node:* | --on:*) timeout 2 "$3" nodes list --quiet ;;
    *:-*:*:*) "$3" ${4+"$4"} ${5+"$5"} --help | grep -oE -- '--[a-z][a-z-]+' ;;
    *:: | *:app: | *:db: | *:servers: | *:nodes: | *:replicas: | *:services: | *:cluster: | *:tls: | *:token: | *:completion:)
      "$3" ${4+"$4"} --help | sed -nE '/^  muster /d; s/^  ([a-z]+) .*/\1/p' ;;
    *:servers:* | *:nodes:* | *:replicas:* | *:services:describe | *:services:watch | *:token:remove)
      timeout 2 "$3" "$4" list --quiet ;;
  esac 2>/dev/null | sort -u
}
)sh";

constexpr const char* bash_completion = R"sh(_muster() {
  local word
  COMPREPLY=()
  while IFS= read -r word; do
    [[ $word != "$2"* ]] || COMPREPLY+=("$(printf %q "$word")")
  done < <(_muster_candidates "$2" "$3" "${COMP_WORDS[@]:0:COMP_CWORD}")
}
complete -o default -F _muster muster
)sh";

constexpr const char* zsh_completion = R"sh(_muster() {
  compadd -- ${(f)"$(_muster_candidates "$PREFIX" "$words[CURRENT-1]" "${(@)words[1,CURRENT-1]}")"} || _files
}
compdef _muster muster
)sh";

constexpr const char* completion_help =
    R"sh(Prints the script that completes muster's commands. The package installs it.
Usage: muster completion SHELL

  bash   source <(muster completion bash)
  zsh    source <(muster completion zsh)
)sh";

}  // namespace

result<std::string> completion_script(std::span<const std::string> arguments) {
  if (arguments.empty() || asks_for_help(arguments.back())) return completion_help;
  if (arguments.size() == 1 && arguments[0] == "bash") return std::string{candidates_function} + bash_completion;
  if (arguments.size() == 1 && arguments[0] == "zsh") return std::string{candidates_function} + zsh_completion;
  return fail(errc::invalid_argument, "muster completion takes one word: bash or zsh");
}

}  // namespace muster::config
