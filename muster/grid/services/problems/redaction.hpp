#pragma once

#include <string>
#include <string_view>

/// Keeps the details that may contain secrets apart from the rest of a failure's message.
///
/// An error, a rollout's record and a replica's report have only one text for a failure, which replicas of other
/// versions also read. `write_failure` and `read_failure` convert between that text and its parts.
namespace muster::grid::services::problems {

struct failure_message {
  std::string summary;  ///< for every reader, and for the event log
  /// A server's output, or a cause that may quote a descriptor or a configuration. Only administrators may see it. It
  /// continues the summary, so it begins with its own punctuation.
  std::string secret_detail{};
};

/// Returns the `secret_detail` that quotes the last lines of a server's output. It is empty if there are none.
[[nodiscard]] std::string output_detail(std::string_view output);

/// Joins the parts. Leaves out a detail whose beginning `read_failure` would not find, because everyone could read it.
[[nodiscard]] std::string write_failure(const failure_message& failure);
/// Splits the result of `write_failure`, also if other text has been added around it.
[[nodiscard]] failure_message read_failure(std::string_view text);

}  // namespace muster::grid::services::problems
