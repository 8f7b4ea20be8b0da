#pragma once

#include <string>

namespace muster::grid::deployment {

/// How the nodes carry out a change of one application.
struct update_style {
  std::string application{};
  bool is_live{false};  ///< a server keeps running if only its properties change, and gets the new values
  /// The nodes also check the application's unchanged servers, and retry failed installations and property updates.
  /// Unless `is_live` is set, they also restart each process that was started with different properties.
  bool is_reviewed{false};
  bool keeps_data{false};  ///< the nodes keep the data of the servers that the change removes
};

}  // namespace muster::grid::deployment
