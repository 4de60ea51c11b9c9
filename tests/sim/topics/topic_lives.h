/// The programs of the topic's world, and what they know of each other.
/// threads: one.
#pragma once

#include <algorithm>
#include <cstring>
#include <map>
#include <set>
#include <vector>

#include "archive_client/connector.h"
#include "archive_client/topic_reading.h"
#include "archive_client/topic_writing.h"
#include "tests/lab/numbered_stream.h"
#include "tests/sim/sim_process.h"
#include "tests/sim/topics/topic_world.h"

namespace fulmar::sim {

struct TopicLedger {
    struct Sent {
        std::int64_t end = 0;
        std::int64_t time_ns = 0;
        bool is_durable = false;  ///< A flush has said so.
        std::int64_t flushed_ns = INT64_MAX;
        std::int64_t offered_step =
            0;  ///< These two count all offers and flushes, which may have the same time.
        std::int64_t flushed_step = INT64_MAX;
    };
    struct Writer {
        std::int32_t session_id = 0;
        std::vector<Sent> sent;
        Instant flushed_at;
    };

    void count(TopicCount what) { ++counts[static_cast<std::size_t>(what)]; }

    const WorldTime& time;
    Verdict& verdict;
    bool has_retention = false;
    bool may_write = false;
    std::optional<std::size_t> turn{};  ///< Only this process writes.
    bool passes_turn = false;  ///< The process whose turn it is writes a little, flushes, and passes it on.
    std::size_t processes = 0;
    int restores = 0;
    int flushes = 0;
    std::int64_t steps = 0;
    std::vector<Writer> writers{};  ///< one for each life
    TopicCounts counts{};
};

inline TopicOptions topic_options_on(const Node& node, Verdict& verdict, const std::string& who) {
    TopicOptions options{
        .on_error = [&verdict, who](const Error& error) { verdict.note(who + ": " + error.message); }};
    if (node.index() == 0) {
        options.archive.control_request_channel =
            "aeron:udp?endpoint=" + port::to_string(SimNet::address_of(1)) + ":8010";
        options.archive.control_response_channel =
            "aeron:udp?endpoint=" + port::to_string(SimNet::address_of(0)) + ":0";
    }
    options.archive.control_mtu = 1408;
    return options;
}

inline archive_client::TopicLink::Connect simulated_connect(Client& client) {
    return [&client](ArchiveClientOptions options) {
        return archive_client::async_connect(client, std::move(options));
    };
}

class TopicWriterLife final : public SimProcess::Life {
  public:
    TopicWriterLife(Client& client, TopicLedger& ledger, const TopicOptions& options, std::size_t process,
        std::uint64_t seed)
        : ledger_(ledger),
          process_(process),
          own_(ledger.writers.size()),
          messages_(own_),
          draws_(seed),
          writer_(std::make_unique<TopicWriter::Core>(client, "t", options, simulated_connect(client))) {
        ledger.writers.emplace_back();
    }

    int poll(Instant now) override {
        writer_.poll();
        if (!writer_.is_ready()) {
            return 0;
        }
        TopicLedger::Writer& own = ledger_.writers[own_];
        own.session_id = writer_.publication()->session_id();
        if (is_flushing_ || !ledger_.may_write || ledger_.turn.value_or(process_) != process_) {
            flush(own);
        } else if (now >= next_at_) {
            if (const OfferResult result = writer_.offer(messages_.message(own.sent.size()))) {
                own.sent.push_back({.end = result.position(),
                    .time_ns = SimClock::true_epoch_ns(ledger_.time),
                    .offered_step = ++ledger_.steps});
                next_at_ = now + microseconds(draws_.chance(0.02) ? draws_.between(0, 40'000)
                                                                  : draws_.between(0, 1'000));
                is_flushing_ = draws_.chance(ledger_.passes_turn ? 0.6 : 0.05);
                return 1;
            }
        }
        return 0;
    }
    [[nodiscard]] std::string end() const override { return writer_.error() ? writer_.error()->message : ""; }
    [[nodiscard]] Instant flushed_at() const { return ledger_.writers[own_].flushed_at; }

  private:
    void flush(TopicLedger::Writer& own) {
        const Result<bool> is_durable = writer_.poll_flush();
        if (is_durable && !*is_durable) {
            return;
        }
        if (!is_durable) {
            return writer_.error() ? void()
                                   : ledger_.verdict.fail("a writer that lives has lost messages: " +
                                                          is_durable.error().message);
        }
        if (ledger_.passes_turn && ledger_.turn == process_ && settled_ < own.sent.size()) {
            ledger_.turn = draws_.below(ledger_.processes);
            ledger_.count(TopicCount::kFlushedTurns);
        }
        for (; settled_ < own.sent.size(); ++settled_) {
            own.sent[settled_].is_durable = true;
            own.sent[settled_].flushed_ns = SimClock::true_epoch_ns(ledger_.time);
            own.sent[settled_].flushed_step = ++ledger_.steps;
            own.flushed_at = ledger_.time.now;
        }
        is_flushing_ = false;
        ++ledger_.flushes;
    }

    TopicLedger& ledger_;
    const std::size_t process_;
    const std::size_t own_;
    lab::NumberedMessages messages_;
    base::Prng draws_;
    TopicWriter writer_;
    std::size_t settled_ = 0;
    bool is_flushing_ = false;
    Instant next_at_;
};

/// A reader's cursor and work, which it stores together.
struct ReaderStore {
    [[nodiscard]] bool covers(const TopicLedger::Writer& writer, const TopicLedger::Sent& sent) const {
        return std::ranges::any_of(gaps, [&](const Gap& gap) {
            return gap.session_id == 0 ||
                   (gap.session_id == writer.session_id && sent.end > gap.position &&
                       (gap.length == 0 || sent.end - 4096 < gap.position + gap.length));
        });
    }

    std::string name;
    TopicStart start;
    bool is_ready = false;
    bool is_caught_up = false;
    std::map<std::uint64_t, std::set<std::uint64_t>> got{};  ///< numbers, by the writer's life
    std::vector<Gap> gaps{};
    std::vector<std::pair<std::uint64_t, std::uint64_t>> order{};  ///< life and number, as it has got them
    std::int64_t newest_step = 0;  ///< when the newest message that it has got was offered
    int restores = 0;              ///< before its start
};

class TopicReaderLife final : public SimProcess::Life {
  public:
    TopicReaderLife(Client& client, TopicLedger& ledger, ReaderStore& store, TopicOptions options)
        : ledger_(ledger), store_(store), is_live_(options.is_live) {
        store.is_caught_up = false;
        options.events.on_gap = [this](const Gap& gap) { on_gap(gap); };
        const auto handler = [this](
                                 std::span<const std::byte> message, const Header&) { on_message(message); };
        reader_ = archive_client::TopicReading::open(
            client, "t", store.start, handler, std::move(options), simulated_connect(client))
                      .value();
    }

    int poll(Instant /*now*/) override {
        const int frames = reader_->poll(8);
        if (reader_->is_ready() && !std::exchange(store_.is_ready, true)) {
            store_.start = TopicStart::after(reader_->cursor());
        }
        store_.is_caught_up = reader_->is_caught_up();
        if (reader_->error() && !reader_->reading().client().is_closed() && end_.empty()) {
            end_ = reader_->error()->message;
            if (store_.restores == ledger_.restores) {
                ledger_.verdict.fail(store_.name + " has ended: " + end_);
            }
            ledger_.count(TopicCount::kCursorRefused);
            store_ = {.name = store_.name, .start = TopicStart::beginning(), .restores = ledger_.restores};
        }
        return frames;
    }
    [[nodiscard]] std::string end() const override { return end_; }

  private:
    void on_gap(const Gap& gap) {
        ledger_.verdict.note(store_.name + ": " + gap.text + " at " + std::to_string(gap.position));
        ledger_.count(gap.cause == GapCause::kPurged        ? TopicCount::kPurgedGap
                      : gap.cause == GapCause::kNotRecorded ? TopicCount::kUnrecordedGap
                                                            : TopicCount::kBrokenGap);
        if (gap.cause == GapCause::kOutage) {
            ledger_.verdict.fail(store_.name + " hears of an outage, although all writers are by name");
        }
        if (gap.cause == GapCause::kPurged && !ledger_.has_retention) {
            ledger_.verdict.fail(store_.name + " lacks purged messages of a topic that keeps all");
        }
        store_.gaps.push_back(gap);
    }

    void on_message(std::span<const std::byte> message) {
        std::array<std::uint64_t, 2> head{};
        std::memcpy(head.data(), message.data(), std::min(message.size(), sizeof head));
        const auto [life, number] = head;
        std::set<std::uint64_t>& got = store_.got[life];
        if (!lab::NumberedMessages(life).is(number, message)) {
            ledger_.verdict.fail(store_.name + " got a message that nobody has sent");
        } else if (!got.empty() && number <= *got.rbegin()) {
            ledger_.verdict.fail(store_.name + " got message " + std::to_string(number) + " of writer " +
                                 std::to_string(life) + " after " + std::to_string(*got.rbegin()));
        }
        if (!is_live_) {
            check_order(ledger_.writers.at(life).sent.at(number));
            store_.order.emplace_back(life, number);
        }
        got.insert(number);
        ledger_.count(TopicCount::kDelivered);
        store_.start = TopicStart::after(reader_->cursor());
    }

    void check_order(const TopicLedger::Sent& sent) {
        if (sent.flushed_step < store_.newest_step) {
            ledger_.verdict.fail(store_.name + " got a message after one that was offered after its flush");
        }
        store_.newest_step = std::max(store_.newest_step, sent.offered_step);
    }

    TopicLedger& ledger_;
    ReaderStore& store_;
    const bool is_live_;
    std::string end_;
    std::unique_ptr<TopicReader> reader_;
};

}  // namespace fulmar::sim
