#include "tests/sim/log/log_world.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "cluster_log/log_opening.h"
#include "tests/sim/failing_storage.h"
#include "tests/sim/history_disk.h"
#include "tests/sim/slow_sync.h"
#include "tests/sim/verdict.h"

namespace fulmar::sim {
namespace {

class LogWorld {
  public:
    LogWorld(std::uint64_t seed, bool verbose)
        : draws_(seed, 83), verdict_(time_, verbose), clock_(time_, seconds(1), 0, seed, clock_settings_) {
        stream_.reserve(kStreamMax + 2 * kTermLength);  // The store reads from it.
        options_.sync_interval = milliseconds(draws_.chance(0.5) ? 100 : draws_.between(1, 5));
    }

    RunResult run() {
        for (int life = 0; life < kLives && !is_over_ && !verdict_.failed(); ++life) {
            live();
        }
        result_.failure = verdict_.what();
        return result_;
    }

  private:
    static constexpr int kLives = 12;
    static constexpr std::int32_t kTermLength = MemberDirectory::kSegmentLength;
    static constexpr std::size_t kStreamMax = 8 << 20;

    /// The process ends at this turn.
    struct Ended {};

    void count(LogCount what) { ++result_.counts.values[static_cast<std::size_t>(what)]; }

    void live() {
        start_process();
        bool may_spoil = false;
        try {
            open();
            work();
            may_spoil = commit_twice();
        } catch (const Ended&) {
            count(store_ == nullptr ? LogCount::kStartInterrupted : LogCount::kKill);
        }
        const bool cuts_power = may_spoil || draws_.chance(has_disk_failed() ? 0.3 : 0.8);
        if (!cuts_power && faults_->counts().syncs_lost > 0) {
            count(LogCount::kCacheKept);
        }
        storage_.reset();
        store_.reset();
        opening_.reset();
        if (cuts_power) {
            count(LogCount::kPowerCut);
            disk_.power_cut(
                {.torn = draws_.chance(0.5), .sector_bytes = draws_.chance(0.5) ? 512U : 4096U}, draws_);
        }
        if (may_spoil) {
            spoil_ring();
        }
    }

    void start_process() {
        drivers::StorageFaultSpec faults{.seed = draws_.next()};
        if (draws_.chance(0.2)) {
            faults.sync_error = faults.write_error = 0.005;
            faults.sync_lost = 0.02;
        }
        if (draws_.chance(0.1)) {
            faults.space = static_cast<std::uint64_t>(draws_.between(32, 400)) * 1024;
        }
        if (draws_.chance(0.3)) {
            faults.slow = 0.05;
            faults.delay = milliseconds(draws_.between(1, 4));
        }
        auto faulty = std::make_unique<FailingStorage>(disk_, faults, clock_, draws_.next());
        faults_ = faulty.get();
        const std::uint64_t seed = draws_.next();
        storage_ = std::make_unique<SlowSync>(
            std::move(faulty), clock_, microseconds(draws_.chance(0.5) ? draws_.between(50, 300) : 0), seed);
        hub_ = std::make_unique<archive::StorageHub>(*storage_);
        turns_left_ = draws_.between(1, draws_.chance(0.2) ? 300 : 5'000);
    }

    [[nodiscard]] bool has_disk_failed() const {
        const drivers::StorageFaultCounts counts = faults_->counts();
        return counts.write_errors + counts.sync_errors + counts.syncs_lost + counts.no_space > 0;
    }

    void turn() {
        if (turns_left_-- == 0 || verdict_.failed()) {
            throw Ended{};
        }
        ++result_.steps;
        time_.now = time_.now + microseconds(50);
        (void)hub_->poll(16);
        if (store_ == nullptr) {
            return opening_->poll(clock_.now());
        }
        (void)store_->poll(clock_.now());
        if (store_->take_ring_trouble()) {
            count(LogCount::kRingRefused);
        }
        if (store_->durable() > durable_ && store_->has_ring()) {
            count(LogCount::kRingCommit);
        }
        durable_ = std::max(durable_, store_->durable());
        if (store_->error()) {
            end_by(*store_->error());
        }
    }
    template <class Condition>
    void turn_until(Condition&& is_done) {
        while (!is_done()) {
            turn();
        }
    }

    [[noreturn]] void end_by(const Error& error) {
        if (has_disk_failed()) {
            count(LogCount::kDiskError);
        } else if (safe_before_spoiling_ && error.message.find("is damaged") != std::string::npos) {
            count(LogCount::kDamageFound);
            is_over_ = true;
        } else {
            verdict_.fail("the log ends although its disk is sound: " + error.message);
        }
        throw Ended{};
    }

    void open() {
        opening_ =
            std::make_unique<cluster::LogOpening>(*hub_, cluster::LogOpening::Subject{.options = options_,
                                                             .begin = {.position = snapshot_},
                                                             .fresh_disk = {1, 2},
                                                             .epoch_ms = 1'000});
        turn_until([this] { return opening_->is_done(); });
        if (opening_->error()) {
            end_by(*opening_->error());
        }
        if (!opening_->notes().empty() && opening_->notes().back().starts_with(cluster::kRingFileName)) {
            count(LogCount::kReplayed);
        }
        check_found(opening_->facts().end);
        store_ = opening_->take_store();
        if (draws_.chance(0.9)) {
            store_->use_ring();
        }
    }

    void check_found(std::int64_t end) {
        verdict_.note("the log ends at " + std::to_string(end) + "; durable was " + std::to_string(durable_));
        result_.hash = result_.hash * 0x9e3779b97f4a7c15ULL + static_cast<std::uint64_t>(end);
        if (end < safe_before_spoiling_.value_or(durable_)) {
            verdict_.fail("the log ends at " + std::to_string(end) + ", and was durable up to " +
                          std::to_string(durable_));
        } else if (end < durable_) {
            count(LogCount::kWindow);
        }
        if (!std::ranges::binary_search(ends_, end)) {
            verdict_.fail("the log ends at " + std::to_string(end) + ", where no message of it ends");
        }
        if (verdict_.failed()) {
            throw Ended{};
        }
        safe_before_spoiling_.reset();
        durable_ = end;
        keep_until(end);
        check_segments();
    }

    /// A first start that is interrupted may use up an id.
    [[nodiscard]] std::int64_t recording_id() const {
        for (const port::DirectoryEntry& entry : disk_.list()) {
            if (const auto name = archive::parse_segment_name(entry.name)) {
                return name->recording_id;
            }
        }
        return 0;
    }

    /// Of padding, a segment has only the header.
    void check_segments() {
        disk_.evict_all();
        MemberDirectory directory(disk_);
        const std::int64_t id = recording_id();
        std::vector<std::byte> segment;
        for (auto at = static_cast<std::size_t>(snapshot_); at < stream_.size();) {
            const std::size_t offset = at % kTermLength;
            if (offset == 0 || segment.empty()) {
                const std::string name = archive::segment_name(id, static_cast<std::int64_t>(at - offset));
                segment = directory.file(name).value_or(std::vector<std::byte>());
                segment.resize(kTermLength);
            }
            const std::byte* frame = stream_.data() + at;
            const auto length =
                static_cast<std::size_t>(wire::align_frame(wire::read_frame_header(frame).frame_length));
            if (!std::equal(frame, frame + (wire::is_padding(frame) ? wire::kDataHeaderLength : length),
                    segment.data() + offset)) {
                return verdict_.fail(
                    "the segments have other bytes than were appended at " + std::to_string(at));
            }
            at += length;
        }
    }

    void keep_until(std::int64_t end) {
        stream_.resize(static_cast<std::size_t>(end));
        ends_.erase(std::ranges::upper_bound(ends_, end), ends_.end());
    }

    void work() {
        store_->begin();
        const double one_at_a_time = draws_.chance(0.5) ? 1 : draws_.unit();
        const double long_batches = draws_.chance(0.5) ? 0 : 0.05;
        for (auto batches = draws_.between(0, 150); batches > 0 && stream_.size() < kStreamMax; --batches) {
            const bool is_long = draws_.chance(long_batches);
            if (is_long) {
                count(LogCount::kLongBatch);
            }
            append(is_long ? 16 : draws_.chance(0.8) ? 1 : draws_.between(2, 8));
            draws_.chance(one_at_a_time) ? await_durable() : turn();
            if (draws_.chance(0.02)) {
                truncate();
            } else if (draws_.chance(0.01)) {
                purge();
            }
        }
        if (draws_.chance(0.1)) {
            store_->close();
            turn_until([this] { return store_->is_closed(); });
            count(LogCount::kClosed);
            throw Ended{};
        }
    }
    void await_durable() {
        turn_until([this] { return store_->durable() == store_->end(); });
    }

    /// Appends the messages as one block, as far as the term has room.
    void append(std::int64_t messages) {
        std::size_t begin = stream_.size();
        for (; messages > 0; --messages) {
            const auto length = static_cast<std::int32_t>(draws_.between(48, options_.mtu));
            const auto room = static_cast<std::int32_t>(kTermLength - stream_.size() % kTermLength);
            if (wire::align_frame(length) > room) {
                submit(begin);
                add_frame(wire::FrameType::kPad, room);
                submit(begin);
                count(LogCount::kPadding);
            } else if (room == kTermLength) {
                submit(begin);
            }
            add_frame(wire::FrameType::kData, length);
            ends_.push_back(std::ssize(stream_));
        }
        submit(begin);
    }
    void add_frame(wire::FrameType type, std::int32_t length) {
        const std::size_t at = stream_.size();
        stream_.resize(
            at + static_cast<std::size_t>(wire::align_frame(length)), static_cast<std::byte>(++frames_));
        wire::write_data_header(
            stream_.data() + at, {.frame_length = length,
                                     .flags = wire::flag::kUnfragmented,
                                     .type = type,
                                     .term_offset = static_cast<std::int32_t>(at % kTermLength),
                                     .session_id = frames_,
                                     .stream_id = options_.stream_id,
                                     .term_id = static_cast<std::int32_t>(at / kTermLength)});
    }
    void submit(std::size_t& begin) {
        const auto block = std::span<const std::byte>(stream_).subspan(begin);
        turn_until([&] { return block.empty() || store_->append(block); });
        begin = stream_.size();
    }

    /// A crash within the cut may leave any part of what it removes.
    void truncate() {
        store_->stop();
        turn_until([this] { return store_->is_still(); });
        const auto back = static_cast<std::size_t>(draws_.between(1, 20));
        const std::int64_t end = std::max(snapshot_, ends_[ends_.size() - std::min(back, ends_.size())]);
        verdict_.note("the log is cut at " + std::to_string(end));
        store_->truncate(end);
        durable_ = end;
        if (draws_.chance(0.4)) {
            turns_left_ = draws_.between(0, 150);
        }
        turn_until([this] { return store_->is_still(); });
        keep_until(end);
        count(LogCount::kTruncated);
        store_->begin();
    }
    /// The snapshot may lie where only the ring has the log.
    void purge() {
        snapshot_ = store_->durable();
        store_->purge(snapshot_);
        count(LogCount::kPurged);
    }

    /// Makes the second commit say that the first is durable. False: the disk is to spoil nothing.
    bool commit_twice() {
        if (!draws_.chance(0.4)) {
            return false;
        }
        append(1);
        await_durable();
        const std::int64_t first = durable_;
        append(1);
        await_durable();
        safe_before_spoiling_ = first;
        return true;
    }

    /// One record has a flipped bit, was never written, or was overwritten by a write that went astray.
    void spoil_ring() {
        const std::string name(cluster::kRingFileName);
        std::vector<std::byte> ring = MemberDirectory(disk_).file(name).value_or(std::vector<std::byte>());
        const std::size_t records = ring.size() / cluster::kRingRecordLength;
        if (records == 0) {
            return safe_before_spoiling_.reset();
        }
        const auto any_record = [&] {
            return std::span(ring).subspan(
                draws_.below(records) * cluster::kRingRecordLength, cluster::kRingRecordLength);
        };
        const std::span<std::byte> record = any_record();
        if (const double how = draws_.unit(); how < 0.5) {
            record[draws_.below(96)] ^= std::byte{4};
        } else if (how < 0.75) {
            std::ranges::fill(record, std::byte{0});
        } else if (const auto other = any_record(); other.data() != record.data()) {
            std::ranges::copy(other, record.begin());
        }
        const auto file = disk_.open(name).file;
        (void)disk_.write(file, 0, ring);
        disk_.sync(file);
        disk_.close(file);
        count(LogCount::kSpoilt);
    }

    WorldTime time_;
    base::Prng draws_;
    Verdict verdict_;
    std::uint64_t clock_settings_ = 0;
    SimClock clock_;
    drivers::MemoryDisk disk_;
    cluster::LogOptions options_{
        .term_length = kTermLength, .segment_length = kTermLength, .io_length_max = 16 * 1024};
    RunResult result_;
    bool is_over_ = false;

    std::vector<std::byte> stream_;      // as it was appended
    std::vector<std::int64_t> ends_{0};  // of its messages
    std::int32_t frames_ = 0;
    std::int64_t durable_ = 0;
    std::int64_t snapshot_ = 0;
    std::optional<std::int64_t> safe_before_spoiling_;

    std::int64_t turns_left_ = 0;
    FailingStorage* faults_ = nullptr;  // within storage_
    std::unique_ptr<port::Storage> storage_;
    std::unique_ptr<archive::StorageHub> hub_;
    std::unique_ptr<cluster::LogOpening> opening_;
    std::unique_ptr<cluster::LogStore> store_;
};

}  // namespace

RunResult run_log_world(std::uint64_t seed, bool verbose) {
    return std::make_unique<LogWorld>(seed, verbose)->run();
}

}  // namespace fulmar::sim
