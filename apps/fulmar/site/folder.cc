#include "apps/fulmar/site/folder.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "apps/fulmar/site/generations.h"
#include "apps/fulmar/site/keyring.h"
#include "apps/fulmar/site/steps.h"
#include "backup/sha256.h"
#include "base/hex.h"
#include "base/text_encoding.h"
#include "config/input_limits.h"
#include "drivers/files/own_files.h"
#include "drivers/files/whole_file.h"

namespace fulmar::site {
namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t kTextLengthMax = 64 << 20;

Unexpected<Error> cannot(const std::string& verb, const fs::path& path, int error = errno) {
    return fail(ErrorCode::kGeneric,
        "cannot " + verb + " " + path.string() + ": " + std::generic_category().message(error));
}

Status write_synced(const fs::path& path, std::string_view bytes, mode_t mode) {
    const drivers::Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
    for (ssize_t taken = 0; file.is_open() && !bytes.empty() && taken >= 0;) {
        taken = ::write(file.get(), bytes.data(), bytes.size());
        bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(taken, 0)));
    }
    return file.is_open() && bytes.empty() && ::fsync(file.get()) == 0 ? Status(Done{})
                                                                       : cannot("write", path);
}

/// Writes the files into a new folder in `parent` that only this user can enter, and removes what `use`
/// leaves.
Status with_scratch(const fs::path& parent, const std::map<std::string, Blob>& files, const auto& use) {
    std::string path = parent / ".fulmar-site.XXXXXX";
    if (::mkdtemp(path.data()) == nullptr) {
        return cannot("write into", parent);
    }
    const fs::path top(path);
    Status done = Done{};
    for (const auto& [name, file] : files) {
        if (const std::error_code error = drivers::make_folders((top / name).parent_path())) {
            done = cannot("write", top / name, error.value());
        }
        done = done ? write_synced(top / name, *file.bytes, file.is_program ? 0700 : 0600) : done;
    }
    done = done ? use(top) : done;
    std::error_code ignored;
    fs::remove_all(top, ignored);
    return done;
}

/// A link stays, since its file may lie in a repository.
Status replace_linked(const fs::path& file, const Blob& content) {
    return with_scratch(file.parent_path(), {{"new", content}}, [&](const fs::path& scratch) {
        return ::rename((scratch / "new").c_str(), file.c_str()) == 0 ? Status(Done{})
                                                                      : cannot("replace", file);
    });
}

/// An interrupted commit leaves a description from which the next verb renders the rest. The authority's
/// files say which step is done, so an interrupted step must be deployed, and is then taken again.
int turn_of(const std::string& name) {
    constexpr std::array<std::string_view, 8> kTurns{kUndeployed, "secrets", "builds", "generations",
        kDescriptionFile, "", kAuthorityFolder, kRenderedFile};
    const std::string_view top = std::string_view(name).substr(0, name.find('/'));
    return static_cast<int>(
        std::ranges::find(kTurns, std::ranges::count(kTurns, top) > 0 ? top : "") - kTurns.begin());
}

bool lies_in(const std::string& path, const std::string& folder) {
    return path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/');
}

/// The files that people edit, or that the tools parse. Programs may have any size.
bool is_text(const std::string& path) {
    return lies_in(path, "secrets") || lies_in(path, kAuthorityFolder) || path == kRenderedFile ||
           path == kGenerationsFile || path.ends_with(".login") ||
           (path.contains("/etc/") && !path.ends_with(".toml")) || path.contains(".secure/");
}

Result<std::string> read_text_file(const fs::path& path) {
    std::error_code failed;
    if (const std::uintmax_t length = fs::file_size(path, failed); !failed && length > kTextLengthMax) {
        return config::beyond_limit(
            path.string() + " has more than 64 MiB: copy it back from a backup of the site");
    }
    FULMAR_TRY(bytes, read_regular_file(path));
    auto text = base::marked_to_utf8(bytes);
    if (!text) {
        return fail(ErrorCode::kGeneric, path.string() + " " + text.error().message);
    }
    return text;
}

}  // namespace

std::string hash_of(std::string_view bytes) {
    return base::to_hex(backup::sha256(std::as_bytes(std::span(bytes))));
}

Blob Blob::of(std::string content, bool is_executable) {
    std::string sum = hash_of(content);
    return {std::make_shared<const std::string>(std::move(content)), std::move(sum), is_executable};
}

Result<std::string> read_regular_file(const fs::path& path) {
    std::error_code failed;
    if (!fs::is_regular_file(path, failed)) {
        return failed ? cannot("read", path, failed.value())
                      : fail(ErrorCode::kGeneric, path.string() + " is no file");
    }
    if (const std::uintmax_t length = fs::file_size(path, failed); !failed && path.extension() == ".toml") {
        FULMAR_TRY_VOID(config::check_file_length(path, length));
    }
    return drivers::read_whole_file(path);
}

bool Folder::is_removed(const std::string& path) const {
    return std::ranges::any_of(removed_, [&](const std::string& each) { return lies_in(path, each); });
}

bool Folder::exists() const {
    std::error_code unknown;
    return is_in_memory_ || fs::exists(root_, unknown);
}

bool Folder::has(const std::string& path) const {
    const auto is_among = [&](const std::map<std::string, Blob>& files) {
        const auto below = files.lower_bound(path + "/");
        return files.contains(path) || (below != files.end() && lies_in(below->first, path));
    };
    std::error_code unknown;
    return is_among(written_) ||
           (!is_removed(path) && (is_in_memory_ ? is_among(known_) : fs::exists(root_ / path, unknown)));
}

Result<Blob> Folder::blob(const std::string& path) const {
    if (const auto found = written_.find(path); found != written_.end()) {
        return found->second;
    }
    if (is_removed(path) || (is_in_memory_ && !known_.contains(path))) {
        return cannot("read", root_ / path, ENOENT);
    }
    if (!known_.contains(path)) {
        FULMAR_TRY(bytes, is_text(path) ? read_text_file(root_ / path) : read_regular_file(root_ / path));
        known_[path] = Blob::of(std::move(bytes), ::access((root_ / path).c_str(), X_OK) == 0);
    }
    return known_[path];
}

Result<std::string> Folder::read(const std::string& path) const {
    FULMAR_TRY(content, blob(path));
    return *content.bytes;
}

std::vector<std::string> Folder::names_in(const std::string& path) const {
    const std::string prefix = path.empty() ? "" : path + "/";
    std::set<std::string> names;
    const auto add_from = [&](const std::map<std::string, Blob>& files) {
        for (auto each = files.lower_bound(prefix); each != files.end() && each->first.starts_with(prefix);
             ++each) {
            names.insert(
                each->first.substr(prefix.size(), each->first.find('/', prefix.size()) - prefix.size()));
        }
    };
    if (is_in_memory_) {
        add_from(known_);
    } else {
        std::error_code failed;
        for (fs::directory_iterator entry(root_ / path, failed), end; !failed && entry != end;
             entry.increment(failed)) {
            names.insert(entry->path().filename());
        }
    }
    std::erase_if(names, [&](const std::string& name) { return is_removed(prefix + name); });
    add_from(written_);
    return {names.begin(), names.end()};
}

Result<std::map<std::string, Blob>> Folder::tree(const std::string& path) const {
    std::map<std::string, Blob> files;
    std::vector<std::string> pending{""};
    while (!pending.empty()) {
        const std::string below = std::move(pending.back());
        pending.pop_back();
        const std::string whole = below.empty() ? path : path + "/" + below;
        const std::vector<std::string> names = names_in(whole);
        for (const std::string& name : names) {
            pending.push_back(fs::path(below) / name);
        }
        std::error_code unknown;
        if (names.empty() && has(whole) &&
            (is_in_memory_ ? known_.contains(whole) || written_.contains(whole)
                           : !fs::is_directory(root_ / whole, unknown) || written_.contains(whole))) {
            FULMAR_TRY(content, blob(whole));
            files[below] = std::move(content);
        }
    }
    return files;
}

void Folder::write(const std::string& path, Blob content) {
    if (const auto had = blob(path);
        !had || had->hash != content.hash || (content.is_program && !had->is_program)) {
        written_[path] = std::move(content);
    }
}

void Folder::remove(const std::string& path) {
    std::erase_if(written_, [&](const auto& each) { return lies_in(each.first, path); });
    if (has(path)) {
        removed_.insert(path);
    }
}

Status Folder::move_in(const fs::path& scratch) const {
    std::set<std::pair<int, std::string>> in_turn;
    for (const auto& [name, file] : written_) {
        in_turn.emplace(turn_of(name), name);
    }
    std::set<std::string> to_remove = removed_;
    const auto remove_those = [&](const auto& is_due) -> Status {
        for (const std::string& name : std::set(to_remove)) {
            std::error_code failed;
            if (is_due(name) && to_remove.erase(name) > 0 && (fs::remove_all(root_ / name, failed), failed)) {
                return cannot("remove", root_ / name, failed.value());
            }
        }
        return Done{};
    };
    for (const auto& entry : in_turn) {
        const std::string& name = entry.second;
        // What is removed goes last, unless a new file takes its place.
        FULMAR_TRY_VOID(remove_those([&](const std::string& each) {
            return lies_in(name, each) || lies_in(each, name) || name == kRenderedFile;
        }));
        std::error_code ignored;  // The rename then fails.
        if (const fs::path real =
                fs::is_symlink(root_ / name, ignored) ? fs::canonical(root_ / name, ignored) : "";
            !real.empty()) {
            FULMAR_TRY_VOID(replace_linked(real, written_.at(name)));
            continue;
        }
        if (const std::error_code error = drivers::make_folders((root_ / name).parent_path())) {
            return cannot("replace", root_ / name, error.value());
        }
        if (::rename((scratch / name).c_str(), (root_ / name).c_str()) != 0) {
            return cannot("replace", root_ / name);
        }
    }
    return remove_those([](const std::string&) { return true; });
}

Status Folder::commit() {
    if (!is_in_memory_ && !exists()) {
        // A rename replaces no file, and no folder that has anything in it.
        FULMAR_TRY_VOID(with_scratch(
            root_.has_parent_path() ? root_.parent_path() : ".", written_, [this](const fs::path& scratch) {
                return ::rename(scratch.c_str(), root_.c_str()) == 0 ? Status(Done{}) : cannot("make", root_);
            }));
    } else if (!is_in_memory_ && (!written_.empty() || !removed_.empty())) {
        FULMAR_TRY_VOID(
            with_scratch(root_, written_, [this](const fs::path& scratch) { return move_in(scratch); }));
        const drivers::Descriptor top(::open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
        (void)::fsync(top.get());  // The files are whole either way.
    }
    std::erase_if(known_, [this](const auto& each) { return is_removed(each.first); });
    written_.merge(known_);
    known_ = std::move(written_);
    discard();
    return Done{};
}

void Folder::discard() {
    written_.clear();
    removed_.clear();
}

Status Folder::with_files(
    const std::map<std::string, Blob>& files, const std::function<Status(const fs::path&)>& use) const {
    std::error_code unknown;
    const fs::path root = fs::absolute(root_, unknown);
    return with_scratch(fs::exists(root, unknown) ? root : root.parent_path(), files, use);
}

}  // namespace fulmar::site
