#include "cluster_client/visitor.h"

#include <algorithm>
#include <bitset>
#include <tuple>
#include <utility>

#include "base/backoff.h"
#include "base/prng.h"
#include "client/requested.h"
#include "client/wildcard_port.h"
#include "cluster_client/visit_link.h"
#include "config/channel_uri.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster_client {
namespace {

using cluster::VisitStep;

/// A request is repeated when its member has said nothing for this long.
constexpr Duration kRepeatAfterSilence = milliseconds(200);
/// It is also repeated after this long if the member answers other requests.
constexpr Duration kRepeatAtLatest = seconds(1);
/// Another member is asked after this silence. A late answer of the first one still counts.
constexpr Duration kMoveOnAfter = milliseconds(500);
constexpr Duration kCloseWhenIdleFor = seconds(3);
constexpr Duration kIdlePollInterval = milliseconds(20);
constexpr Duration kListenAgainAfter = seconds(1);
constexpr int kAnswerFragmentsMax = 256;
constexpr std::size_t kFaultTextMax = 1024;
constexpr std::size_t kOwnEndpointMax = 300;
constexpr VisitId kOneTooMany = -1;

/// The text comes from the network, and goes to a terminal.
std::string printable_line(std::span<const std::byte> bytes) {
    std::string text(reinterpret_cast<const char*>(bytes.data()), std::min(bytes.size(), kFaultTextMax));
    std::ranges::replace_if(
        text, [](char each) { return static_cast<unsigned char>(each) < ' ' || each == 0x7F; }, ' ');
    return text;
}

/// When members disagree, the fault with the highest rank is the result. kAgain outranks kGone, because that
/// member may yet have the answer.
int rank_of(VisitFault fault) {
    switch (fault) {
        case VisitFault::kAgain: return 5;
        case VisitFault::kNotLeader: return 4;
        case VisitFault::kGone: return 3;
        case VisitFault::kNotLoggedIn: return 2;
        case VisitFault::kUnknown: return 1;
        default: return 0;
    }
}

}  // namespace

class Visitor::Core {
  public:
    Core(Client& client, Options options);

    [[nodiscard]] VisitId ask(VisitTarget target, std::span<const std::byte> bytes, Duration patience);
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

  private:
    /// A request goes through rounds. In one round each member is asked at most once.
    struct Request {
        VisitId id = 0;
        VisitTarget target;
        std::vector<std::byte> bytes;
        Duration patience;
        std::optional<Instant> asked_at{};
        Instant round_at{};
        base::Backoff pause{milliseconds(1), milliseconds(100)};
        std::bitset<kMembersMax> tried{};
        bool needs_round = false;  ///< A member of this round may answer later.
        VisitResult fault{};       ///< of this round
        VisitResult earlier_fault{};

        std::optional<std::size_t> link{};  ///< whom it is with
        Instant with_link_since{};
        std::optional<Instant> sent_at{};
        std::uint64_t tickets = 0;  ///< VisitLink::tickets() when it was sent

        std::optional<VisitResult> result{};
    };
    struct Taker {
        Core* core;
        void operator()(std::span<const std::byte> message, const Header& /*header*/) const {
            core->on_message(message);
        }
    };

    [[nodiscard]] Status configure();
    void listen();
    void close();

    int advance(Request& request);
    [[nodiscard]] std::optional<std::size_t> choose(const Request& request) const;
    [[nodiscard]] bool may_ask(const Request& request, std::size_t link) const;
    void end_round(Request& request);
    void leave_link(Request& request, VisitResult fault);
    [[nodiscard]] VisitResult explain(const Request& request) const;

    void on_message(std::span<const std::byte> message);
    void on_answer(Request& request, std::size_t link, const sbe::Decoder<cluster::VisitAnswer>& answer);
    void on_not_leader(Request& request, VisitResult fault, const sbe::Decoder<cluster::VisitAnswer>& answer);
    void on_rejected(std::size_t link, std::span<const std::byte> reason);

    const Options options_;
    VisitLink::Sender sender_;
    std::optional<Error> error_;
    std::optional<config::ChannelUri> own_;
    std::vector<std::unique_ptr<VisitLink>> links_;
    FragmentAssembler<Taker> assembler_;
    client::Requested<Subscription> answers_;
    std::string driver_error_;
    Instant listen_at_;

    std::vector<Request> requests_;  // in the order of their ids
    VisitId last_id_ = 0;
    std::optional<std::size_t> preferred_;
    std::int32_t leader_ = -1;
    Instant now_;
    Instant used_at_;
    bool is_open_ = false;
};

Visitor::Core::Core(Client& client, Options options)
    : options_(std::move(options)),
      sender_{client, options_.credentials, options_.is_bulk},
      assembler_(Taker{this}) {
    if (const Status configured = configure(); !configured) {
        error_ = configured.error();
    }
}

Status Visitor::Core::configure() {
    FULMAR_TRY(own, config::ChannelUri::parse(options_.channel));
    const std::string_view endpoint = own.find("endpoint").value_or("");
    if (own.media() != config::Media::kUdp || own.is_spy() || endpoint.empty() ||
        endpoint.size() > kOwnEndpointMax) {
        return fail(ErrorCode::kInvalidChannel,
            "channel=" + options_.channel +
                " must be aeron:udp?endpoint=host:port, an address that the members can reach");
    }
    if (!own.find("sparse")) {
        own.set("sparse", "true");
    }
    own_ = own;
    FULMAR_TRY(members, parse_endpoints(options_.members));
    for (MemberEndpoint& member : members) {
        links_.push_back(std::make_unique<VisitLink>(sender_, std::move(member), links_.size()));
    }
    return Done{};
}

std::optional<std::size_t> Visitor::Core::index_of(std::int32_t member_id) const {
    const auto link = std::ranges::find(links_, member_id, &VisitLink::member_id);
    return link == links_.end() ? std::nullopt
                                : std::optional(static_cast<std::size_t>(link - links_.begin()));
}

VisitId Visitor::Core::ask(VisitTarget target, std::span<const std::byte> bytes, Duration patience) {
    if (requests_.size() == kRequestsMax) {
        return kOneTooMany;
    }
    Request& request =
        requests_.emplace_back(Request{++last_id_, target, {bytes.begin(), bytes.end()}, patience});
    const std::size_t max = cluster::visit_streams(options_.is_bulk).message_max;
    if (error_) {
        request.result = {VisitFault::kRefused, error_->message};
    } else if (bytes.size() > max) {
        request.result = {VisitFault::kRefused, "a request has " + std::to_string(bytes.size()) +
                                                    " bytes, and this visitor sends at most " +
                                                    std::to_string(max)};
    } else if (target.kind == VisitTarget::Kind::kMember && !index_of(target.member_id)) {
        request.result = {VisitFault::kRefused,
            "member " + std::to_string(target.member_id) + " is not one of " + options_.members};
    }
    return request.id;
}

std::optional<VisitResult> Visitor::Core::take(VisitId id) {
    if (id == kOneTooMany) {
        return VisitResult{VisitFault::kRefused,
            "a visitor has at most " + std::to_string(kRequestsMax) + " requests open: take or cancel some"};
    }
    const auto request = std::ranges::find(requests_, id, &Request::id);
    if (request == requests_.end() || !request->result) {
        return std::nullopt;
    }
    std::optional<VisitResult> result = std::move(request->result);
    requests_.erase(request);
    return result;
}

int Visitor::Core::poll(Instant now, Instant& due_at) {
    now_ = now;
    const auto is_waiting = [](const Request& request) { return !request.result; };
    if (std::ranges::any_of(requests_, is_waiting)) {
        is_open_ = true;
        used_at_ = now;
    } else if (!is_open_ || now - used_at_ > kCloseWhenIdleFor) {
        close();
        due_at = Instant::never();
        return 0;
    }
    listen();
    int work = answers_ != nullptr ? answers_->poll(assembler_, kAnswerFragmentsMax) : 0;
    for (const auto& link : links_) {
        link->poll(now);
    }
    for (Request& request : requests_) {
        work += request.result ? 0 : advance(request);
    }
    due_at = work > 0 || std::ranges::any_of(requests_, is_waiting) ? now : now + kIdlePollInterval;
    return work;
}

void Visitor::Core::listen() {
    if (!sender_.endpoint.empty() || now_ < listen_at_ || !own_) {
        return;
    }
    if (answers_ == nullptr) {
        SubscriptionHandlers handlers;
        handlers.on_unavailable_image = [this](
                                            Image& image) { assembler_.remove_session(image.session_id()); };
        const auto is_there = answers_.await(sender_.client, own_->text(),
            cluster::visit_streams(options_.is_bulk).answer_stream_id, handlers);
        if (!is_there) {
            driver_error_ = "cannot listen on " + options_.channel + ": " + is_there.error().message;
            listen_at_ = now_ + kListenAgainAfter;
        }
    }
    const auto resolved = answers_ != nullptr ? client::resolve_port(*own_, *answers_) : std::nullopt;
    if (!resolved) {
        return;
    }
    driver_error_.clear();
    sender_.endpoint =
        std::string(config::ChannelUri::parse(*resolved).value().find("endpoint").value_or(""));
    // Visitors at one endpoint differ by their subscriptions, or by the time if the driver has restarted.
    std::uint64_t seed = static_cast<std::uint64_t>(now_.ns);
    for (const char each : sender_.endpoint) {
        seed = seed * 131 + static_cast<unsigned char>(each);
    }
    base::Prng random(seed, static_cast<std::uint64_t>(answers_.registration_id()));
    sender_.visitor_id = random.next();
    preferred_ = preferred_.value_or(random.below(links_.size()));
}

void Visitor::Core::close() {
    if (std::exchange(is_open_, false)) {
        answers_ = {};
        sender_.endpoint.clear();
        for (const auto& link : links_) {
            link->close();
        }
    }
}

int Visitor::Core::advance(Request& request) {
    request.asked_at = request.asked_at.value_or(now_);
    if (now_ - *request.asked_at > request.patience) {
        request.result = explain(request);
        return 1;
    }
    if (sender_.endpoint.empty() || now_ < request.round_at) {
        return 0;
    }
    if (!request.link) {
        request.link = choose(request);
        request.with_link_since = now_;
        request.sent_at.reset();
    }
    if (!request.link) {
        end_round(request);
        return request.result ? 1 : 0;
    }
    VisitLink& link = *links_[*request.link];
    const Duration silence = now_ - std::max(link.heard_at(), request.with_link_since);
    if (!link.is_connected() || silence > kMoveOnAfter) {
        link.on_silence();
        request.needs_round = true;
        leave_link(request, {});
        return 0;
    }
    const Duration age = now_ - request.sent_at.value_or(now_);
    const bool is_due =
        !request.sent_at || age > kRepeatAtLatest || std::min(age, silence) > kRepeatAfterSilence;
    if (!is_due || !link.send(request.id, request.bytes)) {
        return 0;
    }
    request.sent_at = now_;
    request.tickets = link.tickets();
    return 1;
}

bool Visitor::Core::may_ask(const Request& request, std::size_t link) const {
    return !request.tried[link] && (request.target.kind != VisitTarget::Kind::kMember ||
                                       links_[link]->member_id() == request.target.member_id);
}

std::optional<std::size_t> Visitor::Core::choose(const Request& request) const {
    const auto cost = [&](std::size_t index) {
        const bool leads = links_[index]->member_id() == leader_;
        // Long transfers spare the leader.
        const bool is_wrong =
            request.target.kind == VisitTarget::Kind::kLeader ? !leads : leads && options_.is_bulk;
        return std::tuple(links_[index]->is_silent(), is_wrong,
            (index + links_.size() - preferred_.value_or(0)) % links_.size());
    };
    std::optional<std::size_t> best;
    for (std::size_t index = 0; index < links_.size(); ++index) {
        if (links_[index]->is_connected() && may_ask(request, index) &&
            (!best || cost(index) < cost(*best))) {
            best = index;
        }
    }
    return best;
}

/// Every member that is connected has been asked.
void Visitor::Core::end_round(Request& request) {
    const VisitLink* old = nullptr;
    bool is_connecting = false;
    for (std::size_t index = 0; index < links_.size(); ++index) {
        if (may_ask(request, index)) {
            old = links_[index]->is_old() ? links_[index].get() : old;
            is_connecting = is_connecting || links_[index]->is_connecting(now_);
        }
    }
    if (request.needs_round) {
        request.needs_round = false;
        request.tried.reset();
        request.earlier_fault = std::exchange(request.fault, {});
        request.round_at = now_ + request.pause.next();
    } else if (is_connecting) {
        return;
    } else if (!request.fault.is_ok()) {
        request.result = std::move(request.fault);
    } else if (old != nullptr) {
        request.result = {VisitFault::kUnsupported, old->explain_silence(), old->member_id()};
    }
}

void Visitor::Core::leave_link(Request& request, VisitResult fault) {
    if (request.link) {
        request.tried.set(*request.link);
    }
    request.link.reset();
    if (rank_of(fault.fault) > rank_of(request.fault.fault)) {
        request.fault = std::move(fault);
    }
}

VisitResult Visitor::Core::explain(const Request& request) const {
    const bool is_earlier = rank_of(request.earlier_fault.fault) > rank_of(request.fault.fault);
    if (const VisitResult& fault = is_earlier ? request.earlier_fault : request.fault; !fault.is_ok()) {
        return fault;
    }
    if (!driver_error_.empty()) {
        return {VisitFault::kUnreachable, driver_error_};
    }
    if (request.target.kind == VisitTarget::Kind::kMember || links_.size() == 1) {
        return {VisitFault::kUnreachable,
            links_[index_of(request.target.member_id).value_or(0)]->explain_silence()};
    }
    const auto connected = std::ranges::find_if(links_, &VisitLink::is_connected);
    return {VisitFault::kUnreachable,
        "no member answers; " + (connected == links_.end() ? links_.front() : *connected)->explain_silence()};
}

std::string Visitor::Core::why_waiting(VisitId id) const {
    const auto request = std::ranges::find(requests_, id, &Request::id);
    const bool is_late = request != requests_.end() && !request->result &&
                         now_ - request->asked_at.value_or(now_) > kRepeatAfterSilence;
    return is_late ? explain(*request).text : std::string();
}

void Visitor::Core::on_message(std::span<const std::byte> message) {
    const auto answer = sbe::Decoder<cluster::VisitAnswer>::decode(message);
    if (!answer || answer->get<"visitorId">() != sender_.visitor_id) {
        return;  // Visitors at a fixed port get each other's answers.
    }
    const auto wire_id = static_cast<std::uint64_t>(answer->get<"requestId">());
    const std::size_t index = wire_id % kMembersMax;
    const auto number = static_cast<std::int64_t>(wire_id / kMembersMax);
    if (index >= links_.size()) {
        return;
    }
    VisitLink& link = *links_[index];
    link.on_heard(now_);
    leader_ = answer->get<"leaderId">();
    switch (static_cast<VisitStep>(answer->get<"step">())) {
        case VisitStep::kChallenge: return link.on_challenge(number, answer->data<"bytes">());
        case VisitStep::kTicket: return link.on_ticket(answer->data<"bytes">());
        case VisitStep::kRejected: return on_rejected(index, answer->data<"bytes">());
        case VisitStep::kAnswer:
        case VisitStep::kLoginNeeded: break;
        default: return;
    }
    const auto request = std::ranges::find(requests_, number, &Request::id);
    if (request != requests_.end() && !request->result) {
        on_answer(*request, index, *answer);
    }
}

void Visitor::Core::on_answer(
    Request& request, std::size_t link, const sbe::Decoder<cluster::VisitAnswer>& answer) {
    const auto fault = static_cast<VisitFault>(answer.get<"fault">());
    const std::span<const std::byte> bytes = answer.data<"bytes">();
    const std::int32_t member = links_[link]->member_id();
    const bool is_current = request.link == link;
    if (static_cast<VisitStep>(answer.get<"step">()) == VisitStep::kLoginNeeded) {
        if (request.tickets == links_[link]->tickets() || links_[link]->ticket().empty()) {
            links_[link]->log_in();
        }
        request.sent_at = is_current ? std::nullopt : request.sent_at;
        return;
    }
    if (fault == VisitFault::kNone) {
        request.result = {fault, {}, member, {bytes.begin(), bytes.end()}};
        preferred_ = request.target.kind == VisitTarget::Kind::kAny ? link : preferred_;
        return;
    }
    VisitResult result{fault, printable_line(bytes), member};
    if (result.text.empty()) {
        result.text = links_[link]->name() + " cannot answer the request";
    }
    if (rank_of(fault) == 0) {
        result.fault = fault == VisitFault::kOtherHistory ? fault : VisitFault::kRefused;
        request.result = std::move(result);
    } else if (!is_current) {
        return;  // The request has moved on, and the member is asked again in the next round.
    } else if (fault == VisitFault::kNotLeader) {
        on_not_leader(request, std::move(result), answer);
    } else if (request.target.kind == VisitTarget::Kind::kAny) {
        request.needs_round = request.needs_round || fault == VisitFault::kAgain;
        leave_link(request, std::move(result));
    } else if (fault == VisitFault::kAgain) {
        request.needs_round = true;
        leave_link(request, std::move(result));
        request.tried.set();
    } else {
        request.result = std::move(result);
    }
}

void Visitor::Core::on_not_leader(
    Request& request, VisitResult fault, const sbe::Decoder<cluster::VisitAnswer>& answer) {
    if (request.target.kind == VisitTarget::Kind::kMember) {
        request.result = std::move(fault);
        return;
    }
    request.needs_round = true;
    leave_link(request, std::move(fault));
    if (const auto leader = index_of(leader_); leader && links_[*leader]->is_old()) {
        request.result = {VisitFault::kUnsupported, links_[*leader]->explain_silence(), leader_};
    } else if (!leader && links_.size() < kMembersMax) {
        const auto told =
            parse_endpoints(std::to_string(leader_) + "=" + std::string(answer.data<"leader">()));
        if (told) {
            links_.push_back(std::make_unique<VisitLink>(sender_, told->front(), links_.size()));
        }
    }
}

void Visitor::Core::on_rejected(std::size_t link, std::span<const std::byte> reason) {
    if (!links_[link]->is_logging_in()) {
        return;
    }
    links_[link]->on_rejected();
    for (Request& request : requests_) {
        if (!request.result && request.link == link) {
            leave_link(
                request, {VisitFault::kNotLoggedIn, printable_line(reason), links_[link]->member_id()});
        }
    }
}

Visitor::Visitor(Client& client, Options options)
    : core_(std::make_unique<Core>(client, std::move(options))) {}

Visitor::~Visitor() = default;

VisitId Visitor::ask(VisitTarget target, std::span<const std::byte> request, Duration patience) {
    due_at_ = {};
    return core_->ask(target, request, patience);
}

std::optional<VisitResult> Visitor::take(VisitId id) {
    return core_->take(id);
}

void Visitor::cancel(VisitId id) {
    core_->cancel(id);
}

int Visitor::work(Instant now) {
    return core_->poll(now, due_at_);
}

const std::optional<Error>& Visitor::error() const {
    return core_->error();
}

const Visitor::Options& Visitor::options() const {
    return core_->options();
}

std::vector<std::int32_t> Visitor::member_ids() const {
    std::vector<std::int32_t> ids;
    for (const auto& link : core_->links()) {
        ids.push_back(link->member_id());
    }
    return ids;
}

std::span<const std::byte> Visitor::ticket(std::int32_t member_id) const {
    const auto index = core_->index_of(member_id);
    return index ? core_->links()[*index]->ticket() : std::span<const std::byte>();
}

std::string Visitor::why_waiting(VisitId id) const {
    return core_->why_waiting(id);
}

}  // namespace fulmar::cluster_client
