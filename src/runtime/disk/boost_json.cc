// The compiled part of Boost.JSON, so that neither we nor our users need an installed Boost library.
#include <boost/json/src.hpp>
