#pragma once

// Without this macro, expat.h does not declare the functions that limit the expansion of entities.
#define XML_DTD 1
#include <expat.h>
