/// Which snapshots a member's directory holds, and the newest one that can be read.
///
/// A file that cannot be read is kept, under the name of one that is set aside (snapshot_file.h): the program
/// of another version may read it. Each search tries those that are newer than all others again, and gives
/// one that can be read its name back. What was begun and never finished is removed.
/// threads: as StorageTask.  errors: the storage's, and a directory whose restore has not finished.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/storage_task.h"
#include "cluster/directory_marks.h"
#include "cluster/snapshot_input.h"

namespace fulmar::cluster {

class SnapshotSearch final : public archive::StorageTask {
  public:
    /// Hears of each file that cannot be read before its name changes.
    using Tell = std::function<void(const Error&)>;

    /// `taker` gets the records of each file that is read, so those of the newest one come last.
    explicit SnapshotSearch(archive::StorageHub& hub, Tell tell = {}, SnapshotInput::Taker taker = {})
        : StorageTask(hub), tell_(std::move(tell)), taker_(std::move(taker)) {}

    // When done well:
    /// Nothing: none can be read.
    [[nodiscard]] const std::optional<SnapshotHead>& newest() const { return newest_; }
    /// Of the newest one.
    [[nodiscard]] const History& history() const { return history_; }
    /// The search has first let the directory settle.
    [[nodiscard]] const DirectoryMarks& marks() const { return marks_; }
    /// Of all that were not set aside, the newest one last; those before it were not read.
    [[nodiscard]] std::vector<std::int64_t> positions() const;
    /// The names of files that are set aside, separated by commas; empty: there are none.
    [[nodiscard]] std::string set_aside() const;
    /// What an operator should know about the directory, a line each.
    [[nodiscard]] const std::vector<std::string>& notes() const { return notes_; }

  private:
    struct File {
        std::int64_t position = 0;
        bool is_set_aside = false;
        std::string name;
        std::uint64_t length = 0;
    };

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void sort_out(const std::vector<port::DirectoryEntry>& entries);
    void check(File& file);
    void judge(File& file, const SnapshotInput& input);
    void rename(File& file, std::string name);
    [[nodiscard]] std::string free_name(std::int64_t position) const;
    void conclude();

    const Tell tell_;
    const SnapshotInput::Taker taker_;
    bool is_listed_ = false;
    std::vector<port::StorageRequest> changes_;  // the next one last
    std::vector<File> files_;                    // the newest last; where one is set aside, it comes first
    std::size_t unchecked_ = 0;                  // of files_, from the front
    int attempts_ = 0;
    std::unique_ptr<SnapshotInput> input_;
    std::optional<SnapshotHead> newest_;
    History history_;
    DirectoryMarks marks_;
    std::vector<std::string> notes_;
};

/// The name under which a snapshot is written: `taken` or `fetched`.
[[nodiscard]] std::string unfinished_snapshot_name(std::string_view how);

}  // namespace fulmar::cluster
