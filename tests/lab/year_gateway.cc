// A gateway for `scripts/lab year`, built from the installed headers and libraries alone. It puts the
// messages 1, 2, 3 ... into the order once each, however often it is killed or the cluster is restored.
//
// It resumes by its bookmark, as the manual describes. Its journal has these lines:
//   own INDEX NUMBER    its message is in the order
//   cut INDEX           it was told that the history has changed after this index
//   mark BOOKMARK       the lines before this one count
// After SIGTERM, or with a rate of 0, it makes no new messages, and ends when all are in the order.
#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fulmar/idle.h"
#include "fulmar/sequencer.h"

using namespace fulmar;

namespace {

std::atomic<bool> must_finish{false};

class Journal {
  public:
    explicit Journal(const std::string& path) {
        std::ifstream before(path);
        std::map<std::uint64_t, std::uint32_t> unmarked;
        std::string word;
        std::uint64_t index = 0;
        while (before >> word) {
            if (word == "own" && before >> index) {
                before >> unmarked[index];
            } else if (word == "cut" && before >> index) {
                forget_after(index);
            } else if (word == "mark" && before >> word) {
                bookmark_ = parse_bookmark(word);
                own_.merge(unmarked);
            }
        }
        file_.open(path, std::ios::app);
    }

    void add(std::uint64_t index, std::uint32_t number) {
        own_[index] = number;
        lines_ += "own " + std::to_string(index) + " " + std::to_string(number) + "\n";
    }
    void cut(std::uint64_t index) {
        forget_after(index);
        lines_ += "cut " + std::to_string(index) + "\n";
    }
    /// The lines and their bookmark go out in one write, so a kill leaves both or neither.
    void mark(const Bookmark& bookmark) {
        if (bookmark != bookmark_) {
            bookmark_ = bookmark;
            file_ << std::exchange(lines_, {}) + "mark " + to_string(bookmark) + "\n" << std::flush;
        }
    }

    [[nodiscard]] const std::optional<Bookmark>& bookmark() const { return bookmark_; }
    /// The highest number that was ever in the order, even in a part that is lost.
    [[nodiscard]] std::uint32_t highest() const {
        std::uint32_t highest = highest_lost_;
        for (const auto& [index, number] : own_) {
            highest = std::max(highest, number);
        }
        return highest;
    }
    [[nodiscard]] std::deque<std::uint32_t> missing() const {
        std::vector<bool> is_there(highest() + std::size_t{1});
        for (const auto& [index, number] : own_) {
            is_there[number] = true;
        }
        std::deque<std::uint32_t> numbers;
        for (std::uint32_t number = 1; number < is_there.size(); ++number) {
            if (!is_there[number]) {
                numbers.push_back(number);
            }
        }
        return numbers;
    }

  private:
    void forget_after(std::uint64_t index) {
        highest_lost_ = highest();
        own_.erase(own_.upper_bound(index), own_.end());
    }

    std::ofstream file_;
    std::string lines_;
    std::optional<Bookmark> bookmark_;
    std::map<std::uint64_t, std::uint32_t> own_;  // by index
    std::uint32_t highest_lost_ = 0;
};

class Sender {
  public:
    struct Load {
        std::uint64_t gateway = 0;  ///< the upper half of each id
        std::int64_t rate = 0;      ///< new messages a second
        std::size_t length = 0;
    };

    Sender(Gateway& gateway, Journal& journal, const Load& load)
        : gateway_(gateway), journal_(journal), load_(load), message_(load.length) {}

    int poll(Instant now) {
        now_ = now;
        send_due();
        const int work = gateway_.poll(now, [this](const Sequenced& message) { take(message); });
        journal_.mark(gateway_.bookmark());
        return work;
    }
    [[nodiscard]] bool is_finished() const {
        return is_replayed_ && !makes_more() && waiting_.empty() && in_flight_.empty();
    }

  private:
    /// Not a message's number. The replay is over when this one comes back.
    static constexpr std::uint32_t kGreeting = 0;
    static constexpr std::size_t kInFlightMax = 200;
    static constexpr Duration kPauseAfterRefusal = milliseconds(250);

    [[nodiscard]] bool makes_more() const { return load_.rate > 0 && !must_finish; }

    void send_due() {
        next_at_ = std::max(next_at_, now_ - milliseconds(100));
        while (is_replayed_ && makes_more() && now_ >= next_at_ &&
               waiting_.size() + in_flight_.size() < kInFlightMax) {
            waiting_.push_back(++highest_);
            next_at_ = next_at_ + nanoseconds(seconds(1).ns / load_.rate);
        }
        while (!waiting_.empty() && now_ >= resume_at_ && in_flight_.size() < kInFlightMax) {
            const std::uint32_t number = waiting_.front();
            const std::uint64_t id = load_.gateway << 32 | number;
            std::memcpy(message_.data(), &id, sizeof id);
            if (!gateway_.send(std::span(message_).first(number == kGreeting ? 1 : load_.length)).is_ok()) {
                return;
            }
            in_flight_[++sequence_] = number;
            waiting_.pop_front();
        }
    }

    void take(const Sequenced& message) {
        if (message.from != gateway_.id()) {
            return;
        }
        if (!message.is_refused && message.bytes.size() == load_.length) {
            std::uint32_t number = 0;
            std::memcpy(&number, message.bytes.data(), sizeof number);
            journal_.add(message.index, number);
        }
        if (message.index <= gateway_.previous().index) {
            return;  // An earlier run has sent it.
        }
        const std::uint32_t number = in_flight_.at(message.sequence);
        in_flight_.erase(message.sequence);
        if (message.is_refused) {
            waiting_.push_back(number);
            resume_at_ = now_ + kPauseAfterRefusal;
        } else if (number == kGreeting) {
            is_replayed_ = true;
            waiting_ = journal_.missing();
            highest_ = journal_.highest();
            (void)std::puts("resumed");
            (void)std::fflush(stdout);
        }
    }

    Gateway& gateway_;
    Journal& journal_;
    const Load load_;
    std::vector<std::byte> message_;
    std::deque<std::uint32_t> waiting_{kGreeting};
    std::map<std::uint64_t, std::uint32_t> in_flight_;  // by sequence number
    std::uint64_t sequence_ = 0;
    std::uint32_t highest_ = 0;
    bool is_replayed_ = false;
    Instant now_;
    Instant next_at_;
    Instant resume_at_;
};

/// The lab starts the gateway again after the reasons that its cluster's faults explain.
int ended(const Error& error, EndReason reason) {
    (void)std::fprintf(stderr, "%s: %s\n", std::string(to_string(reason)).c_str(), error.message.c_str());
    const bool is_explained = reason == EndReason::kOtherHistory || reason == EndReason::kTimedOut ||
                              reason == EndReason::kDeclaredGone;
    return is_explained ? kRestartStatus : 1;
}

}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> words(argv + 1, argv + argc);
    if (words.size() != 7) {
        (void)std::fputs(
            "usage: year_gateway NUMBER RATE LENGTH JOURNAL DIR MEMBERS PRINCIPAL:SECRET\n", stderr);
        return 2;
    }
    (void)std::signal(SIGTERM, [](int) { must_finish = true; });
    Journal journal(words[3]);
    ClientOptions driver;
    driver.dir = words[4];
    auto client = Client::connect(driver);
    if (!client) {
        return ended(client.error(), EndReason::kDriverGone);
    }

    GatewayOptions options;
    options.name = "gateway-" + words[0];
    options.sequencer.members = words[5];
    options.sequencer.credentials.initial = [login = std::as_bytes(std::span(words[6]))] {
        return std::vector<std::byte>(login.begin(), login.end());
    };
    options.bookmark = journal.bookmark();
    EndReason reason = EndReason::kNone;
    auto opened = Gateway::open(**client, options, reason);
    if (!opened) {
        return ended(opened.error(), reason);
    }
    Gateway& gateway = **opened;
    if (gateway.survived() && gateway.survived()->is_history_changed) {
        journal.cut(gateway.survived()->index);
    }
    journal.mark(gateway.bookmark());

    Sender sender(gateway, journal, {std::stoull(words[0]), std::stoll(words[1]), std::stoull(words[2])});
    BackoffIdle idle(microseconds(100), milliseconds(1));
    while (!sender.is_finished()) {
        idle.idle(sender.poll((*client)->now()));
        if (gateway.error()) {
            return ended(*gateway.error(), gateway.end_reason());
        }
    }
    return 0;
}
