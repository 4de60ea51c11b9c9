#include "drivers/sequencer_runtime/migration.h"

#include <vector>

#include "drivers/sequencer_runtime/snapshot_folder.h"
#include "drivers/sequencer_runtime/tool_process.h"

namespace fulmar::drivers {

Migration::Migration(sequencer::TapePlayer& player, const Application& build, const ReplayOptions& options,
    sequencer::SnapshotChecker* checker)
    : rehearsal_(player.rehearsal()), checker_(checker) {
    if (rehearsal_.replica().rules().versions().oldest <= 1) {
        return;
    }
    result_ =
        "not compared: no snapshot of an older version was found; run `fulmar sequencer snapshot` first";
    if (fetch(options)) {
        result_ =
            "not compared: the replay has not computed the state of the newest snapshot; take another one, or begin earlier";
        player.look_at(index_, [this, &build] { compare(build); });
    }
}

bool Migration::fetch(const ReplayOptions& options) {
    namespace tape = sequencer::tape;
    const sequencer::Replica& replica = rehearsal_.replica();
    const auto tool = ToolProcess::start({options.tool, "sequencer", "tape", "--from",
        std::to_string(options.to == 0 ? std::uint64_t{INT64_MAX} : options.to), "--", options.dir,
        replica.group(), std::to_string(replica.version())});
    std::vector<std::byte> unread;
    const auto fill = [&](std::size_t length) {
        while (tool && unread.size() < length) {
            const auto bytes = (*tool)->read();
            if (bytes.empty()) {
                break;
            }
            unread.append_range(bytes);
        }
        return unread.size() >= length;
    };
    while (fill(tape::kFrameHeader)) {
        const auto kind = static_cast<tape::FrameKind>(base::load_le<std::uint32_t>(unread.data(), 0));
        const std::size_t length = base::load_le<std::uint32_t>(unread.data(), sizeof kind);
        if (kind == tape::FrameKind::kEntry) {
            return file_ && read_.end();
        }
        if (length > tape::kFrameBytesMax || !fill(tape::frame_length(length)) ||
            (kind == tape::FrameKind::kSnapshot &&
                !take(std::span(unread).subspan(tape::kFrameHeader, length)))) {
            break;
        }
        unread.erase(
            unread.begin(), unread.begin() + static_cast<std::ptrdiff_t>(tape::frame_length(length)));
    }
    return false;
}

bool Migration::take(std::span<const std::byte> piece) {
    const auto& head = read_.head();
    if (!read_.take(piece) || !head || !head->name) {
        return false;
    }
    if (head->snapshot.version >= rehearsal_.replica().rules().versions().oldest) {
        result_.clear();
        return false;
    }
    if (checker_ == nullptr) {
        result_ = "not compared: leave out --no-check-snapshots";
        return false;
    }
    index_ = head->snapshot.place.index;
    if (!file_) {
        auto created = SnapshotFolder::temporary()->create();
        file_ = created ? *std::move(created) : nullptr;
    }
    result_ = "not compared: the snapshot cannot be copied; make room for temporary files";
    return file_ && file_->append(piece);
}

void Migration::compare(const Application& build) {
    if (rehearsal_.comparison().findings().differences > 0) {
        result_ = "not compared: the build has differed before the newest snapshot";
        return;
    }
    const sequencer::Replica& replica = rehearsal_.replica();
    sequencer::SnapshotChecker::Request request{file_, replica.group(), replica.version()};
    try {
        request.migrated_hash = build.state_hash();
    } catch (...) {
        result_ = "not compared: state_hash throws";
        return;
    }
    const auto check = checker_->begin(std::move(request));
    check->wait();
    const Status loaded = *check->result();
    result_ = loaded ? "equal" : "different";
    rehearsal_.comparison().on_snapshot(
        index_, loaded ? "" : sequencer::failed_check(replica.group(), index_, loaded.error()).message);
}

}  // namespace fulmar::drivers
