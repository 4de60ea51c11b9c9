/// Reads the manifests in a backup's directory and checks their chain. Of the other files it reads
/// only those that have the applications' rules (RuleSearch).
/// threads: one owner, which polls the hub too. Like a StorageTask, it is polled until it is done.
/// errors: error() names the first manifest that is missing, changed or out of place. The catalog then has the
/// manifests before that one.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/directory_listing.h"
#include "backup/catalog.h"
#include "backup/rule_search.h"

namespace fulmar::backup {

class FileRead;

struct LoadOptions {
    /// The catalog also gets the pruned manifests that are still there and lead up to the rest, as in a copy
    /// from which nothing is deleted.
    bool keeps_pruned = false;
    /// The chain begins here at the earliest. Nothing confirms that it continues the manifests before.
    std::uint64_t first_manifest = 1;
    /// Without the rules, the catalog cannot tell which applications can be restored.
    bool reads_rules = true;
};

class CatalogLoad {
  public:
    explicit CatalogLoad(archive::StorageHub& hub, const LoadOptions& options = {});
    ~CatalogLoad();

    void poll();
    [[nodiscard]] bool is_done() const { return is_done_; }
    /// These two show the progress.  units: bytes of manifests, and then of the log
    [[nodiscard]] std::uint64_t length_read() const { return rules_ ? rules_->length_read() : length_read_; }
    [[nodiscard]] std::uint64_t length_listed() const {
        return rules_ ? rules_->length_to_read() : length_listed_;
    }

    // When it is done:
    /// It is empty, without an error, if the directory has no manifest. The caller may move it away.
    [[nodiscard]] Catalog& catalog() { return catalog_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    /// Returns the name of the manifest that the error is about, if it is about one.
    [[nodiscard]] const std::string& faulty_name() const { return faulty_name_; }
    /// Names a file without which the newest rules may be incomplete. The message has no advice.
    [[nodiscard]] std::optional<Error> rules_error() const;
    /// Returns the number and the hash of the manifest after which the catalog begins, or zeros.
    [[nodiscard]] const Catalog::Link& before_first() const { return before_first_; }
    /// Returns all files in the directory, sorted by name.
    [[nodiscard]] const std::vector<port::DirectoryEntry>& entries() const { return entries_; }
    /// Returns the number of a pruned manifest that is there but changed, or 0. Only `keeps_pruned` finds
    /// one.
    [[nodiscard]] std::uint64_t changed_pruned() const { return changed_pruned_; }
    /// Returns the names of pruned files that may still be there, and that the catalog lacks. Each comes
    /// before its manifest.
    [[nodiscard]] const std::vector<std::string>& pruned_names() const { return pruned_names_; }

  private:
    struct Found {
        std::uint64_t number = 0;
        Hash hash{};
        std::uint64_t length = 0;
        Result<Manifest> manifest;
        bool is_missing = false;
    };

    void take_listing();
    void read_manifests();
    [[nodiscard]] Catalog::Link link_before_first();
    [[nodiscard]] Catalog::Link extend_into_pruned(Catalog::Link before);
    void link_manifests();
    [[nodiscard]] bool is_confirmed(std::size_t at) const;
    void stop_at(std::uint64_t number, std::string text);

    archive::StorageHub& hub_;
    const LoadOptions options_;
    std::unique_ptr<archive::DirectoryListing> listing_;
    std::vector<port::DirectoryEntry> entries_;
    std::vector<std::uint64_t> numbers_;
    std::deque<std::unique_ptr<FileRead>> reads_;
    std::vector<Found> found_;
    std::uint64_t length_listed_ = 0;
    std::uint64_t length_read_ = 0;
    Catalog catalog_;
    Catalog::Link before_first_;
    std::unique_ptr<RuleSearch> rules_;
    std::vector<std::string> pruned_names_;
    std::uint64_t changed_pruned_ = 0;
    std::optional<Error> error_;
    std::string faulty_name_;
    bool is_done_ = false;
};

}  // namespace fulmar::backup
