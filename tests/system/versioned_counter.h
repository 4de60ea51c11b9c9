/// A counter for tests of switches and skips. It answers with the message, its count and the active version.
/// Version 3 cannot load an older snapshot, and version 4 cannot write one. Version 6 throws in on_version.
/// Version 7 stops its process while it loads, and version 8 adds its process id to the count that it loads.
#pragma once

#include <csignal>
#include <cstring>
#include <stdexcept>
#include <string>
#include <unistd.h>
#include <vector>

#include "fulmar/application.h"

namespace fulmar {

class VersionedCounter final : public Application {
  public:
    struct Options {
        std::uint32_t oldest = 1;
        std::uint32_t newest = 1;
        std::size_t megabytes = 0;  ///< of further state
        std::uint64_t poison = 0;   ///< It throws at the message with this count.
    };

    explicit VersionedCounter(const Options& options)
        : options_(options), ballast_(options.megabytes * 1'000'000, std::byte{1}) {}

    void on_message(const Sequenced& message, Turn& turn) override {
        if (count_ + 1 == options_.poison) {
            throw std::runtime_error("poison");
        }
        answer(message, "v" + std::to_string(turn.version()), turn);
    }
    void on_skipped(const Sequenced& message, Turn& turn) override { answer(message, "skipped", turn); }
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override { return options_.oldest; }
    void on_version(std::uint32_t version) override {
        if (version == 6) {
            throw std::runtime_error("the state cannot be converted");
        }
    }

    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        if (saved_ < ballast_.size()) {
            writer.write(std::span(ballast_).subspan(saved_, kPiece));
            saved_ += kPiece;
            return false;
        }
        saved_ = 0;
        writer.write(bytes_of(count_));
        return true;
    }
    Result<bool> take_older_snapshot(
        std::uint32_t version, SnapshotWriter& writer, std::size_t bytes_wanted) override {
        return options_.newest == 4 ? Application::take_older_snapshot(version, writer, bytes_wanted)
                                    : Result<bool>(take_snapshot(writer, bytes_wanted));
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) override {
        if (version > options_.newest || (options_.newest == 3 && version < 3)) {
            return fail(ErrorCode::kGeneric, "the layout is unknown");
        }
        if (record.size() == sizeof count_) {
            std::memcpy(&count_, record.data(), sizeof count_);
            count_ += options_.newest == 8 ? static_cast<std::uint64_t>(::getpid()) : 0;
            if (options_.newest == 7) {
                (void)std::raise(SIGSTOP);
            }
        } else if (loaded_ + record.size() <= ballast_.size()) {
            std::memcpy(ballast_.data() + loaded_, record.data(), record.size());
            loaded_ += record.size();
        }
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return count_; }

  private:
    static constexpr std::size_t kPiece = 50'000;

    void answer(const Sequenced& message, const std::string& note, Turn& turn) {
        const std::string text =
            std::string(reinterpret_cast<const char*>(message.bytes.data()), message.bytes.size()) + " " +
            std::to_string(++count_) + " " + note;
        turn.reply(std::as_bytes(std::span(text)));
    }

    const Options options_;
    std::vector<std::byte> ballast_;
    std::size_t saved_ = 0;
    std::size_t loaded_ = 0;
    std::uint64_t count_ = 0;
};

}  // namespace fulmar
