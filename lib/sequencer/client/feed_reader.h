/// The committed log as members publish it: every message once and in order, from a position on, whatever
/// becomes of single members.
///
/// One subscription takes the feeds of several members, which carry the same frames at the same positions.
/// What the reader has missed, or what came before it, a member replays to it. The next frame is taken from
/// whichever stream has it.
///
/// A handler may take as long as it likes. Its bytes stay true, and a replay brings what was missed
/// meanwhile.
/// threads: one.  errors: error(), which stays: the options cannot be, or no member has the log from this
/// position on any more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/client.h"
#include "fulmar/result.h"
#include "fulmar/time.h"
#include "sequencer/application/ending.h"
#include "sequencer/client/feed_live.h"
#include "sequencer/client/feed_replay.h"

namespace fulmar::sequencer {

class FeedReader {
  public:
    struct Options {
        std::string members;  ///< `id=host:port` by commas, as the members' clients have them
        /// Where this process can be reached, with port 0 for any. With another port as many more are taken
        /// behind it as there are members. Further keys, such as rcv-wnd, are the live feed's.
        std::string channel = "aeron:udp?endpoint=localhost:0";
        std::int64_t position = 0;  ///< where a message begins; 0: the first
        /// Follows members that do not lead, where there are enough: then the leader's work does not grow
        /// with the number of readers, and what is read comes one hop later.
        bool spares_leader = false;
    };
    /// Takes a message and the position behind it. False: not now; it comes again.
    using Handler = std::function<bool(std::span<const std::byte> message, std::int64_t position)>;

    struct Counts {
        std::uint64_t replays = 0;      ///< asked for
        std::uint64_t left_behind = 0;  ///< live images given up
        std::uint64_t joins = 0;        ///< live images gone over to
    };

    /// `seed`: which member is asked first, and the names of replays.
    FeedReader(Client& client, const Options& options, std::uint64_t seed);

    /// Hands out up to `messages_max` messages. Returns how many.
    int poll(Instant now, const Handler& handler, int messages_max);

    /// Behind the last message that was taken.
    [[nodiscard]] std::int64_t position() const { return position_; }
    /// It reads what members publish now, and no replay.
    [[nodiscard]] bool is_live() const {
        // Who only doubts that a quiet log has no more goes on: what it writes may be what ends the silence.
        return has_joined_ && (is_doubted_ || !replay_->is_asked());
    }
    [[nodiscard]] const Counts& counts() const { return counts_; }
    /// The log's term length, from the first call of a handler on.  units: bytes
    [[nodiscard]] std::int32_t term_length() const { return term_length_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// What the driver refused last, and is asked again; empty: nothing.
    [[nodiscard]] const std::string& trouble() const {
        return live_->trouble().empty() ? replay_->trouble() : live_->trouble();
    }

  private:
    [[nodiscard]] Status open(Client& client, const Options& options, std::uint64_t seed);
    int read_live(Instant now, const Handler& handler, int messages_max);
    int read_replay(const Handler& handler, int messages_max);
    /// may_change: the image's memory may be overwritten at any time.
    int read(Image& image, bool may_change, const Handler& handler, int messages_max);
    void pass_over(Image& live) const;
    void note_leader(std::int64_t mark);
    void watch(Instant now);
    /// Gives the live image up, and goes on by a replay.
    void leave_live(Instant now);
    void ask_for_replay(Instant now);

    const bool spares_leader_;
    std::int64_t leader_mark_ = 0;  // as it came last
    std::unique_ptr<FeedLive> live_;
    std::unique_ptr<FeedReplay> replay_;
    std::int64_t position_ = 0;
    std::int64_t next_ = 0;  // behind the last frame; the message that it belongs to is in message_
    std::vector<std::byte> message_;
    std::int32_t term_length_ = 0;
    bool is_refused_ = false;    // by the handler, in this poll
    bool is_overtaken_ = false;  // the member has overwritten what the live image was to read next
    bool has_joined_ = false;    // the live image has what comes next, or will have it
    bool is_doubted_ = false;    // the members may have left the live image behind: a replay is to show it
    bool is_started_ = false;
    Instant moved_;       // when anything came, last
    Instant live_moved_;  // when the live image went on
    Instant joined_at_;   // since when it has what comes next
    Instant watch_at_;
    Duration repair_patience_;
    Counts counts_;
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
