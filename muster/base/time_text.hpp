#pragma once

#include <cstdint>
#include <string>

namespace muster {

/// Formats milliseconds since 1970 as `2026-01-31T14:30:00.000Z`.
[[nodiscard]] std::string to_time_text(std::int64_t time_ms);

}  // namespace muster
