#pragma once

#include <fmt/format.h>

// With fmt 9, every source that calls fmt::format_to instantiates the formatters of all built-in types. That takes
// three seconds, or six under a sanitizer, so format.cpp does it once. Later versions of fmt do not need this.
#if FMT_VERSION >= 90000 && FMT_VERSION < 100000 && !defined(FMT_HEADER_ONLY)
#define MUSTER_FORMATS_ONCE 1
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                                   fmt::basic_format_args<fmt::format_context>,
                                                   fmt::detail::locale_ref);
#endif
