# Shows how far a build of the program is. Sourced after lib.sh.
#
# Counting the steps would not do: six of them take nearly all the time, and the largest takes half of it. So the
# display follows the clock, towards an end that is estimated again whenever a step has finished.
# shellcheck shell=bash

# expected_seconds <ninja's log> <compilers>: how long a first build takes on this machine, judged by the libraries that
# are compiled already.
expected_seconds() {
  awk -v compilers="$2" '
    BEGIN {  # seconds with clang, not optimised, on a usual machine
      usual["agent"] = 95; usual["core"] = 80; usual["cli"] = 40; usual["host"] = 40; usual["sim"] = 25
      usual["experiments"] = 25
    }
    match($4, /unity\/[a-z]+_0\.cc\.o$/) { took[substr($4, RSTART + 6, RLENGTH - 13)] = ($2 - $1) / 1000 }
    END {
      for (library in usual) {
        all += usual[library]
        if (library in took) { finished += usual[library]; seconds += took[library] }
      }
      work = all / compilers > usual["agent"] ? all / compilers : usual["agent"]
      print int(1.1 * work * (finished ? seconds / finished : 1))  # a tenth is for the small steps
    }' "$1" 2>/dev/null || expected_seconds /dev/null "$2"
}

# next_progress <progress> <seconds left>: the progress after another second, in hundredths of a percent. It never goes
# back, and only slows down if the build takes longer than expected.
next_progress() { echo $(($1 + (9900 - $1) / ($2 > 15 ? $2 : 15))); }

# show_progress <build folder> <compilers>: reads the build's output until it ends. Prints a line every second on a
# terminal, and otherwise every 20 seconds.
show_progress() {
  local progress=0 elapsed=0 began=$SECONDS every=20 end=$'\n' bar
  [[ ! -t 1 ]] || every=1 end=$'\r'
  while read -r -t 1 _ || (($? > 128)); do
    while ((elapsed < SECONDS - began)); do
      progress=$(next_progress "$progress" $(($(expected_seconds "$1/.ninja_log" "$2") - elapsed)))
      elapsed=$((elapsed + 1))
      ((elapsed % every == 0)) || continue
      printf -v bar '%*s' $((progress * 40 / 10000)) ''
      printf 'building [%-40s] about %2d %% after %d s%s' "${bar// /#}" $((progress / 100)) "$elapsed" "$end"
    done
  done
  ((elapsed < every)) || printf 'the build has ended after %-50s\n' "$elapsed s"
}
