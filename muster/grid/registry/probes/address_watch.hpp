#pragma once

#include <functional>
#include <string>

#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/os/strand.hpp"

namespace muster::probes {

/// Checks once a second whether the machine still has a replica's address. That is the first published address which
/// the machine had at the start, other than on loopback or on a bridge for containers.
class address_watch {
 public:
  /// `on_change` runs on the watch's thread. It gets the address when that is lost, and an empty text when it is back.
  address_watch(catalog::encoded_proxy published, std::function<void(std::string)> on_change);

 private:
  void look();

  const std::function<void(std::string)> on_change_;
  std::string address_;
  bool is_lost_{false};
  os::strand strand_{{.name = "address"}};
};

}  // namespace muster::probes
