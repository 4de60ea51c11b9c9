/// The inside of a Visitor: its open requests, and whom each of them goes to next.
/// threads: the visitor's.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "client/requested.h"
#include "cluster_client/visit_link.h"
#include "cluster_client/visitor.h"
#include "config/channel_uri.h"
#include "connecting/caller.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster_client {

class Visitor::Core {
  public:
    Core(Client& client, Options options);

    [[nodiscard]] VisitId ask(VisitTarget target, std::span<const std::byte> bytes, Duration timeout);
    [[nodiscard]] std::optional<VisitResult> take(VisitId id);
    void cancel(VisitId id) {
        std::erase_if(requests_, [id](const Request& request) { return request.id == id; });
    }
    /// Sets `due_at` to the time of the next poll that has something to do.
    int poll(Instant now, Instant& due_at);
    [[nodiscard]] std::string why_waiting(VisitId id) const;

    [[nodiscard]] const Options& options() const { return options_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    [[nodiscard]] const std::vector<std::unique_ptr<VisitLink>>& links() const { return links_; }
    [[nodiscard]] std::optional<std::size_t> index_of(std::int32_t member_id) const;
    [[nodiscard]] const std::shared_ptr<KnownMembers>& known() const { return known_; }
    /// Makes links to the members that have become known.
    void follow_known();
    /// The link to a member that has left stays, as the last one to be asked.
    [[nodiscard]] bool has_left(std::int32_t member_id) const;

  private:
    /// A slow link may take this long for one long request, or for repairing a part of a long answer.
    static constexpr Duration kSlowLinkTimeout = milliseconds(1500);
    static constexpr std::size_t kLongRequest = 16 * 1024;

    /// A request goes through rounds. In one round each member is asked at most once.
    struct Request {
        VisitId id = 0;
        VisitTarget target;
        std::vector<std::byte> bytes;
        Duration timeout;
        std::optional<Instant> asked_at{};
        Instant round_at{};
        base::Backoff pause{milliseconds(1), milliseconds(100)};
        std::bitset<kMembersMax> tried{};
        bool needs_round = false;  ///< A member of this round may answer later.
        VisitResult fault{};       ///< of this round
        VisitResult earlier_fault{};
        std::optional<VisitResult> stale{};  ///< the first answer of a member that knows no leader

        std::optional<std::size_t> link{};  ///< whom it is with
        Instant with_link_since{};
        std::optional<Instant> sent_at{};
        Duration patience{};        ///< It is added to each wait for an answer.
        Instant queued_until{};     ///< It may wait behind long messages, so it is not repeated before then.
        std::uint64_t tickets = 0;  ///< VisitLink::tickets() when it was sent

        std::optional<VisitResult> result{};
    };
    struct Taker {
        Core* core;
        void operator()(std::span<const std::byte> message, const Header& /*header*/) const {
            core->on_message(message);
        }
    };

    /// When members disagree, the fault with the highest rank is the result. A fault of rank 0 is final.
    [[nodiscard]] static int rank_of(VisitFault fault);

    // visitor_core.cc
    [[nodiscard]] Status configure();
    void excuse_pause(Duration since_last_poll);
    void listen();
    void call_members(bool has_heard);
    void close();

    int advance(Request& request);
    [[nodiscard]] std::optional<std::size_t> choose(const Request& request) const;
    [[nodiscard]] bool may_ask(const Request& request, std::size_t link) const;
    void end_round(Request& request);
    void leave_link(Request& request, VisitResult fault);
    [[nodiscard]] VisitResult explain(const Request& request) const;

    // visitor_answers.cc
    void on_fragment(std::span<const std::byte> fragment, const Header& header);
    /// The requests from `first` on that are `length_min` long wait behind what the link carries now.
    void excuse_queued(std::size_t link, VisitId first, std::size_t length_min);
    void on_message(std::span<const std::byte> message);
    void on_answer(Request& request, std::size_t link, const sbe::Decoder<cluster::VisitAnswer>& answer);
    void on_not_leader(Request& request, VisitResult fault, const sbe::Decoder<cluster::VisitAnswer>& answer);
    void on_members(std::span<const std::byte> bytes);
    void on_notice(std::int32_t member, std::span<const std::byte> bytes);
    /// Greets the members that the survey waits for, and acts on its verdict.
    void survey();
    void on_rejected(std::size_t link, std::span<const std::byte> reason);

    const Options options_;
    const std::shared_ptr<KnownMembers> known_;
    std::uint64_t known_changes_ = 0;  // that links_ has followed
    std::size_t configured_ = 0;       // So many of links_ are from the options.
    VisitLink::Sender sender_;
    std::optional<Error> error_;
    std::optional<config::ChannelUri> own_;
    std::vector<std::unique_ptr<VisitLink>> links_;
    FragmentAssembler<Taker> assembler_;
    client::Requested<Subscription> answers_;
    std::optional<connecting::Caller> caller_;        // of answers_
    std::map<std::int32_t, std::uint64_t> arriving_;  // the wire id of each session's last long answer
    /// The time and the arriving answer of the last excuse_queued(). A burst of fragments needs only one.
    std::pair<Instant, std::uint64_t> excused_{};
    std::string driver_error_;
    Instant listen_at_;

    std::vector<Request> requests_;  // in the order of their ids
    VisitId last_id_ = 0;
    std::vector<std::vector<std::byte>> held_;  // messages that wait for the survey
    std::optional<std::size_t> preferred_;
    std::int32_t leader_ = -1;
    Instant now_;
    Instant used_at_;
    bool is_open_ = false;
};

}  // namespace fulmar::cluster_client
