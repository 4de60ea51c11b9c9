/// Gathers a program's settings from their sources and stores them where its table says. Each value remembers
/// where it came from, the stronger source wins whatever the order, and a value that is wrong is refused even
/// where a stronger source would have replaced it.
///
/// Our own names are strict: an unknown one is an error with the nearest known name. Names of Aeron's that
/// the program does not use are kept in unused(), to be told once. A value that works but is probably a
/// mistake is taken, and gets a line in warnings().
/// threads: one owner.  Reads no file and no process environment; callers hand the text in.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/setting_table.h"
#include "config/toml_keys.h"
#include "fulmar/result.h"

namespace fulmar::config {

/// From weak to strong, but for the environment where SettingScope says that it is the weakest.
enum class SettingLayer : std::uint8_t { kDefault, kFile, kEnvironment, kDefine, kCommandLine };

struct SettingOrigin {
    SettingLayer layer = SettingLayer::kDefault;
    std::string where = "default";
};

struct RemovedSetting {
    std::string_view name;
    std::string_view step;  ///< its title in CHANGELOG.md
};

/// Which names belong to a program, and what they are worth.
struct SettingScope {
    /// Before our own names in the environment: FULMAR_MTU_LENGTH. They go before Aeron's.
    std::string_view env_prefix = "FULMAR_";
    /// Of Aeron's properties that are this program's. Other `aeron.` ones are in others(), for the driver
    /// inside.
    std::string_view property_prefix = "aeron.";
    /// Else files are, as Aeron's launchers have it.
    bool environment_is_weakest = false;
    /// An unknown name of ours in the environment is an error; else it is unused.
    bool environment_is_strict = true;
    /// Judges properties of Aeron's that no row has, where leaving one unused could harm. errors: why not.
    Status (*check_unused)(std::string_view property, std::string_view value) = nullptr;
    std::span<const RemovedSetting> removed{};
};

class SettingsLoader {
  public:
    explicit SettingsLoader(SettingTable& table, SettingScope scope = {});

    /// Keys are our names (`mtu-length = "8k"`) or properties (`aeron.mtu.length = 8192`). With `section`,
    /// only that table is read and the rest of the file belongs to somebody else.
    /// errors, of all: kGeneric, one line naming source, key, value and limit.
    /// It is inline, so that only a program that reads such a file links the TOML parser.
    Status apply_toml(std::string_view text, std::string_view file, std::string_view section = {}) {
        return apply_keys(read_toml_keys, text, file, section);
    }
    /// Java properties, as Aeron's launchers take them.
    Status apply_properties(std::string_view text, std::string_view file);
    /// A null-terminated array of NAME=value, such as environ.
    Status apply_environment(const char* const* environment);
    /// `aeron.mtu.length=8k`, with or without the leading -D.
    Status apply_define(std::string_view define);
    /// `--name value` without the dashes.
    Status apply_option(std::string_view name, std::string_view value);

    /// Stores everything, weak sources first, row by row. Once, when all sources have been applied.
    Status finish();

    [[nodiscard]] const SettingTable& table() const { return table_; }
    /// Names that this program does not use, each with its source; in the order met, once each.
    [[nodiscard]] const std::vector<std::string>& unused() const { return unused_; }
    /// One line for each doubtful value: where it is, what it does, and what to write instead.
    [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }
    /// Properties of files and of -D that are another program's, as `name=value`.
    [[nodiscard]] const std::vector<std::string>& others() const { return others_; }
    /// Of the value in force. Any time.
    [[nodiscard]] const SettingOrigin& origin(std::string_view name) const;
    /// Where a TOML table such as `[sequencer]`, or one of its keys, was first given. Empty: nowhere.
    [[nodiscard]] std::string origin_of_table(std::string_view name) const;
    /// `key = value  (origin)`, one line per setting in the table's order.
    [[nodiscard]] std::vector<std::string> print_config() const;

  private:
    struct Given {
        const SettingRow* row = nullptr;
        std::string value;
        SettingOrigin origin;
        int strength = 0;
        bool is_aerons = false;  ///< by the name it came under
    };

    void give(
        const SettingRow& row, std::string_view value, SettingLayer layer, std::string where, bool is_aerons);
    Status apply_name(
        std::string_view name, std::string_view value, SettingLayer layer, const std::string& where);
    Status apply_variable(std::string_view name, std::string_view value);
    [[nodiscard]] const SettingRow* find_own_variable(std::string_view name) const;
    /// Takes `PREFIX_MEMBERS_0=value` as the entry 0 of the map `members`. False: the name is no such entry.
    bool give_map_variable(std::string_view name, std::string_view value, const std::string& where);
    Status apply_keys(decltype(read_toml_keys)& read_keys, std::string_view text, std::string_view file,
        std::string_view section);
    void warn_if_empty(std::string_view text, std::string_view file);
    void note_empty(const TomlKey& key, const std::string& where);
    Status store(const Given& given, const Given* before);
    Status note_unused(std::string_view name, std::string_view value, const std::string& source);
    /// All names and aliases, as files or the environment write them.
    [[nodiscard]] std::vector<std::string> own_names(bool as_variables) const;

    SettingTable& table_;
    SettingScope scope_;
    std::vector<Given> given_;
    std::vector<std::string> unused_;
    std::vector<std::string> others_;
    std::vector<std::string> warnings_;
    std::map<std::string, std::string, std::less<>> empty_tables_;  // where each one is
};

/// `FULMAR_` and `mtu-length` as the environment writes them together: FULMAR_MTU_LENGTH. A dot
/// becomes `_` too.
[[nodiscard]] std::string variable_name(std::string_view prefix, std::string_view name);

}  // namespace fulmar::config
