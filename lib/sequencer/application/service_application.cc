#include "fulmar/service_application.h"

#include <algorithm>
#include <functional>
#include <stdexcept>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"

namespace fulmar {

namespace {

/// A snapshot begins with records of 64-bit numbers. Each has the number of such records still to come, the
/// number of session ids in it, the session ids, and then timer ids.
constexpr std::size_t kNumber = sizeof(std::int64_t);
constexpr std::size_t kHead = 2;
constexpr std::size_t kIdsMax = SnapshotWriter::kRecordMax / kNumber - kHead;
/// It keeps a timer apart from a session in the running hash.
constexpr int kOfTimer = 1;

class HashWriter final : public SnapshotWriter {
  public:
    void write(std::span<const std::byte> record) override { hash = base::digest(record, hash); }
    std::uint64_t hash = 0;
};

class CallingWriter final : public SnapshotWriter {
  public:
    explicit CallingWriter(std::function<void(std::span<const std::byte>)> call) : call_(std::move(call)) {}
    void write(std::span<const std::byte> record) override { call_(record); }

  private:
    std::function<void(std::span<const std::byte>)> call_;
};

}  // namespace

/// Implements a service's context with an application's Turn.
class ServiceApplication::Context final : public ClusterServiceContext {
  public:
    Context(ServiceApplication& application, Turn& turn) : application_(application), turn_(turn) {}

    [[nodiscard]] std::int64_t time_ns() const override { return turn_.time_ns(); }
    void reply(std::span<const std::byte> bytes) override { turn_.reply(bytes); }
    bool send(std::int64_t session_id, std::span<const std::byte> bytes) override {
        if (application_.sessions_.count(session_id) == 0) {
            return false;
        }
        turn_.send(static_cast<SourceId>(session_id), bytes);
        return true;
    }
    bool close_session(std::int64_t /*session_id*/) override { return false; }
    void schedule_timer(std::int64_t correlation_id, std::int64_t deadline_ns) override {
        application_.add_timer(correlation_id);
        turn_.schedule(static_cast<std::uint64_t>(correlation_id), deadline_ns);
    }
    bool cancel_timer(std::int64_t correlation_id) override {
        turn_.cancel(static_cast<std::uint64_t>(correlation_id));
        return application_.remove_timer(correlation_id);
    }

  private:
    ServiceApplication& application_;
    Turn& turn_;
};

void ServiceApplication::add_timer(std::int64_t id) {
    if (timers_.insert(id).second) {
        own_hash_.add(kOfTimer, id);
    }
}

bool ServiceApplication::remove_timer(std::int64_t id) {
    const bool was_set = timers_.erase(id) != 0;
    if (was_set) {
        own_hash_.remove(kOfTimer, id);
    }
    return was_set;
}

void ServiceApplication::on_message(const Sequenced& message, Turn& turn) {
    if (message.is_refused) {
        return;  // A cluster does not tell a service about its undelivered messages either.
    }
    Context context(*this, turn);
    service_->on_message({{message.from}, message.bytes, static_cast<std::int64_t>(message.index)}, context);
}

void ServiceApplication::on_timer(std::uint64_t timer, Turn& turn) {
    const auto correlation_id = static_cast<std::int64_t>(timer);
    (void)remove_timer(correlation_id);
    Context context(*this, turn);
    service_->on_timer(correlation_id, context);
}

void ServiceApplication::on_source(const SequencerSource& source, SourceEvent event, Turn& turn) {
    Context context(*this, turn);
    // A source that reopens has a new session, although its id is the same.
    if (sessions_.erase(source.id) != 0) {
        own_hash_.remove(source.id);
        service_->on_session_close({source.id}, SessionEnd::kTimeout, context);
    }
    if (event == SourceEvent::kOpened || event == SourceEvent::kAgain) {
        sessions_.insert(source.id);
        own_hash_.add(source.id);
        service_->on_session_open({source.id}, context);
    }
}

bool ServiceApplication::take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) {
    CallingWriter of_service([&](std::span<const std::byte> record) {
        if (!std::exchange(is_own_written_, true)) {
            write_own(writer);
        }
        writer.write(record);
    });
    const bool is_complete = service_->take_snapshot(of_service, bytes_wanted);
    // The hash is that of the records, so no check could find the loss.
    if (is_complete && !std::exchange(is_own_written_, false)) {
        throw std::runtime_error(
            "the service's take_snapshot() wrote nothing: let it write at least one record, even for an empty state; "
            R"(see "Write state into each snapshot of a cluster's service" in CHANGELOG.md)");
    }
    return is_complete;
}

void ServiceApplication::write_own(SnapshotWriter& writer) const {
    std::vector<std::int64_t> ids(sessions_.begin(), sessions_.end());
    ids.append_range(timers_);
    std::size_t sessions = sessions_.size();
    std::span<const std::int64_t> left(ids);
    do {
        const auto part = left.first(std::min(left.size(), kIdsMax));
        left = left.subspan(part.size());
        const std::size_t own = std::min(sessions, part.size());
        sessions -= own;
        std::vector<std::int64_t> record{
            static_cast<std::int64_t>((left.size() + kIdsMax - 1) / kIdsMax), static_cast<std::int64_t>(own)};
        record.append_range(part);
        writer.write(std::as_bytes(std::span(record)));
    } while (!left.empty());
    FULMAR_ASSERT(sessions == 0, "every session is in a record");
}

Status ServiceApplication::load_snapshot(std::span<const std::byte> record, std::uint32_t /*version*/) {
    return is_own_loaded_ ? service_->load_snapshot(record) : load_own(record);
}

Status ServiceApplication::load_own(std::span<const std::byte> record) {
    const auto number = [&](std::size_t index) {
        return base::load_le<std::int64_t>(record.data(), index * kNumber);
    };
    const std::size_t numbers = record.size() / kNumber;
    if (numbers < kHead || record.size() % kNumber != 0 || number(1) < 0 ||
        static_cast<std::uint64_t>(number(1)) > numbers - kHead) {
        return fail(ErrorCode::kGeneric, "a record of sessions and timers is damaged");
    }
    const std::size_t timers = kHead + static_cast<std::size_t>(number(1));
    for (std::size_t i = kHead; i < numbers; ++i) {
        if (i >= timers) {
            add_timer(number(i));
        } else if (sessions_.insert(number(i)).second) {
            own_hash_.add(number(i));
        }
    }
    is_own_loaded_ = number(0) == 0;
    return Done{};
}

std::uint64_t ServiceApplication::state_hash() const {
    HashWriter writer;
    write_own(writer);
    while (!service_->take_snapshot(writer, SnapshotWriter::kRecordMax)) {
    }
    return writer.hash;
}

std::optional<std::uint64_t> ServiceApplication::running_hash() const {
    // The factor keeps a session or a timer apart from an equal entry of the service.
    return running_ ? std::optional(running_() + 3 * own_hash_.value()) : std::nullopt;
}

}  // namespace fulmar
