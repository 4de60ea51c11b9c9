/// A leader's log on its way out: one stream to the other members, which its own recorder reads as a spy.
///
/// It goes on when a quorum has room for it: a slower follower is left behind and catches up
/// (catchup_server.h). A permanent learner always gets the log that way. On this stream it would count for
/// that quorum, and let the stream run away from the voters.
///
/// threads: the member's.  errors: error(), until the next start. A member that cannot be reached by its name is
/// told to on_error and tried again.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "client/requested.h"
#include "cluster/member_record.h"
#include "cluster_member/options.h"
#include "fulmar/client.h"
#include "raft/membership.h"

namespace fulmar::cluster {

class LogPublisher {
  public:
    LogPublisher(const MemberOptions& options, Client& client) : options_(options), client_(client) {}

    /// Asks for the stream that start() would need for these arguments, in place of one that was prepared for
    /// others. It has no destinations, so nothing is sent. Returns whether it has asked for one.
    bool prepare(raft::Term term, std::int64_t position, const raft::Membership& members);
    void drop_prepared();
    /// Publishes from `position` on, the log's end, in a term that has not published yet.
    void start(raft::Term term, std::int64_t position, const raft::Membership& members);
    /// Nothing is sent any more. What was offered stays in image() for as long as that lives.
    void stop();
    /// Members have changed: sends to those there are.
    void set_members(const raft::Membership& members);
    /// Call it whenever the member records or the members' addresses may have changed.
    void set_member_records(const MemberRecords& member_records);
    void poll(Instant now);
    /// So many followers must have room for the stream to go on. It is said when the stream is made: a
    /// cluster that shrinks needs another one.
    [[nodiscard]] std::size_t followers_needed() const { return followers_needed_; }

    /// Where commands go; null until both stream and spy are there.
    [[nodiscard]] ExclusivePublication* publication() {
        return image() != nullptr ? publication_.get() : nullptr;
    }
    /// The stream as this member reads it; null while there is none.
    [[nodiscard]] Image* image();
    [[nodiscard]] bool is_started() const { return term_ != 0; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    struct Destination {
        raft::MemberId member = raft::kNobody;
        std::int64_t request = -1;
        bool is_there = false;
        Instant retry_at{};
    };

    /// A stream is made for these, and cannot change them.
    struct Beginning {
        raft::Term term = 0;
        std::int64_t position = 0;
        std::size_t followers = 0;

        bool operator==(const Beginning&) const = default;
    };

    [[nodiscard]] Status ask(const Beginning& beginning);
    [[nodiscard]] bool sends_to(raft::MemberId member) const;
    void choose_destinations();
    void open_destination(Destination& destination, Instant now);
    void check(const Status& status);

    const MemberOptions& options_;
    Client& client_;
    raft::Term term_ = 0;
    raft::Membership members_;
    MemberRecords member_records_;
    std::size_t followers_needed_ = 0;
    std::optional<Beginning> prepared_;  // of publication_ and spy_, while they are not started
    std::uint16_t attempts_ = 0;
    client::Requested<ExclusivePublication> publication_;
    client::Requested<Subscription> spy_;
    std::vector<Destination> destinations_;
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
