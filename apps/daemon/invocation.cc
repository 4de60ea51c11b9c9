#include "apps/daemon/invocation.h"

#include <cstdio>
#include <map>
#include <string_view>
#include <vector>

#include "config/input_limits.h"
#include "config/text.h"
#include "drivers/driver_runtime/version.h"
#include "drivers/files/whole_file.h"
#include "drivers/flags/flags.h"
#include "drivers/memory_map/user_path.h"
#include "drivers/output/output.h"
#include "drivers/secret_file/secret_file.h"

namespace fulmar::daemon {
namespace {

using config::SettingRow;

constexpr std::string_view kPrintConfig = "print-config";

/// The command line as it was parsed; its values are not checked yet.
struct CommandLine {
    std::map<std::string, std::vector<std::string>> values;  ///< by setting
    std::vector<std::string> switches;                       ///< settings given as bare flags
    std::vector<std::string> defines;
    std::string toml_file;
    std::vector<std::string> properties_files;
    bool prints_config = false;
};

std::string help_of(const SettingRow& row) {
    std::string help(row.doc);
    if (!row.limits.empty()) {
        help += " (" + row.limits + ")";
    }
    if (!row.default_text.empty()) {
        help += " [" + row.default_text + "]";
    }
    return help;
}

/// One option per row of the table, so that help and parser cannot disagree with it.
void add_options(drivers::Flags& app, const config::SettingTable& table, CommandLine& line) {
    app.add_option("--config", line.toml_file, "Settings from a TOML file")->type_name("FILE.toml");
    app.add_option("-D", line.defines, "One of Aeron's properties: -Daeron.mtu.length=8k")
        ->allow_extra_args(false)
        ->option_text("KEY=VALUE");
    for (const SettingRow& row : table.rows()) {
        const std::string name(row.names.name);
        const std::string flags =
            "--" + name + (row.names.alias.empty() ? "" : ",--" + std::string(row.names.alias));
        if (row.kind == SettingRow::Kind::kSwitch) {
            app.add_flag_callback(
                flags, [&line, name] { line.switches.push_back(name); }, help_of(row));
        } else {
            app.add_option(flags, line.values[name], help_of(row))
                ->allow_extra_args(false)
                ->option_text(row.kind == SettingRow::Kind::kMap ? "KEY=VALUE" : "VALUE");
        }
    }
    if (table.find(kPrintConfig) == nullptr) {
        app.add_flag("--" + std::string(kPrintConfig), line.prints_config,
            "Print every setting and where it comes from, check them, and do not start.");
    }
}

Result<std::string> read_file(const std::string& written) {
    FULMAR_TRY(path, drivers::expand_home(written));
    FULMAR_TRY(text, drivers::read_whole_file(path, {.limit = config::kFileLengthMax}));
    FULMAR_TRY_VOID(config::check_file_length(path, text.size()));
    return text;
}

/// Takes the arguments that CLI11 left over. A word names a properties file; for an unknown option the error
/// suggests the nearest name.
Status take_extras(
    const Program& program, const drivers::Flags& app, CommandLine& line, config::SettingsLoader& loader) {
    const std::string see_help = ": see " + program.name + " --help";
    for (const std::string& extra : app.remaining()) {
        if (extra.starts_with("--")) {
            const Status known = loader.apply_option(extra.substr(2, extra.find('=') - 2), "");
            if (!known) {
                return fail(ErrorCode::kGeneric, known.error().message + see_help);
            }
        }
        if (extra.starts_with("-")) {
            return fail(ErrorCode::kGeneric, "unknown option " + extra + see_help);
        }
        line.properties_files.push_back(extra);
    }
    return Done{};
}

Status apply(const CommandLine& line, const char* const* environment, config::SettingsLoader& loader) {
    if (!line.toml_file.empty()) {
        FULMAR_TRY(text, read_file(line.toml_file));
        FULMAR_TRY_VOID(loader.apply_toml(text, line.toml_file));
    }
    for (const std::string& path : line.properties_files) {
        FULMAR_TRY(text, read_file(path));
        // A properties file may have any name, but one without Aeron's names sets nothing.
        if (path.ends_with(".toml") && text.find("aeron.") == std::string::npos) {
            return fail(ErrorCode::kGeneric,
                path + ": an argument without an option names a Java properties file; write --config " +
                    path);
        }
        FULMAR_TRY_VOID(loader.apply_properties(text, path));
    }
    FULMAR_TRY_VOID(loader.apply_environment(environment));
    for (const std::string& define : line.defines) {
        FULMAR_TRY_VOID(loader.apply_define(define));
    }
    for (const std::string& name : line.switches) {
        FULMAR_TRY_VOID(loader.apply_option(name, "true"));
    }
    for (const auto& [name, values] : line.values) {
        for (const std::string& value : values) {
            FULMAR_TRY_VOID(loader.apply_option(name, value));
        }
    }
    return loader.finish();
}

}  // namespace

void add_timestamps(config::SettingTable& table, bool& is_wanted) {
    table.add_switch({"timestamps"}, is_wanted, drivers::kTimestampsHelp);
}

Result<Invocation> read_invocation(const Program& program, int argc, const char* const* argv,
    const char* const* environment, config::SettingsLoader& loader) {
    drivers::allow_locking_process();
    drivers::Flags app{program.description, program.name};
    CommandLine line;
    add_options(app, loader.table(), line);
    app.set_version_flag("--version", program.name + " " + drivers::version_text());
    app.footer(program.footer);
    app.allow_extras();

    Invocation invocation;
    const auto ended = app.try_parse(argc, argv);
    if (!ended) {
        return fail(ErrorCode::kGeneric, ended.error().message + ": see " + program.name + " --help");
    }
    if (ended->has_value()) {
        invocation.exit_code = **ended;
        return invocation;
    }
    FULMAR_TRY_VOID(take_extras(program, app, line, loader));
    FULMAR_TRY_VOID(apply(line, environment, loader));
    invocation.config_file = line.toml_file;
    invocation.prints_config =
        line.prints_config || loader.origin(kPrintConfig).layer == config::SettingLayer::kCommandLine;
    return invocation;
}

void print_warnings(std::string_view program, const std::vector<std::string>& warnings) {
    for (const std::string& warning : warnings) {
        drivers::print_error_line(std::string(program) + ": warning: " + warning);
    }
}

std::vector<std::string> config_lines(const config::SettingsLoader& loader) {
    std::vector<std::string> lines;
    for (const std::string& name : loader.unused()) {
        lines.push_back("unused setting: " + name);
    }
    for (std::string& setting : loader.print_config()) {
        lines.push_back(std::move(setting));
    }
    return lines;
}

void print_config(const config::SettingsLoader& loader) {
    for (const std::string& line : config_lines(loader)) {
        std::printf("%s\n", line.c_str());
    }
}

}  // namespace fulmar::daemon
