#pragma once

#include "muster/testing/scheduler.hpp"  // IWYU pragma: export
