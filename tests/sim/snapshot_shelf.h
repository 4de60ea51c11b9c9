/// A replica's disk, in memory. threads: one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sequencer/client/replica/snapshot_store.h"

namespace fulmar::sim {

class SnapshotShelf final : public sequencer::SnapshotStore {
  public:
    struct File final : sequencer::SnapshotFile {
        std::vector<std::byte> bytes;

        Status append(std::span<const std::byte> more) override {
            bytes.insert(bytes.end(), more.begin(), more.end());
            return Done{};
        }
        Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) const override {
            const auto rest = std::span(bytes).subspan(std::min<std::size_t>(offset, bytes.size()));
            const std::size_t count = std::min(rest.size(), into.size());
            std::copy_n(rest.begin(), count, into.begin());
            return count;
        }
        [[nodiscard]] std::uint64_t length() const override { return bytes.size(); }
    };
    /// What outlives a replica's process.
    struct Files {
        bool has_folder = true;
        std::map<std::string, std::shared_ptr<File>> stored{};
        std::uint64_t loaded = 0;  ///< starts from a snapshot, of the folder or of the members
        bool is_for_quick_starts = false;
    };

    explicit SnapshotShelf(Files& files) : files_(files) {}

    [[nodiscard]] Result<std::shared_ptr<sequencer::SnapshotFile>> create() override {
        return std::shared_ptr<sequencer::SnapshotFile>(std::make_shared<File>());
    }
    [[nodiscard]] bool has_folder() const override { return files_.has_folder; }
    [[nodiscard]] bool is_for_quick_starts() const override { return files_.is_for_quick_starts; }
    [[nodiscard]] std::vector<std::string> names() const override {
        std::vector<std::string> names;
        names.reserve(files_.stored.size());
        for (const auto& [name, file] : files_.stored) {
            names.push_back(name);
        }
        return names;
    }
    [[nodiscard]] std::string path_of(const std::string& name) const override { return name; }
    [[nodiscard]] Result<std::shared_ptr<sequencer::SnapshotFile>> open(const std::string& name) override {
        if (!files_.stored.contains(name)) {
            return fail(ErrorCode::kGeneric, "it is deleted");
        }
        return std::shared_ptr<sequencer::SnapshotFile>(files_.stored.at(name));
    }
    void set_aside(const std::string& name) override { files_.stored.erase(name); }
    void store(std::shared_ptr<sequencer::SnapshotFile> file, std::uint64_t index,
        std::string_view suffix) override {
        while (files_.stored.size() > 1) {
            files_.stored.erase(files_.stored.begin());
        }
        files_.stored[sequencer::snapshot_name(index, suffix)] = std::static_pointer_cast<File>(file);
    }
    [[nodiscard]] bool is_busy() const override { return false; }
    void wait() override {}
    [[nodiscard]] std::optional<Error> take_error() override { return std::nullopt; }
    [[nodiscard]] Result<std::string> keep(const std::string& /*name*/, const std::string& text) override {
        return text;
    }

  private:
    Files& files_;
};

}  // namespace fulmar::sim
