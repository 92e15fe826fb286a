// How an application uses the services of a node, such as published values (state.h). Each command names the type
// of its answer. Each notice describes itself, so that logs, JSON and `hearsay monitor` can show every one.
//
//   host->ask(WriteState{{"load", "0.7"}}, [](Result<NodeState> written) { ... });
//   host->on<StateChanged>([](const StateChanged& changed) { ... });
//   auto state = host->read(ReadState{"n7"});
#pragma once

#include <any>
#include <concepts>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/ids.h"
#include "hearsay/result.h"

namespace hearsay {

// A command of a service: it names the type of its answer.
template <class T>
concept ServiceCommand = requires { typename T::Answer; };
// ... which changes nothing and has its answer at once (Node::read).
template <class T>
concept ServiceQuestion = ServiceCommand<T> && T::kIsQuestion;
// ... which comes in parts before its end.
template <class T>
concept HasParts = requires { typename T::Part; };

// A std::vector for the entries of a command. A single entry may be written without its own braces:
// WriteKv{{"app/limit", "250"}} is the same as WriteKv{{{"app/limit", "250"}}}.
template <class Entry>
struct OneOrMore : std::vector<Entry> {
  OneOrMore() = default;
  OneOrMore(std::initializer_list<Entry> entries) : std::vector<Entry>(entries) {}
  OneOrMore(std::vector<Entry> entries)  // NOLINT(google-explicit-constructor): it is one
      : std::vector<Entry>(std::move(entries)) {}
  template <std::input_iterator Iterator>
    requires(!std::convertible_to<Iterator, std::string>)
  OneOrMore(Iterator first, Iterator last) : std::vector<Entry>(first, last) {}
  // The fields of a single entry. A std::vector would take two texts for the begin and end of a range.
  template <std::convertible_to<std::string> Key, class... Rest>
    requires(sizeof...(Rest) > 0)
  OneOrMore(Key&& key, Rest&&... rest) {
    this->push_back(Entry{std::string(std::forward<Key>(key)), std::forward<Rest>(rest)...});
  }
};

// Sends a command to a service of this node. It ends with a CommandDone that has the answer. Partial answers come
// before as PartOfAnswer. Errors, in addition to those of each command: wrong_state, if this node is leaving or has
// left, or if the service is switched off. Without an id, nobody waits for the end. Drivers use that to report
// results to a service, even after a leave.
struct Ask {
  template <ServiceCommand T>
  Ask(CommandId command_id, T command) : id(command_id), what(std::move(command)) {}
  // REQUIRES: `command` has a ServiceCommand.
  Ask(CommandId command_id, std::any command) : id(command_id), what(std::move(command)) {}
  template <class T>
  const T* as() const {
    return std::any_cast<T>(&what);
  }
  CommandId id;
  std::any what;
};

// Withdraws a command of a service. If it has not ended, it ends with the error wrong_state. Errors: not_found (no
// such command is waiting).
struct Withdraw {
  CommandId id;
  CommandId command;
};

// Receives the fields of a notice, one after the other.
class Fields {
 public:
  virtual ~Fields() = default;
  // `help` explains the number in the metrics. Without it, the number is not a metric.
  virtual void number(std::string_view name, std::uint64_t value, std::string_view help = {}) = 0;
  virtual void flag(std::string_view name, bool value) = 0;
  virtual void text(std::string_view name, std::string_view value) = 0;  // any bytes
  virtual void list(std::string_view name, const std::vector<std::string>& values) = 0;
};

// The requirements for a service's notice: its kind ("state"), its fields, and a line for people.
template <class T>
concept SelfDescribing = requires(const T& what, Fields& to) {
  T::kKind;
  { what.fields(to) } -> std::same_as<void>;
  { what.line() } -> std::same_as<std::string>;
};

// A notice or the figures of a service: a value of any type that describes itself.
class ServiceReport {
 public:
  template <SelfDescribing T>
  ServiceReport(T what)  // NOLINT(google-explicit-constructor): a notice is one of these
      : what_(std::move(what)), description_(&kDescription<T>) {}

  // Null: it has another type.
  template <class T>
  const T* as() const {
    return std::any_cast<T>(&what_);
  }
  std::string_view kind() const { return description_->kind; }
  void fields(Fields& to) const { description_->fields(what_, to); }
  std::string line() const { return description_->line(what_); }

 private:
  struct Description {
    std::string_view kind;
    void (*fields)(const std::any&, Fields&);
    std::string (*line)(const std::any&);
  };
  template <class T>
  static constexpr Description kDescription{
      T::kKind, [](const std::any& what, Fields& to) { std::any_cast<T>(&what)->fields(to); },
      [](const std::any& what) { return std::any_cast<T>(&what)->line(); }};

  std::any what_;
  const Description* description_;
};
using Told = ServiceReport;  // its name up to 0.3

// Merges the next part of the same command into one that waits for a slow reader, if their type supports that (as
// KvUpdates does).
bool merge_parts(std::any& waiting, const std::any& next);

// The answer to a question with its real type; empty if there was no answer.
template <ServiceCommand T>
typename T::Answer answer_in(const std::any& known) {
  const auto* answer = std::any_cast<typename T::Answer>(&known);
  return answer == nullptr ? typename T::Answer{} : *answer;
}

// An answer whose type only the caller knows.
using AnyAnswer = std::shared_ptr<const std::any>;

// The functions that ask() calls with the answer of a command, and with its parts. They are constructed like a
// std::function of that type. For anything else, the compiler prints one sentence that says what is wrong.
template <ServiceCommand T>
struct HearsAnswer {
  std::function<void(Result<typename T::Answer>)> function;

  HearsAnswer() = default;
  template <class F>
  HearsAnswer(F given) {  // NOLINT(google-explicit-constructor): it stands for the function
    constexpr bool kFits = std::is_constructible_v<decltype(function), F>;
    static_assert(kFits,
                  "the second argument of ask() is called with a Result of the command's Answer; "
                  "a function for the parts comes third: ask(command, {}, part)");
    if constexpr (kFits) function = std::move(given);
  }
};
template <HasParts T>
struct HearsPart {
  std::function<void(const typename T::Part&)> function;

  HearsPart() = default;
  template <class F>
  HearsPart(F given) {  // NOLINT(google-explicit-constructor): it stands for the function
    constexpr bool kFits = std::is_constructible_v<decltype(function), F>;
    static_assert(kFits,
                  "the third argument of ask() is called with each Part of the command's answer; "
                  "a function for its end comes second: ask(command, done, part)");
    if constexpr (kFits) function = std::move(given);
  }
};

// The interface for using services, implemented by Host for example.
class Services {
 public:
  // Sends a command. Commands, answers and errors are in the header of each service (state.h). `done` is called
  // once. The returned function withdraws the command: `done` then gets the error wrong_state, unless the command
  // has ended. After it has returned, no more parts come.
  template <ServiceCommand T>
  std::function<void()> ask(T command, std::type_identity_t<HearsAnswer<T>> done = {}) {
    return ask_any(std::move(command), wrapped<typename T::Answer>(std::move(done.function)), nullptr);
  }
  // The same for a command with partial answers.
  template <ServiceCommand T>
    requires HasParts<T>
  std::function<void()> ask(T command, std::type_identity_t<HearsAnswer<T>> done,
                            std::type_identity_t<HearsPart<T>> part) {
    AnyPart hear;
    if (part.function) {
      hear = [part = std::move(part.function)](const std::any& told) {
        part(*std::any_cast<typename T::Part>(&told));
      };
    }
    return ask_any(std::move(command), wrapped<typename T::Answer>(std::move(done.function)), std::move(hear));
  }
  // What a service knows now; empty if it is switched off.
  template <ServiceQuestion T>
  typename T::Answer read(const T& question) const {
    return answer_in<T>(read_any(question));
  }

  // The same for callers that only know the types at run time. REQUIRES: `command` has a ServiceCommand. `part` may
  // be null.
  using AnyDone = std::function<void(Result<AnyAnswer>)>;
  using AnyPart = std::function<void(const std::any&)>;
  virtual std::function<void()> ask_any(std::any command, AnyDone done, AnyPart part) = 0;
  virtual std::any read_any(const std::any& question) const = 0;

 protected:
  ~Services() = default;
  template <class Answer>
  static Result<Answer> unwrapped(const Result<AnyAnswer>& end) {
    if (!end) return Failure(end.error());
    return *std::any_cast<Answer>(end->get());
  }

 private:
  template <class Answer>
  static AnyDone wrapped(std::function<void(Result<Answer>)> done) {
    if (!done) return nullptr;
    return [done = std::move(done)](const Result<AnyAnswer>& end) { done(unwrapped<Answer>(end)); };
  }
};

}  // namespace hearsay
