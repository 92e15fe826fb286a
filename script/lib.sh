# Shared by the scripts, which source it. Moves to the root of the repository, and sets up the compiler's cache.
# shellcheck shell=bash
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@" # started with sh
set -euo pipefail
unset CDPATH
this_script=$(readlink -f "$0")
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root" || exit

# Prints the megabytes of this machine's memory, or the lowest limit of this process's control groups.
memory_megabytes() {
  local least kinds group top file limit
  least=$(($(sed -n 's/^MemTotal: *\([0-9]*\) kB$/\1/p' /proc/meminfo) / 1024))
  while IFS=: read -r _ kinds group; do
    case ,$kinds, in
      ,,) top=/sys/fs/cgroup file=memory.max ;;
      *,memory,*) top=/sys/fs/cgroup/memory file=memory.limit_in_bytes ;;
      *) continue ;;
    esac
    while :; do
      limit=$(cat "$top$group/$file") || true
      if [[ $limit =~ ^[0-9]{1,18}$ ]] && ((limit >> 20 < least)); then least=$((limit >> 20)); fi
      [[ $group == */* ]] || break
      group=${group%/*}
    done
  done </proc/self/cgroup || true
  echo "$least"
}

# A compiler takes up to 1.5 GB, but twice as much for each of the two largest libraries. With little memory, these are
# compiled in pieces (cmake/HearsayTargets.cmake). HEARSAY_MEMORY_MB says how much memory the builds may use.
memory=${HEARSAY_MEMORY_MB:-$(memory_megabytes 2>/dev/null || echo 8000)}
[[ $memory =~ ^[1-9][0-9]{0,8}$ ]] || { echo "HEARSAY_MEMORY_MB must be a number of megabytes, such as 4000" >&2 && exit 2; }
if ((memory < 7000)); then
  export HEARSAY_LITTLE_MEMORY=ON
  jobs=$((memory < 2000 ? 1 : (memory - 500) / 1500))
else
  export HEARSAY_LITTLE_MEMORY=OFF
  jobs=$(((memory - 4000) / 1500))
fi
processors=$(nproc 2>/dev/null || echo 2)
((jobs <= processors)) || jobs=$processors

# Checkouts on this machine share compiled objects, wherever they are. Your own settings of ccache take precedence.
if command -v ccache >/dev/null; then
  export CMAKE_CXX_COMPILER_LAUNCHER=ccache CCACHE_BASEDIR=${CCACHE_BASEDIR-$root}
  [[ -n ${CCACHE_HASHDIR:-} ]] || export CCACHE_NOHASHDIR=1
fi

die() {
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit 1
}

[[ -x script/bootstrap ]] ||
  die "the scripts are not executable, as after unpacking a ZIP file. Get the sources with git clone, or as a tar file"

make_build_folder() {
  mkdir -p build 2>/dev/null || true
  [[ -d build && -w build ]] ||
    die "you may not write to $root/build. If root has built there, use sudo again; or make a clone of your own"
}

# The comment at the head of the calling script is its manual.
manual() { sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$this_script"; }
help_wanted() { [[ ${1:-} == -h || ${1:-} == --help ]]; }
bad_usage() {
  manual >&2
  exit 2
}

# require_tool <name> <oldest version> <command that prints its version>...
require_tool() {
  local name=$1 oldest=$2 cure="Install it, and put its $3 first on the PATH."
  shift 2
  [[ $("$@" 2>/dev/null) =~ [0-9]+(\.[0-9]+)+ ]] || die "hearsay needs $name $oldest or later, but there is no $1 that runs. $cure"
  printf '%s\n' "$oldest" "${BASH_REMATCH[0]}" | sort --version-sort --check=quiet ||
    die "hearsay needs $name $oldest or later, but $(command -v "$1") is ${BASH_REMATCH[0]}. $cure"
}

# Installs what the presets quick and dev need. They are quicker with clang and lld, but work without them.
bootstrap_quick() {
  script/bootstrap build || return
  script/bootstrap quick || echo "${0##*/}: continuing without those packages; the build takes longer"
}

# configure <preset>: quiet unless it fails.
configure() {
  local cache=build/$1/CMakeCache.txt fresh=()
  make_build_folder
  # The checkout may have been moved or copied.
  [[ ! -e $cache || $(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' "$cache") -ef $root ]] || fresh=(--fresh)
  cmake --preset "$1" "${fresh[@]}" "-DHEARSAY_LITTLE_MEMORY=$HEARSAY_LITTLE_MEMORY" >"build/$1.configure.log" 2>&1 || {
    cat "build/$1.configure.log" >&2
    return 1
  }
}

# build <preset> <target>...: waits if another script builds this preset.
build() {
  local preset=$1
  shift
  make_build_folder
  { flock 9 && configure "$preset" && cmake --build --preset "$preset" -j "$jobs" --target "$@"; } 9>"build/$preset.lock"
}
