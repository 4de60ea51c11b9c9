/// The settings in a file, and how they change without a loss of its comments and its order.
/// threads: values.  errors: kGeneric, one line with the file.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::site {

using Words = std::vector<std::string>;

[[nodiscard]] Words lines_of(const std::string& text);
[[nodiscard]] bool contains(const Words& words, std::string_view word);

/// A name is `KEY` or `TABLE.KEY`. Like the programs' own readers, it knows no types, and a single value is a
/// list of one. A name without values is an empty list or table.
class Settings {
  public:
    using Entry = std::pair<std::string, Words>;

    [[nodiscard]] auto begin() const { return entries_.begin(); }
    [[nodiscard]] auto end() const { return entries_.end(); }
    [[nodiscard]] bool has(std::string_view name) const;
    /// These are empty for a name that is missing.
    [[nodiscard]] const Words& list(std::string_view name) const;
    [[nodiscard]] std::string text(std::string_view name) const;
    /// Returns the entries of a table, without its name.
    [[nodiscard]] Settings below(std::string_view table) const;
    /// Returns the names that have other values in `other`.
    [[nodiscard]] Words differences(const Settings& other) const;

    /// Returns the values to change. A new name comes last.
    Words& at(std::string_view name);
    void set(std::string_view name, std::string value) { at(name) = {std::move(value)}; }

    /// It may be a table.
    void erase(std::string_view name);

  private:
    std::vector<Entry> entries_;
};

/// Returns whether `name` is `table` or lies in it.
[[nodiscard]] bool is_within(std::string_view name, std::string_view table);

enum class Format : std::uint8_t {
    kToml,
    kVariables,  ///< as in a unit's EnvironmentFile
    kMachines,   ///< one word a line, which are the values of the name `machines`
};

// settings_text.cc
[[nodiscard]] Result<Settings> read_settings(Format format, const std::string& text, const std::string& file);
/// Returns `text`, which read_settings() has accepted, with just these settings.
[[nodiscard]] std::string with_settings(Format format, const std::string& text, const Settings& wanted);

}  // namespace fulmar::site
