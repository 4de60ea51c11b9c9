#include "sequencer/places/inbox_chunks.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/plant.h"
#include "cluster/state_machine.h"
#include "cluster_log/log_reader.h"
#include "cluster_member/options.h"
#include "sequencer/order/place_schema.h"

namespace fulmar::sequencer {
namespace {

/// All readers together read this much of the log in one turn of the member.
constexpr std::size_t kScanInTurnMax = std::size_t{128} * 1024;
/// After this much of the log a request is answered, even with nothing, so that others get their turn.
constexpr std::size_t kScanForAnswerMax = std::size_t{8} << 20;
/// An answer is full when less room than this is left, so it usually ends with a whole record.
constexpr std::size_t kAnswerSlack = std::size_t{4} * 1024;
constexpr Duration kInboxReaderIdleMax = seconds(2);

}  // namespace

/// Answers one gateway's requests, one at a time.
class InboxChunks::Reader {
  public:
    Reader(
        const cluster::LayerPorts& member, const OrderState& applied, GapCounts& counts, const Request& first)
        : member_(member),
          applied_(applied),
          counts_(counts),
          selection_(first.selection),
          log_(member.storage, member.log, first.start.position),
          index_(first.start.index) {}

    [[nodiscard]] bool continues_with(const Request& request) const {
        return !is_retired_ && request.selection == selection_ && request.after >= after_ &&
               request.start.index <= index_;
    }
    void take(Request request) {
        after_ = request.after;
        scanned_ = 0;
        request_ = std::move(request);
        drop_known();
    }
    [[nodiscard]] bool is_retired() const { return is_retired_; }
    [[nodiscard]] bool is_unused() const { return !is_retired_ && !request_; }
    [[nodiscard]] Instant used_at() const { return used_at_; }
    void retire() {
        is_retired_ = true;
        request_.reset();
    }
    /// Returns true when a retired reader may be destroyed.
    [[nodiscard]] bool close() { return is_retired_ && log_.close(); }

    /// budget: how many bytes of the log may still be read in this turn.
    int poll(Instant now, std::size_t& budget) {
        if (!request_ || !request_->reply.is_awaited()) {
            request_.reset();
            is_retired_ = is_retired_ || now - used_at_ > kInboxReaderIdleMax;
            return 0;
        }
        used_at_ = now;
        const int work = log_.poll(now, member_.state.position(), nullptr, INT32_MAX,
            [&](std::span<const std::byte> entry, std::int64_t) {
                if (budget == 0 || can_answer()) {
                    return false;
                }
                budget -= std::min(budget, entry.size());
                scan(entry);
                return true;
            });
        if (can_answer()) {
            answer();
            return work + 1;
        }
        if (log_.error()) {
            request_->reply.refuse(cluster::VisitFault::kAgain, log_.error()->message);
            retire();
        }
        return work;
    }

  private:
    void scan(std::span<const std::byte> entry) {
        scanned_ += entry.size();
        FULMAR_SIM_WORK(entry.size());
        counts_.bytes_scanned += entry.size();
        index_ = std::max(index_, last_index_of(entry));
        if (index_ > after_ && !(FULMAR_PLANTED(kFetchEndsEarly) && index_ >= request_->until)) {
            selection_.select(entry, applied_, selected_);
            drop_known();
        }
    }
    void drop_known() {
        while (selected_.has_event() && last_index_of(selected_.event()) <= after_) {
            selected_.drop_event();
        }
    }

    [[nodiscard]] std::size_t room() const {
        return std::max(request_->reply.answer_max(), 2 * kAnswerSlack) - sbe::encoded_length<InboxChunk>;
    }
    [[nodiscard]] bool can_answer() const {
        return index_ >= request_->until || scanned_ >= kScanForAnswerMax ||
               selected_.size() + kAnswerSlack >= request_->offset + room();
    }
    void answer() {
        const auto rest = selected_.bytes().subspan(std::min(request_->offset, selected_.size()));
        const bool is_complete = request_->offset <= selected_.size() && rest.size() <= room();
        answer_.resize(sbe::encoded_length<InboxChunk>);
        sbe::Encoder<InboxChunk>(answer_).set<"index">(is_complete ? index_ : 0);
        const auto bytes = rest.first(std::min(rest.size(), room()));
        answer_.insert(answer_.end(), bytes.begin(), bytes.end());
        request_->reply.answer(answer_);
        if (is_complete && index_ >= request_->until) {
            ++counts_.filled;
            retire();
        }
        request_.reset();
    }

    const cluster::LayerPorts& member_;
    const OrderState& applied_;
    GapCounts& counts_;
    const InboxSelection selection_;
    cluster::LogReader log_;
    std::uint64_t index_;      // The log is read up to here.
    std::uint64_t after_ = 0;  // selected_ has the records between this index and index_.
    InboxQueue selected_;
    std::optional<Request> request_;
    std::size_t scanned_ = 0;  // for the present request
    std::vector<std::byte> answer_;
    Instant used_at_;
    bool is_retired_ = false;
};

InboxChunks::InboxChunks(const cluster::LayerPorts& member, const OrderState& applied)
    : member_(member), applied_(applied) {}

InboxChunks::~InboxChunks() = default;

void InboxChunks::serve(Request request) {
    // A reader keeps all that it selects before the offset. No event is longer than an eighth of a term.
    if (request.offset > static_cast<std::size_t>(member_.options.log_term_length) / 4) {
        return request.reply.refuse(
            cluster::VisitFault::kRefused, "the request's offset is beyond any event");
    }
    const auto reader =
        std::ranges::find_if(readers_, [&](const auto& each) { return each->continues_with(request); });
    if (reader != readers_.end()) {
        (*reader)->take(std::move(request));
    } else if (waiting_.size() < kWaitingMax) {
        waiting_.push_back(std::move(request));
    } else {
        request.reply.refuse(cluster::VisitFault::kAgain, "the member is busy with other gateways' inboxes");
    }
}

InboxChunks::Reader* InboxChunks::new_reader(const Request& request) {
    Reader* quietest = nullptr;
    std::size_t alive = 0;
    for (const auto& reader : readers_) {
        alive += reader->is_retired() ? 0 : 1;
        if (reader->is_unused() && (quietest == nullptr || reader->used_at() < quietest->used_at())) {
            quietest = reader.get();
        }
    }
    // Retired readers count until their files are closed.
    if (readers_.size() >= 2 * kReadersMax || (alive >= kReadersMax && quietest == nullptr)) {
        return nullptr;
    }
    if (alive >= kReadersMax) {
        quietest->retire();
    }
    return readers_.emplace_back(std::make_unique<Reader>(member_, applied_, counts_, request)).get();
}

int InboxChunks::read(Instant now) {
    for (; !waiting_.empty(); waiting_.pop_front()) {
        Request& request = waiting_.front();
        // A request that is dropped is told kAgain. Its repeat then learns what a purge has left.
        if (request.reply.is_awaited() && request.start.position >= member_.log.begin_position()) {
            Reader* const reader = new_reader(request);
            if (reader == nullptr) {
                break;
            }
            reader->take(std::move(request));
        }
    }
    int work = 0;
    std::size_t budget = kScanInTurnMax;
    std::erase_if(readers_, [&](const auto& reader) {
        work += reader->poll(now, budget);
        return reader->close();
    });
    if (budget == 0 && !readers_.empty()) {
        std::rotate(readers_.begin(), readers_.begin() + 1, readers_.end());
    }
    return work;
}

}  // namespace fulmar::sequencer
