/// Streams that always have data share one path, in virtual time.
#pragma once

#include <algorithm>
#include <deque>
#include <vector>

#include "stream_pair.h"
#include "tests/sim/bottleneck.h"

namespace fulmar::test {

class SharedPath {
  public:
    static constexpr std::int32_t kKiB = 1024;
    static constexpr std::int32_t kUsual = 128 * kKiB;
    static constexpr std::int64_t kHundredMegabits = 12'500'000;

    struct Options {
        int streams = 1;
        std::int64_t queue = 256'000;
        std::int64_t bytes_per_s = kHundredMegabits;
        Duration each_way = microseconds(100);
        double loss = 0;
        std::int32_t term_length = 256 * kKiB;
        std::int32_t flight_max = INT32_MAX;
        std::size_t payload_max = 1472;
        bool is_fixed = false;
    };
    struct Outcome {
        double of_link = 0;  ///< the share of its rate that was delivered
        double sent_per_delivered = 0;
        double slowest = 0;  ///< as a share of the mean
    };

    explicit SharedPath(const Options& given) : options(given), link_{given.bytes_per_s, given.queue} {
        for (int i = 0; i < given.streams; ++i) {
            add_stream();
        }
    }

    void add_stream() {
        const std::int32_t half = options.term_length / 2;
        const transport::ReceiveWindow::Options adapts{
            .shrinks = true, .flight_max = std::min(half, options.flight_max), .backlog_max = half};
        pairs.emplace_back(0, true, kUsual, true, std::nullopt,
            options.is_fixed ? transport::ReceiveWindow::Options{} : adapts, options.term_length);
        pairs.back().carries_probes = true;
    }

    Outcome run(Duration length) {
        std::vector<std::int64_t> before;
        for (const StreamPair& pair : pairs) {
            before.push_back(pair.image->rebuild_position());
        }
        sent_ = 0;
        for (const Instant end = now_ + length; now_ < end;
             now_ = now_ + microseconds(prng_.between(20, 180))) {
            step();
        }
        double all = 0;
        double least = 1e18;
        for (std::size_t i = 0; i < pairs.size(); ++i) {
            const auto delivered = static_cast<double>(pairs[i].image->rebuild_position() - before[i]);
            all += delivered;
            least = std::min(least, delivered);
        }
        all = std::max(all, 1.0);
        return {all / static_cast<double>(options.bytes_per_s) / static_cast<double>(length.ns) * 1e9,
            static_cast<double>(sent_) / all, least * static_cast<double>(pairs.size()) / all};
    }

    [[nodiscard]] const transport::Image& image() const { return *pairs.front().image; }
    [[nodiscard]] std::int64_t window() const { return image().counters().window.get_relaxed(); }

    Options options;
    std::deque<StreamPair> pairs;
    bool reads = true;
    int probes = 0;

  private:
    struct Flying {
        Instant at;
        StreamPair* pair;
        Datagram datagram;
    };

    void step() {
        for (StreamPair& pair : pairs) {
            pair.now = now_;
        }
        for (; !forth_.empty() && forth_.front().at <= now_; forth_.pop_front()) {
            forth_.front().pair->to_image(forth_.front().datagram);
        }
        for (; !back_.empty() && back_.front().at <= now_; back_.pop_front()) {
            StreamPair& pair = *back_.front().pair;
            std::vector<Datagram> answers = pair.to_publication(back_.front().datagram);
            probes += static_cast<int>(answers.size());
            send(pair, std::move(answers));
        }
        for (StreamPair& pair : pairs) {
            turn(pair);
        }
    }

    void turn(StreamPair& pair) {
        pair.publication->update_publisher_limit();
        while (pair.offer(message_) > 0) {
        }
        send(pair, pair.sender_out());
        if (reads) {
            pair.subscriber.set_release(pair.image->rebuild_position());
        }
        for (Datagram& datagram : pair.receiver_out()) {
            if (!prng_.chance(options.loss)) {
                back_.push_back({now_ + options.each_way, &pair, std::move(datagram)});
            }
        }
    }

    void send(StreamPair& pair, std::vector<Datagram> datagrams) {
        for (Datagram& datagram : datagrams) {
            const auto length = static_cast<std::int64_t>(datagram.bytes.size());
            sent_ += length + sim::Bottleneck::kHeaders;
            if (prng_.chance(options.loss) || datagram.bytes.size() > options.payload_max) {
                continue;
            }
            if (const std::optional<Instant> passed = link_.pass(now_, length)) {
                forth_.push_back({*passed + options.each_way, &pair, std::move(datagram)});
            }
        }
    }

    sim::Bottleneck link_;
    base::Prng prng_{1, 1};
    Instant now_{1'000'000'000};
    std::deque<Flying> forth_;
    std::deque<Flying> back_;
    std::int64_t sent_ = 0;
    const std::vector<std::byte> message_ = std::vector<std::byte>(1376);
};

}  // namespace fulmar::test
