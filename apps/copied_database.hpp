#pragma once

#include "muster/base/result.hpp"
#include "muster/os/store/lmdb_store.hpp"

namespace muster::apps {

/// Marks a restored or copied database, so that its next start as master begins a new term (a numbered period with one
/// master). That is needed because the original may have received more changes after the copy was made. Other replicas
/// may have those changes, under the serial numbers that this master would use next.
[[nodiscard]] result<void> mark_for_new_term(os::lmdb_store& store);

}  // namespace muster::apps
