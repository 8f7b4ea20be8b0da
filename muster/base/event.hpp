#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/format.hpp"

namespace muster {

enum class severity : std::uint8_t { trace, debug, info, warning, error };

[[nodiscard]] std::string_view to_string(severity level) noexcept;

/// A structured log entry: a fixed name and named values. It records a fact that an operator acts on or needs later.
/// The `event_log` decides how to display it.
struct event {
  struct field {
    std::string_view key;  ///< a string literal: lower case with underscores
    std::string value;
  };

  severity level{severity::info};
  std::string_view name;  ///< a string literal: what happened, in the past tense, for example "slave_dropped"
  std::vector<field> fields;

  event(severity event_level, std::string_view event_name) : level{event_level}, name{event_name} {}

  /// Adds a value: `event{severity::info, "slave_dropped"}.with("slave", name).with("serial", serial)`.
  /// For an event in a variable, avoid `e = std::move(e).with(...)`: the self-move loses the fields.
  template <typename Self, typename T>
  Self&& with(this Self&& self, std::string_view key, const T& value) {
    self.add_field(key, fmt::make_format_args(value));
    return std::forward<Self>(self);
  }

 private:
  void add_field(std::string_view key, fmt::format_args value);
};

/// The interface of a log. Any thread may write to it, and a write never waits for a network peer. `wants` lets the
/// caller skip building an event that would be filtered out.
class event_log {
 public:
  event_log() = default;
  event_log(const event_log&) = delete;
  event_log& operator=(const event_log&) = delete;
  virtual ~event_log() = default;

  [[nodiscard]] virtual bool wants(severity level) const noexcept = 0;
  virtual void write(const event& entry) = 0;
};

}  // namespace muster
