#pragma once

// Programs of earlier releases may include this path.
#include "muster/actor/cell.hpp"
