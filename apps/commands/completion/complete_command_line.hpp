#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muster::apps {

class verb_parser;

/// The kinds of completion candidates that must be looked up at run time: paths, and the names in a grid.
enum class completion_kind { file, folder, application, group, instance, node, replica, server, service, tag, token };

/// `muster __complete HEAD WORD`, which the scripts of `muster completion` call. Together the two arguments are the
/// command line up to the cursor, as it was typed. The shell replaces WORD.
///
/// The first line of the output is `files`, `folders` or `words`. Each further line is a replacement for WORD.
struct complete_word {
  std::vector<std::string> words{};      ///< the fixed candidates, such as verbs and options
  std::vector<completion_kind> kinds{};  ///< the kinds of candidates to look up at run time
  std::string typed{};                   ///< the unfinished argument, without quotes
  std::string lead{};                    ///< the part of `typed` before the candidate, such as "--on=a,"
  /// How many leading bytes of `typed` the shell does not replace. Bash replaces only the part after `=` or `:`.
  std::size_t kept_bytes{};
  std::vector<std::pair<std::string, std::string>> properties{};  ///< the connection properties on the command line
};

/// Splits a line as a shell does, but expands nothing. The last word is the unfinished one, and may be empty.
[[nodiscard]] std::vector<std::string> shell_words(std::string_view line);

/// Determines what can be completed at the cursor. `muster` is the root of the command tree.
[[nodiscard]] complete_word plan_completion(const verb_parser& muster, const std::string& head,
                                            const std::string& word);

/// Returns the sorted completions for the word at the cursor: the entries of `plan.words` and `names` that begin with
/// what was typed.
[[nodiscard]] std::vector<std::string> replacements(const complete_word& plan, std::vector<std::string> names);

}  // namespace muster::apps
