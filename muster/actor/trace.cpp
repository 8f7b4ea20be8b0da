#include "muster/actor/trace.hpp"

#include <algorithm>
#include <charconv>
#include <set>

#include "muster/base/trim.hpp"

namespace muster {
namespace {

/// The format of a `traceparent` header. Each x stands for a lower-case hexadecimal digit.
constexpr std::string_view traceparent_form = "xx-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx";

bool has_form_of_traceparent(std::string_view text) {
  const auto fits = [](char given, char wanted) {
    return wanted == '-' ? given == '-' : (given >= '0' && given <= '9') || (given >= 'a' && given <= 'f');
  };
  const std::size_t size = traceparent_form.size();
  if (!std::ranges::equal(text.substr(0, size), traceparent_form, fits) || text.starts_with("ff")) return false;
  // Allow extra fields at the end unless the version is 00, because later versions of the standard may add some.
  return text.size() == size || (!text.starts_with("00") && text[size] == '-');
}

std::uint64_t hexadecimal_value(std::string_view digits) {
  std::uint64_t value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value, /*base=*/16);
  return value;
}

bool has_ids(const trace_context& context) {
  return context.span_id != 0 && (context.trace_id[0] != 0 || context.trace_id[1] != 0);
}

/// True for a valid entry of `tracestate`. Keys are checked against W3C Trace Context level 2, which also allows all
/// keys of level 1.
bool is_state_entry(std::string_view key, std::string_view value) {
  constexpr std::size_t part_bytes_max = 256;
  constexpr std::string_view key_characters = "abcdefghijklmnopqrstuvwxyz0123456789_-*/@";
  if (key.empty() || key.size() > part_bytes_max || value.empty() || value.size() > part_bytes_max) return false;
  return key.find_first_not_of(key_characters) == key.npos && key.find_first_of("_-*/@") != 0 &&
         std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~' && c != '='; });
}

bool is_well_formed(std::string_view state) {
  constexpr std::size_t entries_max = 32;
  std::set<std::string_view> keys;
  while (!state.empty()) {
    const std::string_view padded = state.substr(0, state.find(','));
    state.remove_prefix(std::min(padded.size() + 1, state.size()));
    const std::string_view entry = trim(padded, " \t");
    if (entry.empty()) continue;
    const std::string_view key = entry.substr(0, entry.find('='));
    if (key == entry || !is_state_entry(key, entry.substr(key.size() + 1)) || !keys.insert(key).second) return false;
  }
  return keys.size() <= entries_max;
}

std::string_view usable_part(std::string_view state) {
  if (state.size() > trace_context::state_bytes_max) {
    const std::size_t last_comma = state.rfind(',', trace_context::state_bytes_max);
    state = state.substr(0, last_comma == std::string_view::npos ? 0 : last_comma);
  }
  return is_well_formed(state) ? state : std::string_view{};
}

}  // namespace

result<trace_context> trace_context::parse(std::string_view traceparent, std::string_view tracestate) {
  const std::string_view text = trim(traceparent, " \t");
  trace_context out;
  if (has_form_of_traceparent(text)) {
    out = {.trace_id = {hexadecimal_value(text.substr(3, 16)), hexadecimal_value(text.substr(19, 16))},
           .span_id = hexadecimal_value(text.substr(36, 16)),
           .flags = static_cast<std::uint8_t>(hexadecimal_value(text.substr(53, 2))),
           .state = std::string{usable_part(trim(tracestate, " \t"))}};
  }
  if (has_ids(out)) return out;
  return fail(errc::invalid_argument,
              "the traceparent header is malformed; it must be 00-TRACE-SPAN-FLAGS, with 32, 16 and 2 hexadecimal "
              "digits in lower case, and no id may be 0");
}

std::string trace_context::traceparent() const {
  return fmt::format("00-{:016x}{:016x}-{:016x}-{:02x}", trace_id[0], trace_id[1], span_id, flags);
}

std::optional<trace_context> current_trace() {
  const actor_kernel::trace_ptr& trace = actor_kernel::trace_here();
  return trace ? std::optional{trace->context} : std::nullopt;
}

actor_kernel::trace_ptr actor_kernel::share(trace_context context) {
  if (!has_ids(context)) return nullptr;
  context.state.resize(usable_part(context.state).size());
  return new shared_trace{std::move(context)};
}

}  // namespace muster
