/// An open session: commands and questions to whoever leads, and again to who leads next; replies in order to
/// their handlers. Bytes go through the streams it was given, time comes with each poll.
///
/// Who leads is told by a NewLeaderEvent. When nobody says anything though something is open, all members are
/// told it: those that do not lead drop it, and the cluster applies nothing twice.
/// threads: one.
/// bounds: ClusterClient::kCommandsMax and kQuestionsMax.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "base/backoff.h"
#include "cluster/client_messages.h"
#include "cluster/command_schema.h"
#include "cluster_client/ingress.h"
#include "cluster_client/open_messages.h"
#include "connecting/caller.h"
#include "fulmar/cluster_client.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/waiter.h"

namespace fulmar::cluster_client {

/// What the cluster said when it opened the session.
struct SessionOpening {
    std::int64_t session_id = -1;
    ClusterLeader leader;
    Duration leader_timeout{};           ///< how long it may have none; 0: it did not say
    IngressMember* member = nullptr;     ///< who opened it, and leads
    std::size_t command_max = SIZE_MAX;  ///< what its log takes, if it said so
    std::int32_t egress_term_length = 0;
    HistorySurvey survey{};
    std::vector<MemberEndpoint> others{};  ///< the members that the leader has named
};

/// A protocol of another schema on a session's streams, such as that of a sequencer's writers. The session
/// calls it in poll(); it may offer then, but not poll.
class Companion {
  public:
    [[nodiscard]] virtual std::uint16_t schema_id() const = 0;
    /// A message of that schema. Others may share the stream: it may be for another session.
    virtual void on_message(std::span<const std::byte> message) = 0;
    /// Another member leads. It may not have got what was offered before.
    virtual void on_new_leader() = 0;
    /// It waits for the leader. If that stays silent, the session looks for a new one.
    [[nodiscard]] virtual bool is_waiting() const = 0;

  protected:
    ~Companion() = default;
};

struct SessionInit {
    Client* client = nullptr;
    ClusterClientOptions options;
    std::unique_ptr<Ingress> ingress;
    std::unique_ptr<Subscription> egress;
    SessionOpening opening;
    std::unique_ptr<connecting::Caller> caller;  ///< of the egress
};

class Session {
  public:
    /// Fragments taken in by one poll.
    static constexpr int kFragmentsPerPoll = 256;
    /// What precedes a command; a question's is shorter.
    static constexpr std::size_t kHeaderMax = sbe::encoded_length<cluster::Command>;

    explicit Session(SessionInit init);
    ~Session();
    Session(const Session&) = delete;
    Session& operator=(const Session&) = delete;

    int poll(Instant now, int fragments_max = kFragmentsPerPoll);
    [[nodiscard]] Instant next_due(Instant now) const;
    /// The leader is known and can be reached, and nothing waits for it.
    [[nodiscard]] bool is_idle() const { return is_idle_; }
    SendResult send(std::span<const std::byte> command) { return say(commands_, command); }
    SendResult read(std::span<const std::byte> question) { return say(questions_, question); }
    ClusterResult<ClusterAnswer> call(std::span<const std::byte> command) {
        return await(commands_, command);
    }
    ClusterResult<ClusterAnswer> query(std::span<const std::byte> question) {
        return await(questions_, question);
    }
    OfferResult offer(std::span<const std::byte> message);
    void close();
    /// From now on deliver_at_end() waits. `on_left` stands in for on_error there.
    void linger(void (*on_left)(const ClusterError&)) { on_left_ = on_left; }
    /// Waits for the open commands while they make progress, and reports the rest. It calls no other handler.
    void deliver_at_end();
    /// Ends without a word to the cluster, so that a new session can take over what this one holds there.
    void give_up(std::string why) {
        end(EndReason::kTimedOut, {ClusterErrorCode::kNotConnected, std::move(why)});
    }

    /// companion: outlives the session, or is taken away by a null before it ends.
    void set_companion(Companion* companion) { companion_ = companion; }
    /// A companion's message, as it is.
    OfferResult offer_as_is(term::Buffers pieces);
    /// Makes room for a companion's message of this length. Call it only after an offer has found the
    /// message too long. See Ingress::widen().
    [[nodiscard]] Result<bool> widen(std::size_t message_length, Instant now) {
        return init_.ingress->widen(*to_leader_, message_length, now);
    }
    /// Somebody who leads in this term spoke to this session.
    void heard_of(std::int64_t leadership_term_id);
    /// What fits into one frame to the leader, and the longest message to it.  units: bytes
    [[nodiscard]] std::size_t frame_length() const { return frame_length_; }
    [[nodiscard]] std::size_t message_length() const { return stream_max_ + kHeaderMax; }
    /// Why it ended.
    [[nodiscard]] const std::optional<ClusterError>& error() const { return ended_; }
    [[nodiscard]] EndReason end_reason() const { return end_reason_; }

    [[nodiscard]] bool is_open() const { return !ended_.has_value(); }
    [[nodiscard]] std::size_t max_length() const { return max_length_; }
    [[nodiscard]] std::size_t max_reply_length() const;
    [[nodiscard]] std::size_t open_commands() const { return commands_.size(); }
    [[nodiscard]] std::int64_t id() const { return id_; }
    [[nodiscard]] ClusterLeader leader() const { return leader_; }
    [[nodiscard]] std::string ingress_endpoints() const;
    [[nodiscard]] const HistorySurvey& survey() const { return init_.opening.survey; }
    [[nodiscard]] Client& client() const { return *init_.client; }

  private:
    /// After this long without a reply others are asked whether they lead. Longer than a reply takes on a
    /// disk that syncs, shorter than an election.
    static constexpr Duration kSilence = milliseconds(50);

    struct Receiver;
    struct Assembled {
        Session* session;
        void operator()(std::span<const std::byte> message, const Header&) const {
            session->on_message(message);
        }
    };
    /// The reply that a waiting function wants, and where it goes.
    struct Awaited {
        const OpenMessages* of = nullptr;
        std::uint64_t number = 0;
        std::optional<ClusterOutcome> outcome;
        ClusterAnswer answer;
    };

    SendResult say(OpenMessages& messages, std::span<const std::byte> message);
    ClusterResult<ClusterAnswer> await(OpenMessages& messages, std::span<const std::byte> message);
    ClusterResult<std::uint64_t> say_until(
        OpenMessages& messages, std::span<const std::byte> message, Instant deadline);
    void wait_step();
    [[nodiscard]] ClusterError timeout_error() const;

    // --- sending ---
    void flush();
    void flush_to(IngressMember& member);
    bool offer_command(IngressMember& member, std::uint64_t number);
    bool offer_question(IngressMember& member, std::uint64_t number);
    void keep_alive(IngressMember& member);
    void say_goodbye();

    // --- hearing ---
    void on_message(std::span<const std::byte> message);
    void on_reply(const sbe::Decoder<cluster::Reply>& reply, std::span<const std::byte> bytes);
    void on_answer(const sbe::Decoder<cluster::ReadReply>& answer, std::span<const std::byte> bytes);
    void on_event(const sbe::Decoder<cluster::SessionEvent>& event);
    void on_new_leader(const sbe::Decoder<cluster::NewLeaderEvent>& event);
    void deliver(const OpenMessages& of, const ClusterReply& reply);

    // --- time ---
    void watch(Instant now);
    void ask_around(Instant now, Duration silence);
    [[nodiscard]] Duration silence_max() const;
    void end(EndReason reason, ClusterError why);
    /// The cluster does not know this session.
    void end_as_unknown();
    void report(const ClusterError& error);
    template <class Handler, class Argument>
    void call_handler(const Handler& handler, const Argument& argument) {
        if (handler) {
            const bool was_in_handler = std::exchange(is_in_handler_, true);
            handler(argument);
            is_in_handler_ = was_in_handler;
        }
    }

    SessionInit init_;
    std::int64_t id_;
    std::size_t stream_max_ = 0;  ///< the longest question
    std::size_t max_length_ = 0;  ///< the longest command
    std::size_t frame_length_ = 0;
    Companion* companion_ = nullptr;
    ClusterLeader leader_;
    IngressMember* to_leader_ = nullptr;  ///< null: there is a newer one than we know
    FragmentAssembler<Assembled> assembler_{Assembled{this}};
    OpenMessages commands_{ClusterClient::kCommandsMax};
    OpenMessages questions_{ClusterClient::kQuestionsMax};
    Awaited awaited_;

    Instant watch_at_{};    ///< when watch is due again
    Instant watched_at_{};  ///< when it ran
    Instant well_at_{};     ///< when all was well, last
    Instant said_at_{};     ///< when the leader was told something, last
    Instant ask_at_{};      ///< when to ask around again
    base::Backoff ask_backoff_{kSilence, seconds(1)};
    bool is_asking_ = false;  ///< all members are told what is open
    void (*on_left_)(const ClusterError&) = nullptr;
    bool is_idle_ = false;    ///< at the last watch
    bool has_heard_ = false;  ///< since the last watch
    bool has_said_ = false;   ///< the same

    std::optional<ClusterError> ended_;
    EndReason end_reason_ = EndReason::kNone;
    Waiter waiter_{*init_.client};
    bool is_in_handler_ = false;
};

}  // namespace fulmar::cluster_client
