#include "apps/daemons/console_pages.hpp"

namespace muster::apps {

/// Returns the content of an embedded console file. console/embed.cmake generates the definition.
std::string_view console_file(std::string_view name);

grid::daemon::http_routes console_pages() {
  const auto file = [](std::string_view name, const char* type) {
    return [name, type] {
      constexpr const char* policy =
          "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri "
          "'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";
      return grid::daemon::http_response{200,
                                         type,
                                         std::string{console_file(name)},
                                         {{"Content-Security-Policy", policy}, {"Referrer-Policy", "same-origin"}}};
    };
  };
  // Redirect to a relative URL, because a reverse proxy may serve the replica under a path prefix.
  const auto redirect = [] {
    return grid::daemon::http_response{302, "text/plain", "The console is at /ui/.\n", {{"Location", "ui/"}}};
  };
  return {{"/", redirect},
          {"/ui", redirect},
          {"/ui/", file("index.html", "text/html; charset=utf-8")},
          {"/ui/main.js", file("main.js", "text/javascript; charset=utf-8")},
          {"/ui/main.css", file("main.css", "text/css; charset=utf-8")},
          {"/ui/icon.svg", file("icon.svg", "image/svg+xml")}};
}

}  // namespace muster::apps
