#include "muster/grid/catalog/identity.hpp"

#include <Ice/Initialize.h>

namespace muster::grid::catalog {

std::string to_text(identity_view id) { return Ice::identityToString(to_identity(id), Ice::ToStringMode::Unicode); }

}  // namespace muster::grid::catalog
