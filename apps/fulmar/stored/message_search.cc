#include "apps/fulmar/stored/message_search.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include <utility>

#include "base/printable.h"
#include "base/utc_text.h"
#include "config/text.h"

namespace fulmar::cli {

namespace {

/// Applications may answer each other for ever.
constexpr int kAnswerChainMax = 8;
/// The requests of a page share these.
constexpr std::size_t kPageAnswersMax = 2'000;

class MessageSearch {
  public:
    MessageSearch(const MessageQuery& query, OrderBlocks& blocks) : query_(query), blocks_(blocks) {}

    FoundMessages run(SourceNames& names) && {
        const StoredEvent* const newest = blocks_.newest();
        if (newest != nullptr && resolve(query_.from, names, from_) && resolve(query_.to, names, to_)) {
            newest_ = newest->index;
            if (query_.index) {
                find_one(*query_.index);
            } else if (query_.time_ns && !query_.before) {
                find_since(*query_.time_ns);
            } else {
                find_down_from(std::min(newest_, query_.before.value_or(UINT64_MAX) - 1));
            }
            add_answers();
            note_cut_requests();
        }
        return std::move(found_);
    }

  private:
    void note(std::string sentence) { found_.notes.push_back(std::move(sentence)); }
    void note_purged() {
        if (const StoredEvent* const oldest = blocks_.first_since(INT64_MIN)) {
            note(fmt::format(
                "The log begins at index {}, because the earlier ones are purged.", oldest->index));
        }
    }
    void note_cut_requests() {
        if (!cut_.empty()) {
            const bool is_one = cut_.size() == 1;
            note(fmt::format("{} {} {} more answers than are shown: search by their sender.",
                is_one ? "Index" : "Indexes", fmt::join(cut_, ", "), is_one ? "has" : "have"));
        }
    }

    bool resolve(const std::string& name, SourceNames& names, std::optional<SourceId>& id) {
        if (!name.empty() && !(id = names.id_of(name))) {
            note(fmt::format("No gateway or application is named '{}'.", base::printable(name)));
            return false;
        }
        return true;
    }

    void find_one(std::uint64_t index) {
        const StoredEvent* const event = index > newest_ ? nullptr : blocks_.at(index);
        if (event == nullptr) {
            return index > newest_ ? note(fmt::format("The order ends with index {}.", newest_))
                                   : note_purged();
        }
        mark_searched(index);
        if (event->is_message) {
            add(request_of(*event), *event);
        } else {
            note(fmt::format("Index {} is no message, but an event of the kind '{}'.", index, event->kind));
        }
    }

    void find_since(std::int64_t time_ns) {
        const StoredEvent* event = blocks_.first_since(time_ns);
        if (event == nullptr) {
            found_.older = newest_ + 1;
            return note(fmt::format("The order has nothing since {}.", base::utc_text(time_ns)));
        }
        if (const std::uint64_t before = event->index - 1; before > 0 && blocks_.at(before) == nullptr) {
            note_purged();
        } else if (before > 0) {
            found_.older = event->index;
        }
        blocks_.renew();
        for (; event != nullptr && take(*event, Direction::kUp); event = blocks_.at(event->index + 1)) {
            if (blocks_.is_spent() && event->index < newest_) {
                return note(fmt::format("The search stopped at its bound. Search from {} to go on.",
                    base::utc_text(event->time_ns + 1)));
            }
        }
        if (event != nullptr) {
            note(fmt::format(
                "More messages follow. Search from {} to go on.", base::utc_text(event->time_ns)));
        }
    }

    void find_down_from(std::uint64_t index) {
        (void)blocks_.at(std::max<std::uint64_t>(index, 1));  // The way to the first index does not count.
        blocks_.renew();
        for (; index > 0; --index) {
            const StoredEvent* const event = blocks_.at(index);
            if (event == nullptr) {
                return note_purged();
            }
            if (!take(*event, Direction::kDown)) {
                found_.older = index + 1;
                return;
            }
            if (blocks_.is_spent() && index > 1) {
                if (hits_ < query_.limit) {
                    note(fmt::format(
                        "The search stopped at its bound, at index {}. The older page goes on.", index));
                }
                found_.older = index;
                return;
            }
        }
    }

    enum class Direction : std::uint8_t { kUp, kDown };

    /// Returns false if the event belongs to the next page, because this one is full.
    bool take(const StoredEvent& event, Direction direction) {
        if (event.is_message && event.from == from_.value_or(event.from) &&
            event.to == to_.value_or(event.to)) {
            const StoredEvent& request = request_of(event);
            // Such an answer comes with its request. If it counted, the request would be on several pages.
            const bool comes_along =
                !from_ && !to_ && &request != &event && event.index - request.index <= kAnswerReach &&
                (direction == Direction::kDown || found_.threads.contains(request.index));
            if (!comes_along) {
                if (hits_ == query_.limit) {
                    return false;
                }
                ++hits_;
                add(request, event);
                if (&request == &event) {
                    matching_requests_.insert(request.index);
                }
            }
        }
        mark_searched(event.index);
        return true;
    }

    void mark_searched(std::uint64_t index) {
        found_.first = found_.first == 0 ? index : std::min(found_.first, index);
        found_.last = std::max(found_.last, index);
    }

    const StoredEvent& request_of(const StoredEvent& message) {
        const StoredEvent* request = &message;
        for (int step = 0; step <= kAnswerChainMax; ++step) {
            const StoredEvent* const cause = request->cause == 0 ? nullptr : blocks_.at(request->cause);
            if (cause == nullptr || !cause->is_message) {
                return *request;
            }
            request = cause;
        }
        return message;
    }

    void add(const StoredEvent& request, const StoredEvent& message) {
        MessageThread& thread = found_.threads[request.index];
        thread.request = &request;
        thread_of_[request.index] = &thread;
        if (message.index != request.index) {
            thread.answers[message.index] = &message;
            thread_of_[message.index] = &thread;
        }
    }

    /// In a search by name, a request that only came along with matching answers gets no others.
    [[nodiscard]] bool gets_all_answers(std::uint64_t request) const {
        return (!from_ && !to_) || matching_requests_.contains(request);
    }

    /// Reads on from each request. The only request of a search by index has the whole allowance.
    void add_answers() {
        blocks_.renew();
        std::uint64_t index = 0;
        for (const auto& [request, thread] : found_.threads) {
            if (!gets_all_answers(request)) {
                continue;
            }
            for (index = std::max(index, request + 1);
                 index <= newest_ &&
                 (index <= request + kAnswerReach || (query_.index && thread.answers.empty()));
                 ++index) {
                const StoredEvent* const event = blocks_.is_spent() ? nullptr : blocks_.at(index);
                if (event == nullptr) {
                    return note(
                        fmt::format("The search for answers stopped at its bound, at index {}.", index));
                }
                take_answer(*event);
            }
        }
    }

    void take_answer(const StoredEvent& event) {
        const auto asked = thread_of_.find(event.cause);
        if (asked == thread_of_.end() || thread_of_.contains(event.index) ||
            !gets_all_answers(asked->second->request->index)) {
            return;
        }
        const MessageThread& thread = *asked->second;
        if (thread.answers.size() < kPageAnswersMax / found_.threads.size()) {
            add(*thread.request, event);
        } else {
            cut_.insert(thread.request->index);
        }
    }

    const MessageQuery& query_;
    OrderBlocks& blocks_;
    std::optional<SourceId> from_;
    std::optional<SourceId> to_;
    std::uint64_t newest_ = 0;
    std::size_t hits_ = 0;
    FoundMessages found_;
    std::map<std::uint64_t, MessageThread*> thread_of_;  // by the index of each message in a thread
    std::set<std::uint64_t> matching_requests_;
    std::set<std::uint64_t> cut_;  // the requests that have more answers than are shown
};

}  // namespace

void SourceNames::ask_once() {
    if (complete_) {
        std::exchange(complete_, nullptr)(known_);
    }
}

std::string SourceNames::name_of(SourceId id) {
    if (!known_.contains(id)) {
        ask_once();
    }
    const auto found = known_.find(id);
    return found == known_.end() ? std::to_string(id) : found->second;
}

std::optional<SourceId> SourceNames::id_of(const std::string& name) {
    const auto find = [&] { return std::ranges::find(known_, name, &Table::value_type::second); };
    if (find() == known_.end()) {
        ask_once();
    }
    if (const auto found = find(); found != known_.end()) {
        return found->first;
    }
    // A retired application is shown by its number.
    const std::int32_t number = config::parse_int32(name).value_or(0);
    return number > 0 && std::in_range<SourceId>(number) ? std::optional(static_cast<SourceId>(number))
                                                         : std::nullopt;
}

Result<FoundMessages> find_messages(const MessageQuery& query, OrderBlocks& blocks, SourceNames& names) {
    FoundMessages found = MessageSearch(query, blocks).run(names);
    if (blocks.error()) {
        return Unexpected{*blocks.error()};
    }
    return found;
}

}  // namespace fulmar::cli
