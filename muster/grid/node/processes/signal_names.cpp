#include "muster/grid/node/processes/signal_names.hpp"

#include <csignal>
#include <cstring>

#include "muster/config/number_text.hpp"

namespace muster::grid::node::processes {

result<int> signal_number(std::string_view text) {
  if (const auto number = config::parse_integer(text); number && *number > 0 && *number < NSIG) {
    return static_cast<int>(*number);
  }
  const std::string_view short_name = text.starts_with("SIG") ? text.substr(3) : text;
  for (int number = 1; number < NSIG; ++number) {
    if (const char* name = ::sigabbrev_np(number); name != nullptr && name == short_name) return number;
  }
  if (short_name == "IO") return SIGIO;  // the C library calls it POLL
  return fail(errc::invalid_argument, "unknown signal '{}'; expected a name such as SIGHUP, or a number from 1 to {}",
              text, NSIG - 1);
}

std::string signal_name(int number) {
  const char* name = ::sigabbrev_np(number);
  return name == nullptr ? std::to_string(number) : fmt::format("SIG{}", name);
}

}  // namespace muster::grid::node::processes
