// What every function of hearsay/c.h does at the border: it checks pointers, and turns errors and exceptions into a
// code and a text.
#pragma once

#include <cstddef>
#include <exception>
#include <string>
#include <vector>

#include "hearsay/c.h"
#include "hearsay/member.h"
#include "hearsay/result.h"
#include "hearsay/time.h"

namespace hearsay::c {

// How long a function waits for the end of its command.
inline constexpr Duration kCallPatience = std::chrono::seconds(30);

// Keeps the text for hearsay_last_error, and returns the code.
hearsay_code failed(hearsay_code code, const char* text) noexcept;
hearsay_code code_of(Errc code);

// Runs the body of a function. The body reports an error by throwing NoValue, as Result::value() does.
template <class Body>
hearsay_code call(Body body) noexcept {
  try {
    body();
    return HEARSAY_OK;
  } catch (const NoValue& error) {
    return failed(code_of(error.error().code), error.what());
  } catch (const std::bad_alloc&) {
    return failed(HEARSAY_IO, "out of memory");
  } catch (const std::exception& error) {
    return failed(HEARSAY_DEFUNCT, error.what());
  }
}

// The functions below throw NoValue for a bad argument. `name` is that of the parameter.
template <class T>
T* required(T* pointer, const char* name) {
  if (pointer == nullptr)
    throw_no_value({Errc::invalid_argument, std::string(name) + " is NULL", "it is required"});
  return pointer;
}
// The place for a result, which stays NULL after an error.
template <class T>
T*& cleared(T** result, const char* name) {
  return *required(result, name) = nullptr;
}
std::string bytes_of(const void* data, std::size_t bytes, const char* name);
inline std::string or_empty(const char* text) { return text == nullptr ? "" : text; }
// A time that a Duration cannot hold becomes one that is only too long, which the service refuses with its limit.
Duration from_ms(std::uint64_t ms);
// From lists that end with NULL. The list itself may be NULL.
std::vector<std::string> texts_of(const char* const* list);
Tags tags_of(const char* const* list);

}  // namespace hearsay::c
