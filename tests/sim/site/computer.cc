#include "tests/sim/site/computer.h"

#include "tests/sim/site/cluster.h"

namespace fulmar::site::model {

Computer::Computer(Run& run, Cluster& cluster, std::string address)
    : name(std::move(address)),
      systemd(run, disk),
      run_(run),
      cluster_(cluster),
      has_package_(run.chance(0.8)),
      has_iommu_(run.chance(0.8)) {
    for (const std::string& unit :
        has_package_ ? Words{"fulmar-backup@.service", "fulmar-node@.service", "fulmard@.service"}
                     : Words()) {
        disk.put_synced(kPackageUnits + unit, "[Service]\n");
    }
}

void Computer::cut_power() {
    is_on = false;
    systemd.halt();
    disk.cut_power(run_.chance(0.5));
    cluster_.notice_ends();
}

void Computer::switch_on() {
    if (!is_on && !is_gone) {
        is_on = true;
        systemd.boot();
    }
}

Log* Computer::log() {
    Node* const node = disk.find(std::string(kLogDir) + kLogFile);
    return node != nullptr && node->log ? &*node->log : nullptr;
}

Generations Computer::generations() {
    return Generations::parse(read(places().etc() + "/" + kGenerationsFile));
}

std::map<std::string, Denials> Computer::denials() {
    std::map<std::string, Denials> all;
    for (const auto& [path, node] : disk.below(places().etc())) {
        if (path.ends_with(".secure/roles")) {
            all[path] = denials_in(*node.file.content.bytes);
        }
    }
    return all;
}

std::optional<File> Computer::look_at(const std::string& path) {
    const Node* const node = disk.find(path);
    if (node == nullptr) {
        return std::nullopt;
    }
    const bool has_subject = path.ends_with("/certificate.pem");
    return File{{nullptr, node->file.content.hash}, node->file.access,
        has_subject ? run_.subject_of(node->file.content) : ""};
}

std::string Computer::owner_of(const std::string& path) {
    const Node* const node = disk.find(path);
    return node == nullptr ? "" : node->owner.empty() ? "root" : node->owner;
}

Status Computer::begin_change() {
    if (is_interrupted && is_interrupted()) {
        return fail(ErrorCode::kGeneric, "the connection has ended");
    }
    ++changes;
    return Done{};
}

Status Computer::write(const std::string& path, const std::string& bytes, const Access& access) {
    FULMAR_TRY_VOID(begin_change());
    if (disk.find(path) != nullptr || (!access.name.empty() && !users_.contains(access.name))) {
        return fail(ErrorCode::kGeneric, path + " exists, or its reader does not");
    }
    const bool fits = !is_full || path.starts_with("/run/");
    disk.put(path, {.file = {Blob::of(fits ? bytes : ""), access}});
    return fits ? Status(Done{}) : fail(ErrorCode::kGeneric, "the disk is full");
}

Status Computer::write_like(const std::string& path, const std::string& bytes, const std::string& model) {
    const Node like = *disk.find(model);
    Status written = write(path, bytes, like.file.access);
    if (Node* const node = disk.find(path)) {
        node->is_damaged = like.is_damaged;
    }
    return written;
}

Status Computer::make_private_folder(const std::string& path) {
    FULMAR_TRY_VOID(begin_change());
    disk.put(path, {.is_folder = true, .owner = "root"});
    return Done{};
}

Status Computer::write_piece(const std::string& folder, const Piece& piece) {
    const std::string path = folder + "/" + piece.file;
    FULMAR_TRY_VOID(write(path, piece.bytes, {}));
    if (path == folder + kLogFile) {
        disk.find(path)->log = cluster_.copy_named(piece.bytes);
    }
    return Done{};
}

Status Computer::give(const std::string& folder, const std::string& user) {
    FULMAR_TRY_VOID(begin_change());
    disk.find(folder)->owner = user;
    return Done{};
}

Status Computer::sync(const std::string& path) {
    FULMAR_TRY_VOID(begin_change());
    disk.sync(path);
    return Done{};
}

/// A restored log that is not in place yet is only a copy.
void Computer::check_holds_no_data(const std::string& path) {
    for (const auto& [each, node] : disk.below(path)) {
        run_.require(each.find(".new-") != std::string::npos || (!node.log && !each.ends_with(kHistoryFile)),
            name + " loses " + each);
    }
}

Status Computer::replace(const std::string& from, const std::string& to) {
    FULMAR_TRY_VOID(begin_change());
    check_holds_no_data(to);
    if (from == kLogDir || from == kBackupDir) {
        cluster_.check_setting_aside(*this, from);
    }
    disk.rename(from, to);
    if (to == kLogDir) {
        cluster_.check_placing(*this);
    }
    return Done{};
}

Status Computer::remove(const std::string& path) {
    FULMAR_TRY_VOID(begin_change());
    check_holds_no_data(path);
    disk.erase(path);
    return Done{};
}

Status Computer::add_user(const std::string& user) {
    FULMAR_TRY_VOID(begin_change());
    users_.insert(user);
    return Done{};
}

Status Computer::control(Control what, const std::string& unit) {
    FULMAR_TRY_VOID(begin_change());
    Status done = systemd.control(what, unit);
    cluster_.notice_ends();
    return done;
}

Status Computer::try_out(const Service& service) {
    for (const auto& [path, file] : service.items.front().files) {
        if (file.content.bytes->find(kBroken) != std::string::npos) {
            return fail(ErrorCode::kGeneric, service.unit + " fails its trial");
        }
    }
    return Done{};
}

LogFacts Computer::log_in(const std::string& dir) {
    const Node* const node = disk.find(dir + kLogFile);
    return node != nullptr && node->log ? node->log->facts : LogFacts{!disk.below(dir).empty()};
}

MemberFacts Computer::facts_of(const Service& /*service*/) {
    return cluster_.facts_of(*this);
}

std::optional<ClusterView> Computer::ask_leader(const Service& /*service*/) {
    return cluster_.view_from(*this);
}

Status Computer::command(const Step& step) {
    FULMAR_TRY_VOID(begin_change());
    return cluster_.command(*this, step);
}

}  // namespace fulmar::site::model
