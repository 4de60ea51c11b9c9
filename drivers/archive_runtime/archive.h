/// An archive on this machine: a directory, its files and threads, and a media driver inside or beside it.
/// What the program fulmar-archive and tests share.
/// threads: start, close and poll from the owner.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "archive_server/options.h"
#include "drivers/storage_file/file_storage.h"
#include "fulmar/driver.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

struct ArchiveOptions {
    enum class Threading : std::uint8_t {
        kDedicated,  ///< conductor, recorder and replayer on a thread each
        kShared,     ///< one thread for all three
        kInline,     ///< none: the caller polls, the driver inside as well
    };
    std::string archive_dir;
    /// Where the mark file is, with a link to it in archive_dir; empty: in archive_dir itself.
    std::string mark_file_dir;
    bool delete_dir_on_start = false;
    Threading threading = Threading::kShared;
    config::IdleStrategy idle = config::IdleStrategy::kWake;
    /// Pins the one thread that polls: a processor's number, or `auto`. It does not suit kDedicated.
    std::string cpu;
    FileStorage::Engine engine = FileStorage::Engine::kBest;
    /// Faults for its disk (drivers/storage_fault); empty: none. Needs a threading of one thread.
    std::string storage_fault;
    archive::ServerOptions server;
    /// Topics with default settings, unless `server.topics` has them.
    std::vector<std::string> plain_topics;
    /// Who may connect, a line each (lib/archive_server/credentials.h); empty: everybody.
    std::string credentials_file;

    /// A driver to attach to instead of one inside: its directory.
    std::string attach_to;
    /// The driver inside, unless attach_to is given. Its threading is inline where the archive's is.
    MediaDriverOptions driver;
};

class Archive {
  public:
    /// Returns when clients may come: the directory is recovered and the control streams are there.
    /// errors: kGeneric, one line: another archive in the directory, a catalog that is lost or cannot be
    /// read, no driver.
    static Result<std::unique_ptr<Archive>> start(ArchiveOptions options);
    /// Refuses what start() would refuse, as far as that shows without opening a directory or a port.
    [[nodiscard]] static Status check(ArchiveOptions options);
    virtual ~Archive() = default;
    Archive(const Archive&) = delete;
    Archive& operator=(const Archive&) = delete;

    /// One round of everything, inline only.
    virtual int poll() = 0;
    /// Follows each poll(). It sleeps for a few milliseconds at most.
    virtual void idle(int work) = 0;
    /// Directory of the driver that the archive uses, in this process or in another one.
    [[nodiscard]] virtual const std::string& driver_dir() const = 0;
    /// Start-up lines: where, how, what was recovered.
    [[nodiscard]] virtual const std::vector<std::string>& description() const = 0;
    /// Why it ended by itself; nothing while it runs. Any thread.
    [[nodiscard]] virtual std::optional<Error> error() const = 0;
    /// Each of its threads has polled since the last call.  threads: one at a time.
    [[nodiscard]] virtual bool has_polled() = 0;
    /// Of all recordings that have ended. Any thread.
    [[nodiscard]] virtual archive::WriterCounts written() const = 0;
    /// Takes the topics and logins of `fresh`, and ends the sessions of principals that it lacks. If `fresh`
    /// is an error or cannot be used, nothing changes, and an alarm lasts until a reload succeeds.
    [[nodiscard]] virtual bool reload(const Result<ArchiveOptions>& fresh) = 0;
    /// Ends recordings in order and gives the directory back. Idempotent.
    virtual void close() = 0;

  protected:
    Archive() = default;
};

}  // namespace fulmar::drivers
