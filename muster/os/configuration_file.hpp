#pragma once
// The public include path of the configuration file reader (see docs/reference.md).
#include <filesystem>

#include "muster/os/base/configuration_file.hpp"
