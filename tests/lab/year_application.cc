// An application for `scripts/lab year`, built from the installed headers and libraries alone.
// usage: year_application NAME EVERY FLAGS...
// It counts the gateways' messages and hashes their ids. It answers each message whose number is a multiple
// of EVERY with id, count and hash, so the order shows whether its state was ever lost.
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>

#include "fulmar/sequencer.h"

namespace {

class Tally final : public fulmar::Application {
  public:
    explicit Tally(std::uint64_t every) : every_(every) {}

    void on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) override {
        std::uint64_t id = 0;
        if (message.bytes.size() < sizeof id) {
            return;  // a gateway's greeting
        }
        std::memcpy(&id, message.bytes.data(), sizeof id);
        state_ = {id, state_.count + 1, state_.hash * 1'000'003 + id};
        if (static_cast<std::uint32_t>(id) % every_ == 0) {
            turn.reply(fulmar::bytes_of(state_));
        }
    }
    bool take_snapshot(fulmar::SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(fulmar::bytes_of(state_));
        return true;
    }
    fulmar::Status load_snapshot(std::span<const std::byte> record, std::uint32_t /*version*/) override {
        if (record.size() != sizeof state_) {
            return fulmar::fail(fulmar::ErrorCode::kGeneric, "the record is not a tally");
        }
        std::memcpy(&state_, record.data(), sizeof state_);
        return fulmar::Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return state_.hash ^ state_.count; }
    /// Its two versions answer alike.
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override { return 1; }

  private:
    struct State {
        std::uint64_t last_id;
        std::uint64_t count;
        std::uint64_t hash;
    };

    const std::uint64_t every_;
    State state_{};
};

}  // namespace

int main(int argc, char** argv) {
    const std::uint64_t every = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 0;
    if (every == 0) {
        (void)std::fputs("usage: year_application NAME EVERY --help\n", stderr);
        return 2;
    }
    Tally tally(every);
    return fulmar::follow(argv[1], 2, tally, argc - 2, argv + 2);
}
