/// Appends manifests to a backup's chain, and to its catalog.
///
/// `run` and `prune` may both append. A manifest's name is never replaced, so the one that comes second reads
/// the other's manifest and takes the next number.
/// threads: one owner, which polls the hub too.
/// errors: trouble() while the disk fails, which it keeps trying; error(), which stays, if a stranger writes here.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "archive/storage_hub.h"
#include "backup/catalog.h"
#include "fulmar/time.h"

namespace fulmar::backup {

class FileRead;
class NewFile;

/// How long a backup waits before it repeats what has failed.
inline constexpr Duration kRetryDelay = seconds(1);

class ChainWriter {
  public:
    enum class Role : std::uint8_t { kRun, kPrune };
    /// Names an appended manifest. 0 names none, and counts as written.
    using Ticket = std::uint64_t;

    /// The catalog has all manifests in the directory, and outlives the writer.
    ChainWriter(archive::StorageHub& hub, Catalog& catalog, Role role);
    /// It must be idle, or be destroyed together with the storage.
    ~ChainWriter();

    /// The next manifests get these facts if they differ from the catalog's. A first manifest needs them.
    void set_facts(ClusterFacts facts) { facts_ = std::move(facts); }
    /// Whether no manifest has these facts yet.
    [[nodiscard]] bool has_new_facts() const;
    /// The file that `content` names is durable already.  units: ns since 1970
    [[nodiscard]] Ticket append(Manifest::Content content, std::int64_t now_ns);
    /// Returns the work done.
    int poll(Instant now);

    [[nodiscard]] bool is_written(Ticket ticket) const { return ticket <= written_; }
    [[nodiscard]] bool is_idle() const { return waiting_.empty(); }
    [[nodiscard]] const Catalog& catalog() const { return catalog_; }
    /// Whether an attempt has failed, and the next one is not due yet.
    [[nodiscard]] bool is_pausing(Instant now) const { return now < retry_at_; }
    [[nodiscard]] const std::optional<Error>& trouble() const { return trouble_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    void take_look(Instant now);
    void begin_write();
    void write_text();
    void take_write(Instant now);
    void add_own();

    archive::StorageHub& hub_;
    Catalog& catalog_;
    const Role role_;
    std::optional<ClusterFacts> facts_;
    std::deque<Manifest> waiting_;
    std::string text_;                // of the first that waits, at its last attempt
    std::unique_ptr<FileRead> look_;  // Has somebody written the next manifest?
    std::unique_ptr<NewFile> write_;
    bool is_rewrite_ = false;
    Ticket written_ = 0;
    Instant retry_at_{};
    std::optional<Error> trouble_;
    std::optional<Error> error_;
};

}  // namespace fulmar::backup
