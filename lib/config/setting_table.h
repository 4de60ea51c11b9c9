/// A program's settings as one table. A row names a setting, says what it does and how it is written, and is
/// bound to the member of the program's options where its value lands. Parsing, limits, `--help`,
/// `--print-config` and the tests all go by the rows; a default is what the options hold before anything is
/// read.
/// threads: start-up. The options outlive the table.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "config/setting_forms.h"
#include "fulmar/result.h"

namespace fulmar::config {

struct SettingNames {
    std::string_view name;             ///< key in TOML, and `--name` on the command line
    std::string_view property = {};    ///< Aeron's, AERON_... in the environment; empty: ours alone
    std::string_view alias = {};       ///< another name of ours; empty: none
    std::string_view c_property = {};  ///< of Aeron's C driver, where it has its own; empty: the same
};

struct SettingRow {
    enum class Kind : std::uint8_t {
        kValue,
        kSwitch,  ///< `--name` alone says true
        kList,    ///< may be given several times; a stronger source replaces the whole list
        kMap,     ///< a list of KEY=VALUE, which a file may write as `name.KEY = VALUE`
    };

    SettingNames names;
    std::string_view doc;
    Kind kind = Kind::kValue;
    std::string limits;        ///< `64k to 1g, a power of two`; empty where nothing limits a value
    std::string default_text;  ///< for people; empty: nothing to say
    /// Parses, checks and stores; lists append. errors: kGeneric, what the value must be, without the key.
    std::function<Status(std::string_view)> set;
    std::function<std::string()> show;
    /// Says why a valid value is probably a mistake, as a form's `doubt` does. May be null.
    std::function<std::string(std::string_view)> doubt;
    /// Says why a valid value is refused under our own names, as a form's `ambiguity` does. May be null.
    std::function<std::string(std::string_view)> ambiguity;
    std::function<void()> clear;  ///< of lists
    /// A value under Aeron's name that we cannot follow is unused, not an error: its own driver takes more.
    bool is_lenient = false;
    /// The keys of this map are `NAME.KEY`. An empty table `[name.NAME]` is given as NAME alone.
    bool has_tables = false;

    [[nodiscard]] bool takes_many() const { return kind == Kind::kList || kind == Kind::kMap; }
    /// For where the value itself does not tell: `by topology`.
    SettingRow& defaults_to(std::string_view text) {
        default_text = text;
        return *this;
    }
    SettingRow& takes_what_it_knows() {
        is_lenient = true;
        return *this;
    }
    /// `set` appends, and `clear_all` takes everything away.
    SettingRow& becomes_list(std::function<void()> clear_all, Kind list_kind = Kind::kList) {
        clear = std::move(clear_all);
        kind = list_kind;
        return *this;
    }
};

class SettingTable {
  public:
    /// `where`: a member of the program's options that a value of this form fits into.
    template <class T, class Form>
    SettingRow& add(SettingNames names, T& where, Form form, std::string_view doc) {
        SettingRow& row = start_row(names, doc, form.limits());
        row.set = [form, &where](std::string_view text) -> Status {
            FULMAR_TRY(value, form.parse(text));
            where = fit<T>(std::move(value));
            return Done{};
        };
        row.show = [form, &where] {
            if constexpr (std::is_same_v<T, std::size_t>) {
                return form.show(fit<std::remove_cvref_t<decltype(*form.parse({}))>>(where));
            } else {
                return form.show(where);
            }
        };
        row.doubt = [form](std::string_view text) { return doubt_of(form, text); };
        row.ambiguity = [form](std::string_view text) { return ambiguity_of(form, text); };
        row.default_text = row.show();
        return row;
    }
    /// As add, and on the command line the name alone says true.
    SettingRow& add_switch(SettingNames names, bool& where, std::string_view doc) {
        SettingRow& row = add(names, where, Switch{}, doc);
        row.kind = SettingRow::Kind::kSwitch;
        return row;
    }
    SettingRow& add_list(SettingNames names, std::vector<std::string>& where, std::string_view doc);
    /// For what lands in more than one member.
    SettingRow& add_custom(SettingNames names, std::function<Status(std::string_view)> set,
        std::function<std::string()> show, std::string_view doc);

    [[nodiscard]] const std::deque<SettingRow>& rows() const { return rows_; }
    /// By the exact name or alias; null when there is none.
    [[nodiscard]] const SettingRow* find(std::string_view name) const;
    /// By Aeron's name as a property or in the environment: case and `.` against `_` do not matter, as
    /// Aeron's launchers turn one into the other.
    [[nodiscard]] const SettingRow* find_property(std::string_view property) const;

  private:
    SettingRow& start_row(SettingNames names, std::string_view doc, std::string limits);

    /// Limits keep a number within what its member holds.
    template <class T, class Value>
    static T fit(Value value) {
        if constexpr (std::is_arithmetic_v<T>) {
            return static_cast<T>(value);
        } else if constexpr (requires {
                                 typename T::value_type;
                                 value.has_value();
                             }) {
            return value ? T(static_cast<typename T::value_type>(*value)) : T();
        } else {
            return value;
        }
    }

    std::deque<SettingRow> rows_;  // rows stay where they are
};

}  // namespace fulmar::config
