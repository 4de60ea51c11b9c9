/// The entries that the log owes a container: the events of its timers, its service's messages, and the ends
/// of sessions that it has closed or a restore has cut off. Every member keeps them until it has applied
/// them, and the leader appends them.
///
/// A container asks some time after the cause, so a follower may apply an entry before its own container has
/// asked for it. That request is then dropped.
/// threads: the member's thread. In steady state nothing is allocated.
#pragma once

#include <map>
#include <memory_resource>
#include <optional>
#include <set>

#include "cluster/reply_queue.h"
#include "cluster/session_table.h"
#include "cluster/timer_table.h"
#include "cluster_bridge/records.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/log_appender.h"

namespace fulmar::bridge {

class OwedEntries {
  public:
    // The container's requests.  errors: the service has passed a limit, so the member cannot go on.
    [[nodiscard]] Status schedule(std::int64_t id, std::int64_t deadline_ns);
    bool cancel(std::int64_t id);
    [[nodiscard]] Status add_message(Bytes payload);
    void add_ended(cluster::SessionId session) { ended_.insert(session); }

    /// The container has got the entry that ends at `end`.
    void on_entry(Bytes entry, std::int64_t end);
    /// All requests that the log up to `position` has caused have been read.
    void on_handled(std::int64_t position);
    /// The same, for all entries so far.
    void on_handled_all();

    /// This member leads from now on, and has applied all that earlier leaders appended.
    void lead(raft::Term term);
    int append_due(cluster::LogAppender& log, cluster::ClientSessions& sessions);
    /// A timer that the log has refused waits for room there, and does not count.
    [[nodiscard]] std::optional<std::int64_t> next_deadline_ns() const {
        return due_ ? std::nullopt : timers_.next_deadline_ns();
    }
    /// Returns whether so many messages wait that clients should not cause more.
    [[nodiscard]] bool has_backlog() const;

    /// Writes the next record of a snapshot, and returns its length. It returns 0 after the last.
    [[nodiscard]] std::size_t write_next(SnapshotWriter& writer);
    /// Returns false if the record is not valid.
    [[nodiscard]] bool load(Bytes record);

  private:
    using Timer = cluster::TimerTable::Timer;
    /// A timer that was moved or cancelled may have an event under way.
    static constexpr std::size_t kWithdrawnKept = 16'384;
    /// A timer's event that the container may not have reached yet.
    struct Firing {
        std::int64_t end = 0;
        Timer timer;
    };
    /// The events of one id that have found no timer.
    struct Unmatched {
        std::int64_t count = 0;
        std::int64_t last_end = 0;
    };
    /// How far the entries were appended, or written to a snapshot.
    struct Cursor {
        std::int64_t timer = 0;
        std::size_t messages = 0;
        cluster::SessionId ended = 0;
    };

    void on_timer(const sbe::Decoder<cluster::TimerEvent>& event, Bytes rest, std::int64_t end);
    [[nodiscard]] Timer& withdrawn(std::int64_t number) {
        return withdrawn_[static_cast<std::size_t>(number) % kWithdrawnKept];
    }
    [[nodiscard]] bool has_fired(const Timer& timer);
    [[nodiscard]] bool append_timer(cluster::LogAppender& log);

    raft::Term led_term_ = 0;
    Cursor appended_;
    Cursor written_;

    std::pmr::unsynchronized_pool_resource memory_;
    cluster::TimerTable timers_;
    std::optional<std::int64_t> due_;  // the number of a timer whose event the log has not taken yet
    std::vector<Timer> withdrawn_ = std::vector<Timer>(kWithdrawnKept);  // by number
    cluster::SlidingVector<Firing> firings_;
    std::pmr::map<std::int64_t, Timer> fired_{&memory_};          // by the leader's number
    std::pmr::map<std::int64_t, Unmatched> unmatched_{&memory_};  // by id

    // A message has its number as its session's id.
    std::int64_t asked_ = INT64_MIN;
    std::int64_t logged_ = INT64_MIN;
    cluster::ReplyQueue messages_;  // those after logged_

    std::set<cluster::SessionId> ended_;
};

}  // namespace fulmar::bridge
