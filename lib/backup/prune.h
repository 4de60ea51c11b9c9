/// Carries out a PrunePlan, if the snapshots that take the place of the removed log are sound. The manifest
/// that says what is removed comes first, so a crash leaves a sound backup, and the next `prune` removes the
/// rest (CatalogLoad::pruned_names).
/// threads: one owner, which polls the hub too. Like a StorageTask, it is polled until it is done.
/// errors: error(), one line.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/chain_writer.h"
#include "backup/prune_plan.h"

namespace fulmar::backup {

/// A file that only takes up room. On a full disk, Prune removes it to be able to write its manifest.
inline constexpr const char* kReserveName = "prune.reserve";
inline constexpr std::size_t kReserveLength = std::size_t{64} * 1024;

class Prune {
  public:
    /// `plan` was made for `catalog`, which outlives this.  units: ns since 1970
    Prune(archive::StorageHub& hub, Catalog& catalog, const PrunePlan& plan,
        std::vector<std::string> leftovers, std::int64_t now_ns);
    ~Prune();

    void poll();
    [[nodiscard]] bool is_done() const { return is_done_; }
    /// Returns how many of names() it has removed, while it is not done.
    [[nodiscard]] std::size_t removed() const;
    [[nodiscard]] std::size_t names() const { return names_.size(); }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    class Removal;

    void check_base();
    void poll_chain();

    archive::StorageHub& hub_;
    ChainWriter chain_;
    std::vector<std::string> names_;
    std::vector<FileEntry> unchecked_;
    std::unique_ptr<FileRead> check_;  // of the last in unchecked_
    std::unique_ptr<Removal> removal_;
    Instant now_{};  // The chain retries by it.
    bool has_spent_reserve_ = false;
    bool is_done_ = false;
    std::optional<Error> error_;
};

}  // namespace fulmar::backup
