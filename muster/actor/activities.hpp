#pragma once

// This header is empty. It exists because programs written for earlier releases may include it.
#include "muster/actor/cell.hpp"
