/// Compares what the handlers of simulated gateways get with the committed log. It selects by a model of its
/// own, and judges the feed and the inbox alike.
///
/// - A handler gets exactly its selection, once and in order, with the right `answers`.
/// - It gets nothing beyond the commit, nothing after its fence, and nothing of a later history.
/// - A bookmark covers only what the handler has got.
/// - Each open id has one name.
///
/// A gateway may be ahead of the log that the ledger was told. Its reports then wait.
/// threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/prng.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "tests/sim/verdict.h"

namespace fulmar::sim {

class InboxLedger {
  public:
    using RunId = std::size_t;
    /// One gateway, from its opening to its end.
    struct Run {
        std::string who;
        SourceId source = 0;
        Reads reads = Reads::kFeed;
        std::uint64_t opened_at = 0;
        std::uint64_t after = 0;  ///< The handler gets the messages after this index.
        bool replays = false;     ///< It has a bookmark, or `from`.
        int cuts = 0;             ///< what cuts() returned when it opened
        bool has_inbox = false;   ///< Otherwise it selects from the feed.
    };

    /// committed: returns the highest position that any member has called committed.
    InboxLedger(Verdict& verdict, std::function<std::int64_t()> committed)
        : verdict_(verdict), committed_(std::move(committed)) {}

    /// The members purge nothing, so a gateway that replays must match answers to its predecessors' messages.
    void expect_whole_log() { is_log_whole_ = true; }

    /// The next entry of the committed log ends at this position.
    void on_entry(std::span<const std::byte> entry, std::int64_t position);
    /// The log was cut, and is told again from its beginning. Gateways that have opened before may get no
    /// message with a later time than `last_time_ns`.
    void on_cut(std::int64_t last_time_ns);

    [[nodiscard]] RunId add(Run run);
    void on_message(RunId run, const Sequenced& message);
    void on_bookmark(RunId run, std::uint64_t index);

    /// The whole log has been told.
    void check_end();
    [[nodiscard]] bool is_judged() const { return reports_.empty(); }
    [[nodiscard]] int cuts() const { return static_cast<int>(cut_times_ns_.size()); }
    /// The last index of the log that was told.
    [[nodiscard]] std::uint64_t index() const { return log_.index; }
    /// How many messages of inboxes, as opposed to feeds, were found right.
    [[nodiscard]] std::uint64_t from_inboxes() const { return from_inboxes_; }

  private:
    struct Message {
        Sequenced fields;  ///< without its bytes
        std::uint64_t digest = 0;
        std::int64_t position = 0;  ///< where its entry ends
        bool is_of_timer = false;
    };
    struct Source {
        std::string name;
        bool is_gateway = false;
        std::uint64_t open_id = 0;
        std::vector<std::uint64_t> ends{};  ///< the indexes at which one of its gateways was fenced or gone
    };
    struct Log {
        std::uint64_t index = 0;
        std::vector<Message> messages;
        std::vector<Source> sources;  ///< by id, from 1 on
        std::map<std::string, SourceId, std::less<>> ids;
        std::map<std::uint64_t, SourceId> holders;  ///< by the open id of a gateway that is not gone
    };
    struct Reader {
        Run run;
        std::size_t next = 0;  ///< It has passed so many of the log's messages.
    };
    struct Report {
        RunId run = 0;
        Message got;  ///< Its position is the commit at that time. A bookmark has only an index.
        bool is_bookmark = false;
    };

    void add_opening(const sbe::Decoder<sequencer::Opened>& event);
    void judge_reports();
    void judge_message(Reader& reader, const Message& got);
    void judge_answers(const Run& run, const Message& logged, std::uint64_t answers);
    /// Returns the next message that the handler must get, or null if the log has none so far.
    [[nodiscard]] const Message* next_for(Reader& reader) const;
    [[nodiscard]] bool selects(const Run& run, const Sequenced& message) const;
    /// Returns the index at which the gateway was fenced or gone, or UINT64_MAX.
    [[nodiscard]] std::uint64_t end_of(const Run& run) const;
    void fail(const Run& run, const std::string& what);

    Verdict& verdict_;
    const std::function<std::int64_t()> committed_;
    bool is_log_whole_ = false;
    Log log_;
    std::vector<std::int64_t> cut_times_ns_;
    std::vector<Reader> readers_;
    std::deque<Report> reports_;
    std::uint64_t from_inboxes_ = 0;
};

/// Polls one gateway, and tells the ledger what its handler gets and how its bookmark moves.
class InboxWitness {
  public:
    /// `options` are those with which the gateway was made.
    InboxWitness(InboxLedger& ledger, Gateway::Core& gateway, GatewayOptions options)
        : ledger_(ledger), gateway_(gateway), options_(std::move(options)) {}

    /// These two take the place of the gateway's own.
    [[nodiscard]] bool begin(Instant now);
    int poll(Instant now, const Gateway::Handler& handler);

  private:
    void report_bookmark();

    InboxLedger& ledger_;
    Gateway::Core& gateway_;
    const GatewayOptions options_;
    std::optional<int> cuts_;
    InboxLedger::RunId run_ = 0;
    std::uint64_t bookmark_ = 0;
};

/// Draws what a world's gateways read. In some worlds all keep their defaults.
class ReadsDraws {
  public:
    explicit ReadsDraws(std::uint64_t seed) : draws_(seed, 512), mixes_(draws_.chance(0.6)) {}

    [[nodiscard]] Reads next() { return mixes_ ? any() : Reads::kDefault; }
    [[nodiscard]] Reads any() {
        const std::uint64_t draw = draws_.below(4);
        return draw == 0 ? Reads::kFeed : draw == 1 ? Reads::kInboxAndPublished : Reads::kInbox;
    }

  private:
    base::Prng draws_;
    const bool mixes_;
};

}  // namespace fulmar::sim
