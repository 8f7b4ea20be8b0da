#pragma once

#include <fmt/format.h>

// With fmt 9, every .cpp file that calls fmt::format_to instantiates the formatters of all built-in types. That adds
// three seconds of compile time, or six with a sanitizer. So only format.cpp instantiates them. Later versions of fmt
// do not need this workaround.
#if FMT_VERSION >= 90000 && FMT_VERSION < 100000 && !defined(FMT_HEADER_ONLY)
#define MUSTER_FMT_EXTERN_TEMPLATE 1
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                                   fmt::basic_format_args<fmt::format_context>,
                                                   fmt::detail::locale_ref);
#endif
