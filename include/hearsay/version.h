// The version of these headers and of the library, for C and C++. CMakeLists.txt reads it from here.
#pragma once

#define HEARSAY_VERSION_MAJOR 0
#define HEARSAY_VERSION_MINOR 5
#define HEARSAY_VERSION_PATCH 0
// 0.1.0 is 100, 1.2.3 is 10203: `#if HEARSAY_VERSION >= 200`.
#define HEARSAY_VERSION (HEARSAY_VERSION_MAJOR * 10000 + HEARSAY_VERSION_MINOR * 100 + HEARSAY_VERSION_PATCH)

#ifdef __cplusplus
extern "C" {
#endif

// The HEARSAY_VERSION of the library that this program has linked or loaded.
int hearsay_library_version(void);

// 1 if the library fits the headers that this source was compiled with: they differ in the patch at most. With 0,
// call nothing else, and compile the program again with the headers of that library.
static inline int hearsay_version_matches(void) { return hearsay_library_version() / 100 == HEARSAY_VERSION / 100; }

#ifdef __cplusplus
}
#endif
