/// A program's command line. This is the part of CLI11 that programs other than the tool need, under CLI11's
/// names. It is compiled once, because CLI11's header costs each unit about ten seconds.
/// threads: one.
/// owner: a Flags object owns its flags and verbs. Their variables must live until it has parsed.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "fulmar/time.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace fulmar::drivers {

/// Each function returns this flag.
class Flag {
  public:
    explicit Flag(CLI::Option* option) : option_(option) {}

    Flag* required();
    /// --help shows the variable's present value as the default.
    Flag* capture_default_str();
    Flag* type_name(const std::string& name);
    /// --help shows only this after the name, without the dots of a list.
    Flag* option_text(const std::string& text);
    Flag* needs(const std::string& other);
    Flag* excludes(std::initializer_list<const char*> others);
    Flag* delimiter(char between_values);
    Flag* allow_extra_args(bool allow);

    template <class T>
    Flag* in_range(T min, T max);
    Flag* positive();
    Flag* one_of(const std::vector<std::string>& words);
    Flag* existing_directory();

  private:
    CLI::Option* option_;
};

/// The end of flags.cc lists the types that a variable may have.
class Flags {
  public:
    explicit Flags(const std::string& purpose, const std::string& program = "");

    template <class T>
    Flag* add_option(const std::string& name, T& value, const std::string& help);
    /// `value` counts in `unit`s. The flag also takes a time such as `2s`.
    template <class T>
    Flag* add_time(const std::string& name, T& value, const std::string& help, Duration unit = seconds(1));
    /// `value` counts bytes. The flag also takes a size such as `16m`.
    template <class T>
    Flag* add_size(const std::string& name, T& value, const std::string& help);
    Flag* add_flag(const std::string& name, bool& value, const std::string& help);
    void add_flag_callback(const std::string& name, std::function<void()> on_set, const std::string& help);
    /// A program with verbs needs exactly one on its command line.
    Flags* add_subcommand(const std::string& name, const std::string& purpose);

    /// --help lists the flags that are added from now on under this heading.
    void group(const std::string& heading);
    void footer(const std::string& text);
    void set_version_flag(const std::string& name, const std::string& version);
    /// Unknown arguments are no mistake, and remaining() returns them.
    void allow_extras();
    /// `finish` runs when all variables are set. Its error counts as a mistake in the command line.
    void callback(std::function<Status()> finish);

    /// Returns the exit status if the program must end: 0 after --help, and 2 after a mistake, which it
    /// prints.
    [[nodiscard]] std::optional<int> parse(int argc, const char* const* argv);
    /// The same, but it returns a mistake instead of printing it.
    [[nodiscard]] Result<std::optional<int>> try_parse(int argc, const char* const* argv);

    [[nodiscard]] std::size_t count(const std::string& name) const;
    [[nodiscard]] std::vector<std::string> remaining() const;
    /// Whether this verb was given.
    explicit operator bool() const;

  private:
    explicit Flags(std::shared_ptr<CLI::App> app) : app_(std::move(app)) {}

    std::shared_ptr<CLI::App> app_;
    std::list<Flag> flags_;
    std::list<Flags> verbs_;
};

}  // namespace fulmar::drivers
