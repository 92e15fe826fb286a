// The version of this release. CMakeLists.txt reads it from here.
#pragma once

#define HEARSAY_VERSION_MAJOR 0
#define HEARSAY_VERSION_MINOR 3
#define HEARSAY_VERSION_PATCH 0
// 0.1.0 is 100, 1.2.3 is 10203: `#if HEARSAY_VERSION >= 200`.
#define HEARSAY_VERSION (HEARSAY_VERSION_MAJOR * 10000 + HEARSAY_VERSION_MINOR * 100 + HEARSAY_VERSION_PATCH)
