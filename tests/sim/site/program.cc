#include "tests/sim/site/program.h"

namespace fulmar::site::model {
namespace {

class Starter {
  public:
    Starter(const std::string& unit, Disk& disk)
        : unit_(unit), kind_(kind_of_unit(unit)), name_(name_in_unit(unit)), disk_(disk) {}

    Result<Reading> read(Disk& units) && {
        using enum Service::Kind;
        FULMAR_TRY_VOID(read_units(units));
        const std::string application = places().etc() + "/" + name_.substr(0, name_.find('.'));
        FULMAR_TRY_VOID(read_own_settings(kind_ == kReplica ? application + ".toml" : main_file_of(unit_)));
        for (const char* key : {"secure-dir", "FULMAR_SECURE_DIR"}) {
            Reading::Contents followed;  // A driver takes these up at once.
            FULMAR_TRY_VOID(
                read_.settings.has(key) ? take(read_.settings.text(key) + "/key.pem", followed) : Done{});
        }
        for (const char* key : {"credentials-file", "key-file"}) {
            FULMAR_TRY_VOID(kind_ == kMember && read_.settings.has(key)
                                ? take(read_.settings.text(key), read_.at_reload)
                                : Done{});
        }
        FULMAR_TRY_VOID(kind_ == kBackup ? take(places().etc() + "/backup.login", read_.at_start) : Done{});
        FULMAR_TRY_VOID(kind_ == kReplica ? take(application + ".login", read_.at_start) : Done{});
        FULMAR_TRY_VOID(kind_ == kReplica ? read_build() : Done{});
        return std::move(read_);
    }

  private:
    Status read_units(Disk& units) {
        const std::string form = unit_.substr(0, unit_.find('@')) + "@.service";
        Words files{kind_ == Service::Kind::kReplica ? main_file_of(unit_) : kUnitsFolder + form};
        if (units.text_of(files.front()).empty() && disk_.find(kPackageUnits + form) == nullptr) {
            return fail(ErrorCode::kGeneric, "systemd has no such unit");
        }
        files.resize(kind_ == Service::Kind::kReplica ? 1 : 0);
        for (const auto& [file, node] : units.below(kUnitsFolder + unit_ + ".service.d")) {
            files.push_back(file);
        }
        read_.user = kPackageUser;
        for (const std::string& file : files) {
            for (const std::string& line : lines_of(read_.at_start[file] = units.text_of(file))) {
                const std::string value = line.substr(line.rfind('=') + 1);
                read_.user = line.starts_with("User=") ? value : read_.user;
                read_.fingerprint =
                    line.find(kFingerprintVariable) != std::string::npos ? value : read_.fingerprint;
            }
        }
        return Done{};
    }

    /// Programs learn the members from the log, and a member reloads who may do what.
    Status read_own_settings(const std::string& file) {
        FULMAR_TRY(settings, read_settings(format_of(file), disk_.text_of(file), file));
        if (settings.begin() == settings.end() || disk_.text_of(file).find(kBroken) != std::string::npos) {
            return fail(ErrorCode::kGeneric, file + " is unusable");
        }
        for (const auto& [key, values] : std::map(settings.begin(), settings.end())) {
            const bool is_right = key == "admins" || key == "backup-clients" ||
                                  key == "sequencer.applications" || key.starts_with("sequencer.logins");
            for (const std::string& value : key.starts_with("members") ? Words() : values) {
                (is_right ? read_.at_reload : read_.at_start)[file] += key + "=" + value + "\n";
            }
        }
        read_.settings = std::move(settings);
        return Done{};
    }

    Status read_build() {
        const std::string place = places().programs() + "/" + name_;
        const std::string program = disk_.names_in(place) ? place + "/" + name_ : place;
        FULMAR_TRY_VOID(take(program, read_.at_start));
        for (const auto& [file, node] : disk_.below(place)) {
            read_.at_start[file] = disk_.text_of(file);
        }
        const std::string& code = read_.at_start[program];
        read_.gets_live = !code.starts_with(kNeverLive);
        return code.starts_with(kBroken) || !disk_.find(program)->file.access.is_executable
                   ? fail(ErrorCode::kGeneric, program + " does not run")
                   : Status(Done{});
    }

    Status take(const std::string& file, Reading::Contents& into) {
        const Node* const node = disk_.find(file);
        if ((into[file] = disk_.text_of(file)).empty() ||
            (node->file.access.readers != Access::Readers::kEverybody &&
                node->file.access.name != read_.user)) {
            return fail(ErrorCode::kGeneric, read_.user + " cannot read " + file);
        }
        return Done{};
    }

    const std::string& unit_;
    Service::Kind kind_;
    std::string name_;
    Disk& disk_;
    Reading read_;
};

}  // namespace

Result<Reading> read_as(const std::string& unit, Disk& disk, Disk& units) {
    return Starter(unit, disk).read(units);
}

}  // namespace fulmar::site::model
