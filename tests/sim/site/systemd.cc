#include "tests/sim/site/systemd.h"

namespace fulmar::site::model {

Status Systemd::control(Control what, const std::string& unit) {
    switch (what) {
        case Control::kReadUnits:
            loaded_ = {};
            for (const auto& [path, node] : disk_.below(kUnitFiles)) {
                loaded_.put(path, node);
            }
            return Done{};
        case Control::kEnable: units_[unit].is_enabled = true; return start(unit);
        case Control::kStart: return start(unit);
        case Control::kRestart: stop(unit); return start(unit);
        case Control::kDisable: units_[unit].is_enabled = false; [[fallthrough]];
        case Control::kStop: stop(unit); return Done{};
        case Control::kReload: break;
    }
    Process* const process = process_of(unit);
    if (process == nullptr) {
        return fail(ErrorCode::kGeneric, unit + " does not run");
    }
    if (auto read = read_as(unit, disk_, loaded_)) {
        process->read.at_reload = std::move(read->at_reload);
    }
    return Done{};
}

Process* Systemd::process_of(const std::string& unit) {
    const auto found = units_.find(unit);
    return found != units_.end() && found->second.process ? &*found->second.process : nullptr;
}

UnitState Systemd::state_of(const std::string& unit) {
    const bool is_enabled = units_.contains(unit) && units_.at(unit).is_enabled;
    const Process* const process = process_of(unit);
    return process == nullptr ? UnitState{.is_enabled = is_enabled}
                              : UnitState{true, is_enabled, process->is_outdated, std::to_string(process->id),
                                    process->read.fingerprint};
}

void Systemd::halt() {
    for (const auto& [name, unit] : units_) {
        stop(name);
    }
}

void Systemd::boot() {
    must(control(Control::kReadUnits, ""));
    for (auto& [name, unit] : units_) {
        unit.is_wanted = unit.is_enabled;
    }
    start_failed_units();
}

void Systemd::start_failed_units() {
    for (const auto& [name, unit] : units_) {
        if (unit.is_wanted) {
            (void)start(name);  // It is tried again.
        }
    }
}

Status Systemd::start(const std::string& unit) {
    units_[unit].is_wanted = true;
    if (process_of(unit) != nullptr) {
        return Done{};
    }
    FULMAR_TRY(read, read_as(unit, disk_, loaded_));
    FULMAR_TRY_VOID(unit == places().member_unit() ? open_log(read.user) : Done{});
    units_[unit].process = {run_.serial(), std::move(read), run_.moment() + 1 + run_.up_to(1)};
    return Done{};
}

Status Systemd::open_log(const std::string& user) {
    if (disk_.find(kLogDir) == nullptr) {
        disk_.put(kLogDir, {.is_folder = true, .owner = user});
        disk_.put_synced(std::string(kLogDir) + kLogFile, "").log = Log{run_.serial()};
        disk_.put_synced(std::string(kLogDir) + kSegmentFile, "entries");
    }
    const Node* const head = disk_.find(std::string(kLogDir) + kLogFile);
    run_.require(head != nullptr && head->log && !disk_.text_of(std::string(kLogDir) + kSegmentFile).empty(),
        "a member starts from a part of a log");
    return disk_.find(kLogDir)->owner == user && !run_.has_failed()
               ? Status(Done{})
               : fail(ErrorCode::kGeneric, user + " cannot open " + kLogDir);
}

void Systemd::stop(const std::string& unit) {
    units_[unit].is_wanted = false;
    units_[unit].process.reset();
}

}  // namespace fulmar::site::model
