#pragma once
// The public include path of the actor thread pool (see docs/reference.md).
#include "muster/os/base/actor_pool.hpp"
