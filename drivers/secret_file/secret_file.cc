#include "drivers/secret_file/secret_file.h"

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <fcntl.h>
#include <string_view>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/text_encoding.h"
#include "config/input_limits.h"
#include "drivers/files/descriptor.h"
#include "drivers/files/whole_file.h"
#include "drivers/memory_map/user_path.h"

namespace fulmar::drivers {
namespace {

std::atomic<bool> g_may_lock_process{false};

bool is_on_read_only_mount(const Descriptor& file) {
    struct statvfs mount {};
    return ::fstatvfs(file.get(), &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0;
}

/// Kubernetes hands a secret to a process through one of the process's groups. systemd uses an access list,
/// which shows as the permission of root's group. The process cannot write to either file.
bool is_handed_over(const Descriptor& file, const struct stat& facts) {
    const bool is_our_group = facts.st_gid == ::getegid() || ::group_member(facts.st_gid) != 0;
    const bool is_writable =
        (facts.st_mode & S_IWGRP) != 0 || (facts.st_uid == ::geteuid() && (facts.st_mode & S_IWUSR) != 0);
    return (is_our_group || facts.st_gid == 0) && (!is_writable || is_on_read_only_mount(file));
}

Status check_readers(const Descriptor& file, const std::string& path, Readers readers) {
    struct stat facts {};
    // Of the file that is open: whatever takes its name meanwhile is another.
    if (::fstat(file.get(), &facts) != 0) {
        return cannot_read(path);
    }
    if (S_ISDIR(facts.st_mode)) {
        errno = EISDIR;
        return cannot_read(path);
    }
    if (readers != Readers::kEverybody && S_ISCHR(facts.st_mode) && (facts.st_mode & S_IRWXO) != 0) {
        return fail(ErrorCode::kGeneric, path + " is a device: name the file with the secrets");
    }
    const auto refuse = [&](const std::string& who, const std::string& change) {
        return fail(ErrorCode::kGeneric,
            path + ": " + who + " the secrets; " +
                (is_on_read_only_mount(file)
                        ? "mount the file with mode 0440 and this program's group (Kubernetes: defaultMode and fsGroup)"
                        : "chmod " + change + " " + path));
    };
    if (readers != Readers::kEverybody && (facts.st_mode & S_IWOTH) != 0) {
        return refuse("everybody can change", readers == Readers::kOwner ? "go=" : "o=");
    }
    if (readers != Readers::kEverybody && (facts.st_mode & S_IROTH) != 0) {
        return refuse("everybody can read", readers == Readers::kOwner ? "go-r" : "o-r");
    }
    if (readers == Readers::kOwner && (facts.st_mode & S_IRGRP) != 0 && !is_handed_over(file, facts)) {
        return refuse("its group can read", "g-r");
    }
    return Done{};
}

/// With a limit of one byte, Linux neither writes a core file nor pipes one to a program.
bool limit_core_to_one_byte() {
    rlimit limit{};
    (void)::getrlimit(RLIMIT_CORE, &limit);
    limit.rlim_cur = 1;
    return ::setrlimit(RLIMIT_CORE, &limit) == 0;
}

bool do_cores_go_to_socket() {
    const auto pattern = read_whole_file("/proc/sys/kernel/core_pattern");
    return pattern && pattern->starts_with('@');
}

void keep_memory_out_of_cores() {
    const Descriptor filter(::open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC));
    (void)!::write(filter.get(), "0", 1);
}

}  // namespace

void allow_locking_process() {
    g_may_lock_process = true;
}

void keep_keys_out_of_core_files() {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing here sets it
    const char* const wanted = std::getenv("FULMAR_CORE_WITH_KEYS");
    if (wanted != nullptr && std::string_view(wanted) == "1") {
        return;
    }
    if (g_may_lock_process) {
        (void)::prctl(PR_SET_DUMPABLE, 0UL);  // It fails only for an invalid argument.
    } else if (!limit_core_to_one_byte() || do_cores_go_to_socket()) {
        keep_memory_out_of_cores();
    }
}

Result<std::string> read_secret_file(const std::string& path, Readers readers) {
    if (path.empty()) {
        return refuse_empty_path("the path of a file with a login, a key or a token is empty");
    }
    FULMAR_TRY(expanded, expand_home(path));
    FULMAR_TRY(file, open_input(expanded));
    FULMAR_TRY_VOID(check_readers(file, expanded, readers));
    FULMAR_TRY(bytes, read_to_end(file.get(), expanded, {.limit = config::kFileLengthMax}));
    FULMAR_TRY_VOID(config::check_file_length(expanded, bytes.size()));
    auto text = base::marked_to_utf8(bytes);
    if (!text) {
        return fail(ErrorCode::kGeneric, expanded + " " + text.error().message);
    }
    return text;
}

Result<std::string> read_key_file(const std::string& path, Readers readers) {
    keep_keys_out_of_core_files();
    return read_secret_file(path, readers);
}

}  // namespace fulmar::drivers
