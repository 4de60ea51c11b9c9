#include "apps/fulmar/site/folder.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <set>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "apps/fulmar/site/keyring.h"
#include "apps/fulmar/site/steps.h"
#include "drivers/files/whole_file.h"

namespace fulmar::site {
namespace {

namespace fs = std::filesystem;

Unexpected<Error> cannot(const std::string& verb, const fs::path& path, int error = errno) {
    return fail(ErrorCode::kGeneric,
        "cannot " + verb + " " + path.string() + ": " + std::generic_category().message(error));
}

Status write_synced(const fs::path& path, std::string_view bytes, mode_t mode) {
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (file < 0) {
        return cannot("write", path);
    }
    for (ssize_t taken = 0; !bytes.empty() && taken >= 0;) {
        taken = ::write(file, bytes.data(), bytes.size());
        bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(taken, 0)));
    }
    Status done = bytes.empty() && ::fsync(file) == 0 ? Status(Done{}) : cannot("write", path);
    (void)::close(file);
    return done;
}

/// Gives `use` an empty folder in `parent` that only this user can enter, and removes what is left of it.
Status with_scratch(const fs::path& parent, const auto& use) {
    std::string path = parent / ".fulmar-site.XXXXXX";
    if (::mkdtemp(path.data()) == nullptr) {
        return cannot("write into", parent);
    }
    Status done = use(fs::path(path));
    std::error_code ignored;
    fs::remove_all(path, ignored);
    return done;
}

/// The authority's files say which step is done. So an interrupted step must be deployed, and is then taken
/// again.
int turn_of(const std::string& name) {
    return name == kUndeployed ? 0 : *fs::path(name).begin() == kAuthorityFolder ? 2 : 1;
}

}  // namespace

Result<std::string> read_regular_file(const fs::path& path) {
    std::error_code failed;
    if (!fs::is_regular_file(path, failed)) {
        return failed ? cannot("read", path, failed.value())
                      : fail(ErrorCode::kGeneric, path.string() + " is no file");
    }
    return drivers::read_whole_file(path);
}

bool Folder::is_removed(const std::string& path) const {
    return std::ranges::count(removed_, path) > 0;
}

bool Folder::exists() const {
    std::error_code unknown;
    return fs::exists(root_, unknown);
}

bool Folder::has(const std::string& path) const {
    std::error_code unknown;
    const auto below = written_.lower_bound(path + "/");
    const bool is_new_folder = below != written_.end() && below->first.starts_with(path + "/");
    return !is_removed(path) &&
           (written_.contains(path) || is_new_folder || fs::exists(root_ / path, unknown));
}

Result<std::string> Folder::read(const std::string& path) const {
    const auto found = written_.find(path);
    return found != written_.end() ? Result<std::string>(found->second.bytes)
                                   : read_regular_file(root_ / path);
}

std::vector<std::string> Folder::names_in(const std::string& path) const {
    const std::string prefix = path.empty() ? "" : path + "/";
    std::set<std::string> names;
    std::error_code failed;
    for (fs::directory_iterator entry(root_ / path, failed), end; !failed && entry != end;
         entry.increment(failed)) {
        names.insert(entry->path().filename());
    }
    for (const auto& [name, file] : written_) {
        if (name.starts_with(prefix)) {
            names.insert(name.substr(prefix.size(), name.find('/', prefix.size()) - prefix.size()));
        }
    }
    std::erase_if(names, [&](const std::string& name) { return is_removed(prefix + name); });
    return {names.begin(), names.end()};
}

void Folder::write(const std::string& path, std::string bytes, bool is_program) {
    written_[path] = {std::move(bytes), is_program};
}

Status Folder::change(
    const std::string& path, const std::function<Result<std::string>(const std::string&)>& edit) {
    FULMAR_TRY(before, read(path));
    auto after = edit(before);
    if (!after) {
        return fail(ErrorCode::kGeneric, (root_ / path).string() + ": " + after.error().message);
    }
    if (*after != before) {
        write(path, *std::move(after));
    }
    return Done{};
}

Status Folder::write_below(const fs::path& top) const {
    for (const auto& [name, file] : written_) {
        std::error_code ignored;  // The write then fails.
        fs::create_directories((top / name).parent_path(), ignored);
        FULMAR_TRY_VOID(write_synced(top / name, file.bytes, file.is_program ? 0700 : 0600));
    }
    return Done{};
}

Status Folder::commit() const {
    return with_scratch(root_, [this](const fs::path& scratch) -> Status {
        FULMAR_TRY_VOID(write_below(scratch));
        std::set<std::pair<int, std::string>> in_turn;
        for (const auto& [name, file] : written_) {
            in_turn.emplace(turn_of(name), name);
        }
        std::error_code failed;
        for (const auto& [turn, name] : in_turn) {
            fs::create_directories((root_ / name).parent_path(), failed);
            if (::rename((scratch / name).c_str(), (root_ / name).c_str()) != 0) {
                return cannot("replace", root_ / name);
            }
        }
        for (const std::string& name : removed_) {
            if (fs::remove_all(root_ / name, failed); failed) {
                return cannot("remove", root_ / name, failed.value());
            }
        }
        return Done{};
    });
}

Status Folder::with_program(const std::string& name, std::string_view bytes,
    const std::function<Status(const fs::path&)>& use) const {
    std::error_code unknown;
    const fs::path root = fs::absolute(root_, unknown);
    return with_scratch(
        fs::exists(root, unknown) ? root : root.parent_path(), [&](const fs::path& scratch) -> Status {
            FULMAR_TRY_VOID(write_synced(scratch / name, bytes, 0700));
            return use(scratch / name);
        });
}

Status Folder::create() const {
    return with_scratch(
        root_.has_parent_path() ? root_.parent_path() : ".", [this](const fs::path& scratch) -> Status {
            FULMAR_TRY_VOID(write_below(scratch));
            // A rename replaces no file, and no folder that has anything in it.
            return ::rename(scratch.c_str(), root_.c_str()) == 0 ? Status(Done{}) : cannot("make", root_);
        });
}

}  // namespace fulmar::site
