#include "apps/fulmar/site/machine/systemd.h"

#include <filesystem>
#include <fmt/format.h>
#include <iomanip>
#include <sstream>
#include <string_view>
#include <utility>

#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/machine/local_files.h"
#include "apps/fulmar/site/machine/program_run.h"

namespace fulmar::site::local {
namespace {

/// A member may read a long log before it is ready.
constexpr Duration kJobTimeout = seconds(600);

/// systemd would take the gateway `swap` in fulmard@prod.swap for the unit's type.
std::string unambiguous(const std::string& unit) {
    const Words types{"automount", "device", "mount", "path", "scope", "service", "slice", "socket", "swap",
        "target", "timer"};
    return contains(types, unit.substr(unit.rfind('.') + 1)) ? unit + ".service" : unit;
}

ProgramEnd systemctl(Words words, const std::string& unit) {
    words.insert(words.begin(), "systemctl");
    words.insert(words.end(), unit.empty() ? 0 : 1, unambiguous(unit));
    return run_program({.words = std::move(words), .timeout = kJobTimeout});
}

/// Returns the value of the entry NAME=VALUE.
std::string value_among(const std::string& entries, char separator, const std::string& name) {
    std::istringstream stream(entries);
    for (std::string entry; std::getline(stream, entry, separator);) {
        if (entry.starts_with(name + "=")) {
            return entry.substr(name.size() + 1);
        }
    }
    return "";
}

/// source: proc(5). The start time is the 20th field after the program's name, which may contain spaces.
std::string start_time_in(const std::string& stat) {
    std::istringstream fields(stat.substr(stat.rfind(')') + 1));
    std::string field;
    for (int number = 0; number < 20; ++number) {
        fields >> field;
    }
    return fields ? field : "";
}

/// Returns the program's own last line, without those that systemd adds about it.
std::string last_in_journal(const std::string& unit) {
    const ProgramEnd end =
        run_program({.words = {"journalctl", "--quiet", "--no-pager", "--output=cat", "--lines=1",
                         "--since=-1min", "_SYSTEMD_UNIT=" + unit + ".service"},
            .timeout = seconds(5)});
    return end.status == 0 ? end.output.substr(0, end.output.find('\n')) : "";
}

Status have_done(const Words& words, const std::string& unit, std::string_view verb) {
    const ProgramEnd end = systemctl(words, unit);
    if (end.status == 0) {
        return Done{};
    }
    std::string cause = end.status > 0 ? last_in_journal(unit) : "";
    cause = cause.empty() && !end.errors.empty() ? end.reason() : cause;
    return fail(ErrorCode::kGeneric, fmt::format("{} does not {}: see journalctl -u {}{}", unit, verb,
                                         unambiguous(unit), cause.empty() ? "" : " (" + cause + ")"));
}

Status stop_unit(const std::string& unit) {
    const Status stopped = have_done({"stop"}, unit, "stop");
    return stopped || state_of(unit).is_running ? stopped : Done{};
}

/// Without the unit's file, systemctl refuses and does not stop a process that is left.
Status disable_unit(const std::string& unit) {
    const ProgramEnd end = systemctl({"disable", "--now"}, unit);
    if (end.status == 0) {
        return Done{};
    }
    FULMAR_TRY_VOID(stop_unit(unit));
    if (state_of(unit).is_enabled) {
        return fail(ErrorCode::kGeneric, fmt::format("cannot disable {}: {}", unit, end.reason()));
    }
    return Done{};
}

Status read_units() {
    if (const ProgramEnd end = systemctl({"daemon-reload"}, ""); end.status != 0) {
        return fail(ErrorCode::kGeneric,
            "systemd does not read its units: " + end.reason() + "; see systemctl status");
    }
    return Done{};
}

}  // namespace

UnitState state_of(const std::string& unit) {
    UnitState state{systemctl({"is-active", "--quiet"}, unit).status == 0};
    const std::string shown =
        systemctl({"show", "--property", "MainPID", "--property", "UnitFileState"}, unit).output;
    state.is_enabled =
        shown.empty() ? state.is_running : value_among(shown, '\n', "UnitFileState") == "enabled";
    const std::string id = value_among(shown, '\n', "MainPID");
    const std::string folder = "/proc/" + id;
    const std::string start = state.is_running && !id.empty() ? start_time_in(read(folder + "/stat")) : "";
    if (start.empty()) {
        return state;
    }
    std::error_code unknown;
    state.process = id + "@" + start;
    state.fingerprint = value_among(read(folder + "/environ"), '\0', kFingerprintVariable);
    state.is_outdated =
        kind_of_unit(unit) != Service::Kind::kReplica &&
        std::filesystem::read_symlink(folder + "/exe", unknown).string().ends_with(" (deleted)");
    return state;
}

Words variables_of(const std::string& unit) {
    // source: systemd.exec(5). The files override `Environment`, whose words are quoted as for a shell.
    Words variables;
    Words files;
    for (const std::string& line :
        lines_of(systemctl({"show", "--property", "Environment", "--property", "EnvironmentFiles"}, unit)
                     .output)) {
        std::istringstream value(line.substr(line.find('=') + 1));
        if (line.starts_with("EnvironmentFiles=")) {
            files.push_back(value.str().substr(0, value.str().rfind(" (")));
        }
        for (std::string word; line.starts_with("Environment=") && value >> std::quoted(word);) {
            variables.push_back(word);
        }
    }
    for (const std::string& file : files) {
        const auto settings = read_settings(Format::kVariables, read(file), file);
        for (const auto& [name, values] : settings ? *settings : Settings()) {
            std::erase_if(
                variables, [&name = name](const std::string& each) { return each.starts_with(name + "="); });
            variables.push_back(name + "=" + replaced(settings->text(name), "\"", ""));
        }
    }
    // The others are for the loader or for libraries, and the caller is root.
    std::erase_if(variables,
        [](const std::string& each) { return !each.starts_with("FULMAR_") && !each.starts_with("AERON_"); });
    return variables;
}

Status control(Control what, const std::string& unit) {
    switch (what) {
        case Control::kEnable: return have_done({"enable", "--now"}, unit, "start");
        case Control::kDisable: return disable_unit(unit);
        case Control::kStart: return have_done({"start"}, unit, "start");
        case Control::kStop: return stop_unit(unit);
        case Control::kRestart: return have_done({"restart"}, unit, "start");
        case Control::kReload: return have_done({"reload"}, unit, "reload");
        case Control::kReadUnits: break;
    }
    return read_units();
}

}  // namespace fulmar::site::local
