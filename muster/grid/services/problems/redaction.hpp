#pragma once

#include <string>
#include <string_view>

/// Removes the details that may contain secrets from a failure's message, for readers who may not see them.
///
/// A rollout stores its failure as a single text, which replicas of other versions also redact. So markers in the text
/// show where the details begin. These markers are part of the stored format, and must never be reworded.
namespace muster::problems {

/// Each of these markers precedes a cause that may quote the values of a descriptor or a configuration.
inline constexpr std::string_view invalid_marker = " is invalid:";
inline constexpr std::string_view installation_marker = " be installed:";
inline constexpr std::string_view reload_marker = " rejected a reload:";

/// Appends the last lines of a server's output to a message, after a marker.
[[nodiscard]] std::string with_output(const std::string& message, std::string_view output);

/// Returns a failure message without the parts that may contain secrets: a server's output, and any cause that follows
/// one of the `*_marker` texts.
[[nodiscard]] std::string_view without_secrets(std::string_view message);

}  // namespace muster::problems
