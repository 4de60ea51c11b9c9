#include "perf/e2e/stream.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "base/histogram.h"
#include "base/prng.h"
#include "fulmar/fragment_assembler.h"
#include "perf/e2e/channels.h"
#include "perf/e2e/figures.h"
#include "perf/e2e/node.h"
#include "perf/e2e/pacing.h"
#include "perf/e2e/peer_timeout.h"
#include "perf/e2e/port_counters.h"
#include "perf/e2e/raw_channel.h"
#include "port/packet_port.h"
#include "wire/frame.h"

namespace fulmar::perf {

namespace {

/// More than one burst of packets holds, so that messages are read while their bytes are in the cache.
constexpr int kFragmentsPerPoll = 2048;
/// Bytes offered between two polls of the driver: a few bursts of packets, and less than a cache holds.
constexpr std::size_t kBytesPerPoll = 64 * 1024;

class Publisher {
  public:
    /// `replies` is null unless the channel is raw.
    Publisher(const Options& options, Node& node, ExclusivePublication& publication, Subscription* replies)
        : options_(options),
          node_(node),
          publication_(publication),
          replies_(replies),
          writer_(options.size_max, options.check),
          batch_writers_(options.batch > 1 ? static_cast<std::size_t>(options.batch) : 0, writer_),
          sizes_(2) {}

    int run() {
        if (!connected()) {
            fmt::print(stderr,
                "fulmar-perf: no subscriber on {} within 20 s; is sub running with the same --channel{}?\n",
                options_.channel, replies_ != nullptr ? ", and can it reach " + options_.reply_channel : "");
            return 1;
        }
        const Instant start = Node::clock_now();
        const double epoch = Node::epoch_s();
        const bool complete = send(start);
        const double elapsed = static_cast<double>((Node::clock_now() - start).ns) / 1e9;
        const bool ended = complete && say_end();

        Figures figures;
        figures.test = "stream";
        figures.device = node_.device();
        figures.elapsed_s = elapsed;
        figures.start_epoch_s = epoch;
        figures.counts.messages = static_cast<std::int64_t>(sequence_);
        figures.counts.bytes = bytes_;
        figures.pass = ended && sequence_ > 0;
        Details extra = driver_figures(node_.client().counters());
        extra.insert(
            extra.end(), {{"role", "pub"}, {"elapsed_s", elapsed}, {"back_pressured", back_pressured_},
                             {"end_heard", ended}, {"batch", options_.batch}});
        return report_link(figures, options_, extra);
    }

  private:
    bool connected() {
        if (replies_ != nullptr) {
            return exchange_start(node_, publication_, *replies_);
        }
        const Instant give_up = Node::clock_now() + kConnectTimeout;
        while (!publication_.is_connected()) {
            node_.poll();
            if (node_.now() > give_up || stop_requested()) {
                return false;
            }
        }
        return true;
    }

    bool send(Instant start) {
        Pacing pacing(options_.rate, start);
        Progress progress(start, "messages sent", options_.json);
        const Instant end = options_.duration_s > 0
                                ? start + Duration{static_cast<std::int64_t>(options_.duration_s * 1e9)}
                                : Instant::never();
        const auto target =
            options_.messages > 0 ? static_cast<std::uint64_t>(options_.messages) : UINT64_MAX;
        const std::size_t frame_max = options_.size_max + wire::kDataHeaderLength;
        // A poll sends one burst of a raw channel's messages. More would wait, and leave the cache meanwhile.
        const std::size_t offers_max = options_.is_raw_channel ? port::kBurstMax : kBytesPerPoll;
        const auto offers_per_poll =
            static_cast<int>(std::clamp<std::size_t>(kBytesPerPoll / frame_max, 1, offers_max));
        std::size_t size = next_size();
        while (sequence_ < target && node_.now() < end && !stop_requested()) {
            node_.poll();
            progress.show(node_.now(), static_cast<std::int64_t>(sequence_), options_.messages);
            if (options_.batch > 1) {
                if (!offer_batches(pacing, target, offers_per_poll)) {
                    return false;
                }
                continue;
            }
            for (int n = 0; n < offers_per_poll && sequence_ < target && pacing.due(node_.now()); ++n) {
                const auto body = writer_.write(sequence_, pacing.intended(node_.now()).ns, size);
                const OfferResult result = publication_.offer(body);
                if (!result) {
                    if (!can_go_on(result)) {
                        return false;
                    }
                    back_pressured_ += result.is_back_pressured() ? 1 : 0;
                    node_.rest(n);
                    break;
                }
                bytes_ += static_cast<std::int64_t>(size);
                ++sequence_;
                pacing.sent();
                size = next_size();
            }
        }
        return true;
    }

    /// Offers about `count` messages. A batch has those that are due. False: the publication takes no more.
    bool offer_batches(Pacing& pacing, std::uint64_t target, int count) {
        for (int n = 0; n < count;) {
            if (unsent_.empty()) {
                batch_.clear();
                while (batch_.size() < batch_writers_.size() && sequence_ + batch_.size() < target &&
                       pacing.due(node_.now())) {
                    batch_.push_back(batch_writers_[batch_.size()].write(
                        sequence_ + batch_.size(), pacing.intended(node_.now()).ns, next_size()));
                    pacing.sent();
                }
                unsent_ = batch_;
            }
            if (unsent_.empty()) {
                break;
            }
            const auto [taken, result] = publication_.offer_many(unsent_);
            for (const auto body : unsent_.first(taken)) {
                bytes_ += std::ssize(body);
            }
            unsent_ = unsent_.subspan(taken);
            sequence_ += taken;
            n += static_cast<int>(taken);
            if (!result) {
                back_pressured_ += result.is_back_pressured() ? 1 : 0;
                node_.rest(n);
                return can_go_on(result);
            }
        }
        return true;
    }

    /// After an offer that has failed. Prints the reason if the stream ends here.
    [[nodiscard]] bool can_go_on(OfferResult result) const {
        if (!result.is_worth_retrying()) {
            fmt::print(stderr, "fulmar-perf: the publication takes no more after {} messages ({}){}\n",
                sequence_, result.to_string(), result.is_not_connected() ? "; is sub still running?" : "");
        }
        return result.is_worth_retrying();
    }

    /// Offers the end mark and serves retransmits until the subscriber has taken leave.
    bool say_end() {
        const Mark end{Mark::kEnd, sequence_};
        if (replies_ != nullptr) {
            return exchange_mark(node_, publication_, *replies_, end, options_.timeout_s) || give_up();
        }
        const BodyHeader mark = body_of(end);
        PeerTimeout peer_timeout(options_.timeout_s);
        peer_timeout.renew(Node::clock_now());
        bool offered = false;
        while (publication_.is_connected()) {
            node_.poll();
            if (!offered) {
                offered = publication_.offer(std::as_bytes(std::span(&mark, 1))).is_ok();
            }
            if (peer_timeout.has_run_out(node_.now())) {
                return give_up();
            }
        }
        return offered;
    }

    [[nodiscard]] bool give_up() const {
        fmt::print(stderr,
            "fulmar-perf: the subscriber has not finished {} s after the last message was offered; "
            "--timeout waits longer\n",
            options_.timeout_s);
        return false;
    }

    std::size_t next_size() {
        return options_.size_min == options_.size_max
                   ? options_.size_min
                   : static_cast<std::size_t>(sizes_.between(static_cast<std::int64_t>(options_.size_min),
                         static_cast<std::int64_t>(options_.size_max)));
    }

    const Options& options_;
    Node& node_;
    ExclusivePublication& publication_;
    Subscription* replies_;
    BodyWriter writer_;
    std::vector<BodyWriter> batch_writers_;  ///< one for each place in a batch
    std::vector<std::span<const std::byte>> batch_;
    term::Buffers unsent_;  ///< of batch_
    base::Prng sizes_;
    std::uint64_t sequence_ = 0;
    std::int64_t bytes_ = 0;
    std::int64_t back_pressured_ = 0;
};

class Subscriber {
  public:
    Subscriber(const Options& options, Node& node)
        : options_(options),
          node_(node),
          replies_(options, node),
          timed_(options.rate > 0),
          reader_(options.check) {}

    int run() {
        SubscriptionHandlers handlers;
        if (options_.is_raw_channel) {
            handlers.on_available_image = [this](Image& image) {
                image.on_gap([this, &image](const Gap& gap) {
                    overruns_ += wire::loss_of(image.log().at(gap.position)) == wire::Loss::kRing
                                     ? gap.datagrams()
                                     : 0;
                });
            };
        }
        auto added = node_.client().add_subscription(options_.channel, options_.stream, std::move(handlers));
        if (!added) {
            return cannot_run(added.error());
        }
        subscription_ = std::move(*added);
        const double epoch = Node::epoch_s();
        Progress progress(Node::clock_now(), "messages received", options_.json);
        PeerTimeout peer_timeout(options_.timeout_s);
        while (!ended_ && !stop_requested() &&
               (options_.messages == 0 || reader_.counts().messages < options_.messages)) {
            node_.poll();
            const int fragments = subscription_->poll(assembler_, kFragmentsPerPoll);
            if (const Status followed = replies_.follow(); !followed) {
                return cannot_run(followed.error());
            }
            if (fragments > std::exchange(raw_marks_, 0)) {
                last_ = node_.now();
                started_ = started_ == Instant{} ? last_ : started_;
                peer_timeout.renew(last_);
            } else if (started_ != Instant{} && peer_timeout.has_run_out(node_.now())) {
                fmt::print(stderr, "fulmar-perf: no message for {} s, and {}\n", options_.timeout_s,
                    subscription_->images().empty() ? "the stream has ended"
                                                    : "the stream is still open; --timeout waits longer");
                break;
            }
            node_.rest(fragments);
            progress.show(node_.now(), reader_.counts().messages, options_.messages);
        }
        if (options_.messages > 0 && !ended_) {
            reader_.finish(static_cast<std::uint64_t>(options_.messages));
        }
        Details extra = driver_figures(node_.client().counters());
        farewell();

        Figures figures;
        figures.test = "stream";
        figures.device = node_.device();
        figures.elapsed_s = static_cast<double>((last_ - started_).ns) / 1e9;
        figures.start_epoch_s = epoch;
        figures.counts = reader_.counts();
        // A raw channel repairs nothing, so its loss is a figure and no failure.
        figures.pass = (options_.is_raw_channel ? figures.counts.intact() : figures.counts.clean()) &&
                       figures.counts.messages > 0;
        figures.rtt = timed_ ? &latency_ : nullptr;
        figures.latency = "one_way_ns";
        extra.insert(extra.end(), {{"role", "sub"}, {"elapsed_s", figures.elapsed_s}});
        if (options_.is_raw_channel) {
            extra.push_back({"overruns", overruns_});
        }
        return report_link(figures, options_, extra);
    }

  private:
    struct OnMessage {
        Subscriber* subscriber;
        void operator()(std::span<const std::byte> body, const Header& frame) const {
            subscriber->on_message(body, frame);
        }
    };

    void on_message(std::span<const std::byte> body, const Header& frame) {
        if (const auto mark = mark_in(body)) [[unlikely]] {
            reader_.finish(mark->sent);
            ended_ = ended_ || mark->kind == Mark::kEnd;
            if (options_.is_raw_channel) {
                ++raw_marks_;
                (void)replies_.offer(body, frame);  // The publisher repeats it.
            }
            return;
        }
        BodyHeader header;
        if (reader_.read(body, header) && timed_) {
            latency_.record(Node::clock_now().ns - header.sent_ns);
        }
    }

    void farewell() {
        const Instant until = Node::clock_now() + kReaderFarewell;
        const auto answer = [this](std::span<const std::byte> body, const Header& frame) {
            if (const auto mark = mark_in(body); mark && mark->kind == Mark::kEnd) {
                (void)replies_.offer(body, frame);
            }
        };
        while (options_.is_raw_channel && node_.now() < until) {
            node_.poll();
            node_.rest(subscription_->poll(answer, kFragmentsPerPoll));
        }
        subscription_->close();
        do {
            node_.poll();
        } while (node_.now() < until && node_.driver() != nullptr);
    }

    const Options& options_;
    Node& node_;
    std::unique_ptr<Subscription> subscription_;
    RawReplies replies_;
    const bool timed_;  ///< at full rate a latency says how long the queues are
    BodyReader reader_;
    base::Histogram latency_;
    FragmentAssembler<OnMessage> assembler_{OnMessage{this}};
    Instant started_;
    Instant last_;
    bool ended_ = false;
    int raw_marks_ = 0;          ///< in this poll; they do not count as the stream's time
    std::int64_t overruns_ = 0;  ///< datagrams that were lost because the ring was full
};

}  // namespace

int run_stream(const Options& options) {
    auto node = Node::open(options);
    if (!node) {
        return cannot_run(node.error());
    }
    if (options.role == Role::kPub) {
        auto publication = (*node)->client().add_exclusive_publication(options.channel, options.stream);
        if (!publication) {
            return cannot_run(publication.error());
        }
        if (!options.is_raw_channel) {
            return Publisher(options, **node, **publication, nullptr).run();
        }
        const auto replies = (*node)->client().add_subscription(options.reply_channel, options.reply_stream);
        if (!replies) {
            return cannot_run(replies.error());
        }
        return Publisher(options, **node, **publication, replies->get()).run();
    }
    return Subscriber(options, **node).run();
}

}  // namespace fulmar::perf
