# What makes builds quicker: many sources compiled as one, precompiled headers, and lld (docs/decisions/0019).

cmake_dependent_option(HEARSAY_UNITY "Compile many sources as one; three times faster" OFF HEARSAY_DEVELOPER ON)
set(HEARSAY_UNITY_MAX 1000 CACHE STRING "How many sources at most: few are quicker to build again after a change")
# The scripts set this variable in the environment if the machine has less than 7 GB.
option(HEARSAY_LITTLE_MEMORY "Compile the libraries in pieces, for which 1.5 GB are enough" $ENV{HEARSAY_LITTLE_MEMORY})
if(HEARSAY_LITTLE_MEMORY AND HEARSAY_UNITY_MAX GREATER 30 AND NOT HEARSAY_PROFILE STREQUAL "RECORD")
  set(HEARSAY_UNITY_MAX 30)
endif()
option(HEARSAY_PRECOMPILE "Precompile the headers that most sources include; pays with a small HEARSAY_UNITY_MAX" OFF)
if(HEARSAY_PRECOMPILE)
  # A precompiled header contains absolute paths, so checkouts cannot share what was compiled with it.
  set(CMAKE_CXX_COMPILER_LAUNCHER "")
endif()

# Writes unity/<name>.cc, which includes these sources, and appends it to the list `batches`. (CMake's own UNITY_BUILD
# writes absolute paths, which the compiler's cache would not recognise in another checkout.)
function(hearsay_write_batch name)
  set(text)
  foreach(source IN LISTS ARGN)
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${source})
    if(PROJECT_IS_TOP_LEVEL)
      string(PREPEND path ${hearsay_root})
    else()
      string(REGEX REPLACE "^src/" "" path ${path})
    endif()
    string(APPEND text "#include \"${path}\"\n")
  endforeach()
  set(batch ${PROJECT_BINARY_DIR}/unity/${name}.cc)
  file(CONFIGURE OUTPUT ${batch} CONTENT "${text}" @ONLY)
  set_source_files_properties(${batch} PROPERTIES COMPILE_OPTIONS
    "-iquote.;-iquote${hearsay_root}src;-iquote${hearsay_root}include;-iquote${hearsay_root}tests")
  set(batches ${batches} ${batch} PARENT_SCOPE)
endfunction()

# hearsay_unity(<list of sources> <name> <how many in one>): with HEARSAY_UNITY, replaces the sources by batches.
#
# The sources of a folder stay together, and a batch is named after its first folder. So a changed header touches few
# batches, and a new file rarely changes more than its own. A large folder is cut into equal parts; small ones share.
function(hearsay_unity list name size)
  list(LENGTH ${list} count)
  if(NOT HEARSAY_UNITY OR count EQUAL 0)
    return()
  endif()
  if(size GREATER HEARSAY_UNITY_MAX)
    set(size ${HEARSAY_UNITY_MAX})
  endif()
  set(batches)
  if(count LESS_EQUAL size)
    hearsay_write_batch(${name}_0 ${${list}})  # the recorded profile knows this name
    set(${list} ${batches} PARENT_SCOPE)
    return()
  endif()

  set(folders)
  foreach(source IN LISTS ${list})
    cmake_path(GET source PARENT_PATH folder)
    file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR}/src ${folder})
    string(MAKE_C_IDENTIFIER ${folder} folder)
    list(APPEND folders ${folder})
    list(APPEND sources_of_${folder} ${source})
  endforeach()
  list(REMOVE_DUPLICATES folders)

  set(batch)
  foreach(folder IN LISTS folders)
    list(LENGTH sources_of_${folder} count)
    math(EXPR last_part "(${count} - 1) / ${size}")
    foreach(part RANGE ${last_part})
      math(EXPR first "${count} * ${part} / (${last_part} + 1)")
      math(EXPR length "${count} * (${part} + 1) / (${last_part} + 1) - ${first}")
      list(LENGTH batch taken)
      math(EXPR room "${size} - ${taken}")
      if(length GREATER room)
        hearsay_write_batch(${batch_name} ${batch})
        set(batch)
      endif()
      if(NOT batch)
        set(batch_name ${name}-${folder}_${part})
      endif()
      list(SUBLIST sources_of_${folder} ${first} ${length} sources)
      list(APPEND batch ${sources})
    endforeach()
  endforeach()
  hearsay_write_batch(${batch_name} ${batch})
  set(${list} ${batches} PARENT_SCOPE)
endfunction()

# hearsay_precompile(<target> <header>...): with HEARSAY_PRECOMPILE, every source of the target begins with these headers
# and the common ones of the standard library.
function(hearsay_precompile target)
  if(NOT HEARSAY_PRECOMPILE OR NOT TARGET ${target})
    return()
  endif()
  set(headers algorithm array charconv chrono cmath deque functional map memory optional set span string utility variant
    vector ${ARGN})
  list(TRANSFORM headers REPLACE "^(.+)$" "<\\1>")
  target_precompile_headers(${target} PRIVATE ${headers})
  # Sources that are compiled apart have their own reasons, such as a macro that must come before every header.
  get_target_property(apart ${target} SOURCES)
  list(FILTER apart EXCLUDE REGEX "/unity/[^/]+$")
  set_source_files_properties(${apart} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endfunction()

# hearsay_link_quickly(<program>): links with lld, if it is there. For programs that are not shipped.
function(hearsay_link_quickly target)
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=lld HEARSAY_HAS_LLD)
  if(HEARSAY_HAS_LLD)
    target_link_options(${target} PRIVATE -fuse-ld=lld)
  endif()
endfunction()
