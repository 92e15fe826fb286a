// Errors as return values: the cause, the cure, and whether anything changed.
#pragma once

#include <concepts>
#include <exception>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

// In release 0.1, Result was tl::expected. Where that library is installed, the two convert to each other.
#if !defined(HEARSAY_NO_TL_EXPECTED) && __has_include(<tl/expected.hpp>)
#define HEARSAY_HAS_TL_EXPECTED
#include <tl/expected.hpp>
#endif

namespace hearsay {

// The kind of failure, for programs. People read Error::cause.
enum class Errc {
  invalid_argument,  // the caller's input; nothing changed
  invalid_config,    // the configuration; nothing was started
  too_large,         // over a documented limit; nothing changed
  not_found,         // no such member, stream, key; nothing changed
  wrong_state,       // e.g. a command to a node that has left; nothing changed
  outdated,          // what is there is the same or newer; nothing changed
  unreachable,       // nobody answered; may be tried again
  refused,           // a peer refused
  timed_out,         // did not end within the given time; may still have an effect
  io,                // the operating system refused
  defunct,           // this node found an error of its own and stopped
};

// An error for people and programs. `cause` says what is wrong, `cure` what to do about it (may be empty).
// Unless the Errc says otherwise, a call that returns an Error has changed nothing.
struct Error {
  Errc code = Errc::invalid_argument;
  std::string cause;
  std::string cure;
  bool is_forbidden = false;  // the role of this member does not allow it (identity.h)
};

// "cause; cure"
std::string describe(const Error& error);

// Thrown by value(), * and -> if there is no value. what() has the cause and the cure.
class NoValue : public std::exception {
 public:
  explicit NoValue(Error error) : error_(std::move(error)), text_(describe(error_)) {}
  const char* what() const noexcept override { return text_.c_str(); }
  const Error& error() const { return error_; }

 private:
  Error error_;
  std::string text_;
};
[[noreturn]] void throw_no_value(const Error& error);

// What a function returns instead of a value: `return Failure(error);`.
template <class E>
struct Failure {
  explicit Failure(E why) : error(std::move(why)) {}
#ifdef HEARSAY_HAS_TL_EXPECTED
  operator tl::unexpected<E>() const { return tl::unexpected<E>(error); }
  template <class T>
  operator tl::expected<T, E>() const {
    return tl::unexpected<E>(error);
  }
#endif
  E error;
};

inline Failure<Error> fail(Errc code, std::string cause, std::string cure = {}) {
  return Failure(Error{code, std::move(cause), std::move(cure)});
}

// A value, or the reason why there is none. The interface is a part of std::expected (C++23).
template <class T, class E = Error>
class Result {
  using Value = std::conditional_t<std::is_void_v<T>, std::monostate, T>;
  template <class U>
  static constexpr bool kIsValue =
      std::constructible_from<Value, U&&> && !std::same_as<std::remove_cvref_t<U>, Result>;

 public:
  using value_type = T;
  using error_type = E;

  Result()
    requires std::default_initializable<Value>
  = default;
  template <class U = Value>
    requires kIsValue<U>
  explicit(!std::convertible_to<U&&, Value>) Result(U&& value)  // NOLINT(bugprone-forwarding-reference-overload)
      : state_(std::in_place_index<0>, std::forward<U>(value)) {}
  template <class F>
    requires std::constructible_from<E, F&&>
  Result(Failure<F> failure) : state_(std::in_place_index<1>, std::move(failure.error)) {}

#ifdef HEARSAY_HAS_TL_EXPECTED
  Result(tl::unexpected<E> failure) : Result(Failure(std::move(failure).value())) {}
  template <std::same_as<T> U>
  Result(tl::expected<U, E> other) : Result(converted<Result, Failure<E>>(std::move(other))) {}
  template <std::same_as<T> U>
  operator tl::expected<U, E>() const& {
    return converted<tl::expected<U, E>, tl::unexpected<E>>(*this);
  }
  template <std::same_as<T> U>
  operator tl::expected<U, E>() && {
    return converted<tl::expected<U, E>, tl::unexpected<E>>(std::move(*this));
  }
#endif

  bool has_value() const { return state_.index() == 0; }
  explicit operator bool() const { return has_value(); }

  // REQUIRES: there is a value; otherwise throws NoValue.
  Value& value() & { return *checked(this); }
  const Value& value() const& { return *checked(this); }
  Value&& value() && { return std::move(*checked(this)); }
  Value& operator*() & { return *checked(this); }
  const Value& operator*() const& { return *checked(this); }
  Value&& operator*() && { return std::move(*checked(this)); }
  Value* operator->() { return checked(this); }
  const Value* operator->() const { return checked(this); }
  template <class U>
  Value value_or(U&& other) const& {
    return has_value() ? **this : static_cast<Value>(std::forward<U>(other));
  }
  template <class U>
  Value value_or(U&& other) && {
    return has_value() ? *std::move(*this) : static_cast<Value>(std::forward<U>(other));
  }

  // True if there is a value, and it equals this one.
  template <class U>
    requires(!std::same_as<U, Result> && std::convertible_to<const U&, Value>)
  friend bool operator==(const Result& result, const U& value) {
    return result.has_value() && *result == value;
  }
  friend bool operator==(const Result& left, const Result& right) { return left.state_ == right.state_; }

  // REQUIRES: there is no value.
  const E& error() const& { return std::get<1>(state_); }
  E& error() & { return std::get<1>(state_); }
  E&& error() && { return std::get<1>(std::move(state_)); }

  // The next step in one expression. map: calls f with the value, and returns its result. and_then: the same, but
  // f returns a Result. or_else: calls f with the error; f returns a Result or nothing. map_error: calls f with
  // the error, and returns its result as the new error.
  template <class F>
  auto map(F&& f) const& {
    return mapped(*this, std::forward<F>(f));
  }
  template <class F>
  auto map(F&& f) && {
    return mapped(std::move(*this), std::forward<F>(f));
  }
  template <class F>
  auto and_then(F&& f) const& {
    return chained(*this, std::forward<F>(f));
  }
  template <class F>
  auto and_then(F&& f) && {
    return chained(std::move(*this), std::forward<F>(f));
  }
  template <class F>
  Result or_else(F&& f) const& {
    return Result(*this).or_else(std::forward<F>(f));
  }
  template <class F>
  Result or_else(F&& f) && {
    if (has_value()) return std::move(*this);
    if constexpr (std::is_void_v<std::invoke_result_t<F, E>>) {
      std::invoke(std::forward<F>(f), error());
      return std::move(*this);
    } else {
      return std::invoke(std::forward<F>(f), std::move(*this).error());
    }
  }
  template <class F>
  auto map_error(F&& f) const& {
    return Result(*this).map_error(std::forward<F>(f));
  }
  template <class F>
  auto map_error(F&& f) && {
    using Other = Result<T, std::remove_cvref_t<std::invoke_result_t<F, E>>>;
    if (!has_value()) return Other(Failure(std::invoke(std::forward<F>(f), std::move(*this).error())));
    if constexpr (std::is_void_v<T>) {
      return Other();
    } else {
      return Other(std::move(**this));
    }
  }

 private:
  template <class To, class ToError, class From>
  static To converted(From from) {
    if (!from.has_value()) return ToError(std::move(from).error());
    if constexpr (std::is_void_v<T>) {
      return To();
    } else {
      return To(*std::move(from));
    }
  }
  template <class Self, class F>
  static decltype(auto) called(Self&& self, F&& f) {
    if constexpr (std::is_void_v<T>) {
      return std::invoke(std::forward<F>(f));
    } else {
      return std::invoke(std::forward<F>(f), *std::forward<Self>(self));
    }
  }
  template <class Self, class F>
  static auto mapped(Self&& self, F&& f) {
    using Other = Result<std::remove_cvref_t<decltype(called(std::forward<Self>(self), std::forward<F>(f)))>, E>;
    if (!self.has_value()) return Other(Failure(std::forward<Self>(self).error()));
    if constexpr (std::is_void_v<typename Other::value_type>) {
      called(std::forward<Self>(self), std::forward<F>(f));
      return Other();
    } else {
      return Other(called(std::forward<Self>(self), std::forward<F>(f)));
    }
  }
  template <class Self, class F>
  static auto chained(Self&& self, F&& f) {
    using Other = std::remove_cvref_t<decltype(called(std::forward<Self>(self), std::forward<F>(f)))>;
    if (!self.has_value()) return Other(Failure(std::forward<Self>(self).error()));
    return Other(called(std::forward<Self>(self), std::forward<F>(f)));
  }

  template <class Self>
  static auto checked(Self* self) {
    const auto value = std::get_if<0>(&self->state_);
    if (value == nullptr) {
      if constexpr (std::same_as<E, Error>) throw_no_value(self->error());
      std::terminate();  // only the library itself uses errors of other types
    }
    return value;
  }

  std::variant<Value, E> state_;
};

// The enumerator as spelled in the source, logs and JSON.
const char* name_of(Errc code);

}  // namespace hearsay
