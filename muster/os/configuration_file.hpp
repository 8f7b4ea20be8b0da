#pragma once
// Programs include the reader of their configuration by this path (docs/reference.md).
#include <filesystem>

#include "muster/os/base/configuration_file.hpp"
