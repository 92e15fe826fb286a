#!/bin/sh
# Hides the symbols of other libraries in a static library.
#
#   seal.sh ARCHIVE
#
# Boost's templates leave weak symbols in our objects. If a program uses another release of Boost, the linker would keep
# one definition for both, and the two are incompatible. So all objects are linked into one, in which those symbols are
# local. For that they must not be in section groups, which the linker still merges by name, nor be "unique"
# (-fno-gnu-unique).
set -eu
archive=$1
whole=$archive.o
foreign=$archive.foreign
trap 'rm -f "$whole" "$foreign"' EXIT
"${LD:-ld}" -r --force-group-allocation --whole-archive "$archive" -o "$whole"
"${NM:-nm}" --defined-only "$whole" | awk '$2 ~ /[A-Zuvw]/ && $3 ~ /(^|[0-9])boost/ { print $3 }' >"$foreign"
[ ! -s "$foreign" ] || "${OBJCOPY:-objcopy}" --localize-symbols="$foreign" "$whole"  # it fails on an empty list
rm -f "$archive"
"${AR:-ar}" rcs "$archive" "$whole"
