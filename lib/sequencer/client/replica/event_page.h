/// The crash record that a follower leaves for its next process (lib/decisions/0086). It says which call into
/// the application is in progress, and which calls have failed before. The record is one page of plain bytes,
/// which may hold garbage until recover() is called.
/// threads: the follower's thread.
/// bounds: kRecordsMax failed calls; a further one displaces the oldest.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <vector>

#include "sequencer/application/event_mark.h"

namespace fulmar::sequencer {

class EventPage {
  public:
    /// Call this first. It drops damaged records, and counts a death if the last process ended inside a call.
    /// That death is blamed on lack of memory if `memory_kills` has risen since that process began.
    void recover(std::uint64_t memory_kills = 0);
    [[nodiscard]] EventMark& mark() { return mark_; }
    /// The call in which this process has run out of memory. The next process counts that as a death.
    [[nodiscard]] EventMark& exhausted() { return exhausted_; }
    /// Marks that the replica is handling uncommitted messages. A death is not counted meanwhile, because a
    /// new leader may give the same index to another message.
    void set_uncommitted(bool is_uncommitted) {
        std::atomic_signal_fence(std::memory_order_seq_cst);  // Only a crash of this thread can intervene.
        is_uncommitted_ = is_uncommitted ? 1 : 0;
        std::atomic_signal_fence(std::memory_order_seq_cst);
    }
    /// Whether the page records no call and no failure.
    [[nodiscard]] bool is_blank() const;

    /// Sets an application's identity, which stands for its history and registration. A changed identity
    /// erases the application's failures.
    void identify(std::size_t application, std::uint64_t identity);
    void note_throw(std::size_t application, const Fault& fault);
    /// Returns the calls that have thrown once or died twice. The lowest index comes first.
    [[nodiscard]] std::vector<Fault> witnessed(std::size_t application) const;
    /// Allows one more attempt at each call that witnessed() returns.
    void retry(std::size_t application);
    void forget_if(std::size_t application, const std::function<bool(const Fault&)>& is_over);

  private:
    static constexpr std::uint64_t kFormat = 0x3230'746e'6576'6566;
    static constexpr std::size_t kRecordsMax = 8;
    static constexpr std::size_t kTextMax = 208;

    struct Record {
        EventMark at;
        std::uint16_t deaths = 0;
        std::uint16_t lacked_memory = 0;  ///< whether the last death was for lack of memory
        std::uint16_t has_thrown = 0;
        std::uint16_t was_retried = 0;
        std::array<char, kTextMax> text{};
        std::uint64_t checksum = 0;

        [[nodiscard]] std::uint64_t sum() const;
        [[nodiscard]] bool is_used() const { return at != EventMark{}; }
        [[nodiscard]] bool is_of(std::size_t application) const {
            return is_used() && at.application() == application;
        }
        [[nodiscard]] bool is_witness() const;
    };

    [[nodiscard]] Record& record_for(const EventMark& at);

    std::uint64_t format_ = kFormat;
    EventMark mark_;
    std::array<std::uint64_t, EventMark::kApplicationsMax> identities_{};
    std::array<Record, kRecordsMax> records_{};  // the newest comes first
    std::uint64_t is_uncommitted_ = 0;
    EventMark exhausted_;
    std::uint64_t memory_kills_ = 0;
};

}  // namespace fulmar::sequencer
