/// Notices that files of a running backup are deleted. Each second it looks for the oldest manifest, and for
/// one more file of each kind.
/// threads: one.
#pragma once

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "backup/catalog.h"
#include "fulmar/time.h"

namespace fulmar::cli {

class BackupFileWatch {
  public:
    explicit BackupFileWatch(std::filesystem::path dir) : dir_(std::move(dir)) {}

    /// Names a missing file until it is back or pruned.
    [[nodiscard]] std::optional<Error> poll(const backup::Catalog& catalog, Instant now) {
        if (now >= look_at_ && !catalog.is_empty()) {
            look_at_ = now + seconds(1);
            look(catalog);
        }
        if (missing_.name.empty()) {
            return std::nullopt;
        }
        return Error{ErrorCode::kGeneric,
            missing_.name + " was deleted: fetch it from a copy, or see `fulmar backup verify`"};
    }

  private:
    struct File {
        std::uint64_t manifest = 0;
        std::string name{};
    };

    [[nodiscard]] bool is_gone(const std::string& name) const {
        std::error_code failed;
        return !std::filesystem::exists(dir_ / name, failed) && !failed;
    }

    void look(const backup::Catalog& catalog) {
        const std::uint64_t first = catalog.prunings().empty() ? 1 : catalog.prunings().back().first_kept;
        const File known = std::exchange(missing_, {});
        if (known.manifest >= first && is_gone(known.name)) {
            missing_ = known;
        }
        const auto check = [&](const File& file) {
            // A pruning writes its manifest before it removes anything, and the catalog learns of it later.
            if (missing_.name.empty() && file.manifest >= first && is_gone(file.name) &&
                is_gone(backup::manifest_name(catalog.head().number + 1))) {
                missing_ = file;
            }
        };
        // It walks backwards, because a list may grow faster than it is walked.
        const auto check_one_of = [&](const auto& listed, std::size_t& left) {
            if (!listed.empty()) {
                left = left == 0 ? listed.size() : std::min(left, listed.size());
                const auto& each = listed[--left];
                check({each.manifest, each.file.name});
                check({each.manifest, backup::manifest_name(each.manifest)});
            }
        };
        check({first, backup::manifest_name(first)});
        check_one_of(catalog.pieces(), left_[0]);
        check_one_of(catalog.member_snapshots(), left_[1]);
        check_one_of(catalog.application_snapshots(), left_[2]);
    }

    const std::filesystem::path dir_;
    Instant look_at_{};
    std::array<std::size_t, 3> left_{};  ///< of each kind, in this round
    File missing_;
};

}  // namespace fulmar::cli
