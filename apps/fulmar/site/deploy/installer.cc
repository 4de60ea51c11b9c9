#include "apps/fulmar/site/deploy/installer.h"

#include <algorithm>
#include <fmt/format.h>

#include "apps/fulmar/site/deploy/installed.h"
#include "apps/fulmar/site/keyring.h"
#include "apps/fulmar/site/plant.h"

namespace fulmar::site {
namespace {

/// Neither systemd nor a driver reads a hidden file.
std::string draft_of(const std::filesystem::path& path) {
    return path.parent_path() / ("." + path.filename().string() + ".new");
}

class Installer {
  public:
    Installer(Machine& machine, const Step& step)
        : machine_(machine), step_(step), unit_(step.service.unit), installed_(machine, step.cluster) {}

    Status run() {
        using enum Step::Kind;
        if (step_.kind == kDeny) {
            return change_roles(true);
        }
        const Generations had = installed_.generations();
        const bool is_expected = step_.kind == kClaim ? step_.generations.follows(had)
                                                      : !had.empty() && had.last().id == step_.generation;
        if (!is_expected && !FULMAR_SITE_PLANTED(kLastDeployWins)) {
            return fail(ErrorCode::kGeneric,
                "another deploy has changed this machine meanwhile: deploy again when it has ended");
        }
        switch (step_.kind) {
            case kClaim: return claim();
            case kPut: return put();
            case kStart: return start(Control::kEnable);
            case kReload: return reload();
            case kRestart: return restart();
            case kStop: return stop();
            case kRemove: return remove();
            case kSetAside: return set_aside(step_.service.data_dir, step_.name);
            case kBeginLog: return begin_log();
            case kFillLog:
            case kPlaceLog: return continue_log();
            default: return machine_.command(step_);
        }
    }

  private:
    /// Writes a draft, and gives it the path's name once it is on the disk.
    Status put_in_place(const std::string& path, const auto& write_draft) {
        const std::string draft = draft_of(path);
        FULMAR_TRY_VOID(machine_.remove(draft));
        Status done = write_draft(draft);
        done = done && !FULMAR_SITE_PLANTED(kPutUnsynced) ? machine_.sync(draft) : done;
        if (!done) {
            (void)machine_.remove(draft);  // The disk may be full, and the first error says more.
            return done;
        }
        return machine_.replace(draft, path);
    }

    Status put_text(const std::string& path, const std::string& text) {
        return put_in_place(path, [&](const std::string& draft) { return machine_.write(draft, text, {}); });
    }

    Status change_roles(bool denies) {
        for (const std::string& file : installed_.roles_files()) {
            const std::string before = machine_.read(file);
            if (const std::string after = with_denials(before, step_.denials, denies);
                denials_in(after) != denials_in(before)) {
                FULMAR_TRY_VOID(put_in_place(
                    file, [&](const std::string& draft) { return machine_.write_like(draft, after, file); }));
            }
        }
        return Done{};
    }

    /// Once the machine has the list, nothing would end these denials any more.
    Status claim() {
        FULMAR_TRY_VOID(change_roles(false));
        return put_text(installed_.places().etc() + "/" + kGenerationsFile, step_.generations.text());
    }

    Status pin(const Pin& pin) {
        return put_text(Installed::pin_file(pin.unit), pin.process + "\n" + pin.fingerprint.text() + "\n");
    }

    Status put_item(const Item& item) {
        if (item.files.empty()) {
            return machine_.remove(item.path);
        }
        // Another deploy may have brought a denial since the survey.
        Denials denials = step_.denials;
        for (const std::string& file : item.use == Use::kLinks && !FULMAR_SITE_PLANTED(kDenialDropped)
                                           ? installed_.roles_files()
                                           : Words()) {
            denials.merge(denials_in(machine_.read(file)));
        }
        return put_in_place(item.path, [&](const std::string& draft) -> Status {
            for (const auto& [name, file] : item.files) {
                const std::string& bytes = *file.content.bytes;
                const std::string path = name.empty() ? draft : fmt::format("{}/{}", draft, name);
                FULMAR_TRY_VOID(item.use == Use::kLinks && name == "roles"
                                    ? machine_.write(path, with_denials(bytes, denials, true), file.access)
                                    : machine_.write(path, bytes, file.access));
            }
            return Done{};
        });
    }

    Status put() {
        FULMAR_TRY_VOID(machine_.add_user(kPackageUser));
        FULMAR_TRY_VOID(machine_.add_user(step_.service.user));
        for (const Pin& each : step_.pins) {
            FULMAR_TRY_VOID(pin(each));
        }
        for (const Item& item : step_.service.items) {
            FULMAR_TRY_VOID(contains(step_.paths, item.path) ? put_item(item) : Done{});
        }
        return machine_.control(Control::kReadUnits, "");
    }

    Status start(Control how) {
        FULMAR_TRY_VOID(machine_.add_user(step_.service.user));
        FULMAR_TRY_VOID(machine_.control(Control::kReadUnits, ""));
        // A driver cannot replace the directory that its former user has left.
        const std::string& dir = step_.service.driver_dir;
        if (const std::string owner =
                step_.service.kind == Service::Kind::kGateway ? machine_.owner_of(dir) : "";
            !owner.empty() && owner != step_.service.user && owner != "root") {
            FULMAR_TRY_VOID(machine_.control(Control::kStop, unit_));
            FULMAR_TRY_VOID(machine_.remove(dir));
        }
        const bool is_new_process = how == Control::kRestart || !machine_.state_of(unit_).is_running;
        FULMAR_TRY_VOID(machine_.control(how, unit_));
        return is_new_process ? machine_.remove(Installed::pin_file(unit_)) : Done{};
    }

    Status reload() {
        FULMAR_TRY_VOID(machine_.control(Control::kReload, unit_));
        return step_.pins.empty() ? Done{} : pin(step_.pins.front());
    }

    /// A member's replicas stop before it, so the leader knows at once that they are gone. Returns them.
    Result<Words> stop_replicas() {
        Words replicas = kind_of_unit(unit_) == Service::Kind::kMember ? installed_.units() : Words();
        std::erase_if(replicas, [&](const std::string& unit) {
            return kind_of_unit(unit) != Service::Kind::kReplica || !machine_.state_of(unit).is_running;
        });
        for (const std::string& replica : replicas) {
            FULMAR_TRY_VOID(machine_.control(Control::kStop, replica));
            FULMAR_TRY_VOID(machine_.remove(Installed::pin_file(replica)));
        }
        return replicas;
    }

    Status restart() {
        if (machine_.state_of(unit_).process != step_.process) {
            return Done{};
        }
        FULMAR_TRY(replicas, stop_replicas());
        Status done = start(Control::kRestart);
        for (const std::string& replica : replicas) {
            const Status started = machine_.control(Control::kStart, replica);
            done = done ? started : done;
        }
        return done;
    }

    Status stop() {
        FULMAR_TRY_VOID(stop_replicas());
        return machine_.control(Control::kDisable, unit_);
    }

    Status set_aside(const std::string& dir, const std::string& name) {
        if (machine_.state_of(unit_).is_running) {
            return fail(
                ErrorCode::kGeneric, unit_ + " runs again, so its data stays where it is: deploy again");
        }
        if (machine_.names_in(dir).value_or(Words()).empty()) {
            return Done{};
        }
        const std::string first = std::filesystem::path(dir).parent_path() / name;
        std::string aside = first;
        for (int number = 2; machine_.look_at(aside); ++number) {
            aside = fmt::format("{}-{}", first, number);
        }
        return machine_.replace(dir, aside);
    }

    /// The file by which a survey finds the service goes last.
    Status remove() {
        using enum Service::Kind;
        const Places& places = installed_.places();
        const Service::Kind kind = kind_of_unit(unit_);
        const Settings settings = kind == kMember ? installed_.settings_of(unit_) : Settings();
        const std::string name = kind == kMember   ? "host" + settings.text("id")
                                 : kind == kBackup ? "backup"
                                                   : name_in_unit(unit_);
        const std::string owner = name.substr(0, name.find('.'));
        FULMAR_TRY_VOID(stop());
        Words files{name + std::string(kSecureSuffix)};
        if (kind == kMember) {
            const std::string dir = data_dir_of(unit_, settings);
            FULMAR_TRY_VOID(
                settings.has("dir")
                    ? set_aside(dir, std::filesystem::path(dir).filename().string() + ".of-" + name)
                    : Done{});
            files.insert(files.end(), {"logins", "members.key", "token"});
        } else if (std::ranges::count_if(installed_.units(), [&](const std::string& unit) {
                       return unit.starts_with(places.replica_unit(owner + "."));
                   }) <= 1) {
            files.insert(files.end(), {owner + ".login", owner + ".toml"});
        }
        for (const std::string& file : files) {
            FULMAR_TRY_VOID(machine_.remove(places.etc() + "/" + file));
        }
        FULMAR_TRY_VOID(kind == kReplica ? machine_.remove(places.programs() + "/" + name) : Done{});
        const std::string quick_starts = fmt::format("/var/lib/fulmar/fulmar-replica-{}.{}/quick-start{}",
            places.cluster, owner, name.substr(owner.size()));
        FULMAR_TRY_VOID(kind == kReplica ? machine_.remove(quick_starts) : Done{});
        FULMAR_TRY_VOID(machine_.remove(kUnitsFolder + unit_ + ".service.d"));
        FULMAR_TRY_VOID(machine_.remove(main_file_of(unit_)));
        return machine_.control(Control::kReadUnits, "");
    }

    [[nodiscard]] std::string draft_of_log() const { return step_.service.data_dir + ".new-" + step_.name; }

    /// Another deploy's draft loses its name before its files, so that nobody places a part of it.
    Status begin_log() {
        const std::filesystem::path dir = step_.service.data_dir;
        const std::string waste = dir.string() + ".new-";
        for (const std::string& name : machine_.names_in(dir.parent_path()).value_or(Words())) {
            if (const std::string path = dir.parent_path() / name; path.starts_with(waste) && path != waste) {
                FULMAR_TRY_VOID(machine_.remove(waste));
                FULMAR_TRY_VOID(machine_.replace(path, waste));
            }
        }
        FULMAR_TRY_VOID(machine_.remove(waste));
        return machine_.make_private_folder(draft_of_log());
    }

    Status continue_log() {
        const std::string draft = draft_of_log();
        const std::string& dir = step_.service.data_dir;
        if (!machine_.look_at(draft) || !machine_.names_in(dir).value_or(Words()).empty() ||
            machine_.state_of(unit_).is_running) {
            return fail(ErrorCode::kGeneric,
                "another deploy restores this member too: deploy again when it has ended");
        }
        if (step_.kind == Step::Kind::kFillLog) {
            return machine_.write_piece(draft, step_.piece);
        }
        FULMAR_TRY_VOID(machine_.add_user(step_.service.user));
        FULMAR_TRY_VOID(
            FULMAR_SITE_PLANTED(kRestoredLogOpen) ? Done{} : machine_.give(draft, step_.service.user));
        FULMAR_TRY_VOID(machine_.sync(draft));
        return machine_.replace(draft, dir);
    }

    Machine& machine_;
    const Step& step_;
    const std::string& unit_;
    const Installed installed_;
};

}  // namespace

Status apply(Machine& machine, const Step& step) {
    return step.kind == Step::Kind::kCheck
               ? machine.try_out(step.service)
               : machine.locked(step.cluster, [&] { return Installer(machine, step).run(); });
}

}  // namespace fulmar::site
