// The compiled part of toml++, so that the program needs no shared library that is written in C++.
#define TOML_IMPLEMENTATION
#include <toml++/toml.h>
