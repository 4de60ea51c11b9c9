#include "perf/e2e/own_core/played_clients.h"

#include <fmt/format.h>

#include "perf/e2e/own_core/played_writer.h"
#include "perf/e2e/own_core/real_clients.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/feed.h"
#include "wire/frame.h"

namespace fulmar::perf::own_core {
namespace {

/// The application opens before all other writers, so it gets the first id.
constexpr std::uint16_t kApplicationId = 1;
constexpr int kBatchesInTurn = 64;

std::size_t messages_in_frame(const Settings& settings) {
    return (static_cast<std::size_t>(settings.mtu) - kFrameOverhead) / message_length(settings);
}

/// Number 0 is the application. A writer reaches a played leader by IPC, which saves a device.
Result<std::unique_ptr<PlayedWriter>> open_writer(const Settings& settings, Link& link, int number) {
    PlayedWriter::Options options{.name = number == 0 ? kApplicationName : fmt::format("gateway{}", number),
        .kind = number == 0 ? sequencer::SourceKind::kGroup : sequencer::SourceKind::kGateway,
        .recipient = settings.omits_answers ? std::uint16_t{0} : kApplicationId,
        .ingress = "aeron:ipc?term-length=1m",
        .egress = "aeron:ipc?term-length=1m",
        .egress_stream = 1000 + number,
        .size = static_cast<std::size_t>(settings.size)};
    if (settings.subject == "leader") {
        options.ingress =
            fmt::format("aeron:udp?endpoint={}:{}|term-length=1m", member_host(0), kIngressPort);
        options.egress = fmt::format("aeron:udp?endpoint={}:30000|term-length=1m", client_host(0));
        if (number > 0 && settings.gateways > 0) {  // With this MTU, no two frames share a packet.
            const std::size_t frame = kFrameOverhead + message_length(settings);
            options.ingress +=
                fmt::format("|mtu={}", base::align_up<std::size_t>(frame, wire::kFrameAlignment));
        }
    }
    return PlayedWriter::open(link.client(), std::move(options));
}

class PlayedGateways final : public Party {
  public:
    explicit PlayedGateways(const Run& run)
        : run_(run),
          batch_(run.settings.gateways > 0 ? 1 : messages_in_frame(run.settings),
              {.to = run.settings.omits_answers ? std::uint16_t{0} : kApplicationId}) {}

    int poll(Instant /*now*/) override {
        int work = 0;
        for (const auto& writer : writers) {
            work += writer->poll();
        }
        const std::uint64_t index = run_.slowest_index();
        if (run_.phase != Phase::kLoaded) {
            first_index_ = index;
            return work;
        }
        const std::uint64_t done = (index - first_index_) / (run_.settings.omits_answers ? 1 : 2);
        for (int i = 0; i < kBatchesInTurn && sent_ < done + open_max_;
             ++i, next_ = (next_ + 1) % writers.size()) {
            if (writers[next_]->send(batch_)) {
                sent_ += batch_.size();
                ++work;
            }
        }
        return work;
    }
    [[nodiscard]] std::string failure() const override {
        const auto failed =
            std::ranges::find_if(writers, [](const auto& each) { return !each->failure.empty(); });
        return failed == writers.end() ? "" : (*failed)->failure;
    }
    [[nodiscard]] std::string lack() const override {
        for (const auto& each : writers) {
            if (each->receipts != each->sent ||
                each->answers != (run_.settings.omits_answers ? 0 : each->sent)) {
                return fmt::format("a gateway has {} receipts and {} answers for {} requests", each->receipts,
                    each->answers, each->sent);
            }
        }
        return {};
    }

    std::vector<std::unique_ptr<PlayedWriter>> writers;

  private:
    const Run& run_;
    const std::vector<PlayedWriter::Message> batch_;
    const std::uint64_t open_max_ = open_requests(run_.settings);
    std::size_t next_ = 0;
    std::uint64_t first_index_ = 0;  // of the load
    std::uint64_t sent_ = 0;
};

class PlayedApplication final : public Party {
  public:
    PlayedApplication(const Run& run, LogWrites& log, std::unique_ptr<PlayedWriter> writer)
        : run_(run), log_(log), writer_(std::move(writer)), in_frame_(messages_in_frame(run.settings)) {
        log_.on_frames = [this](std::span<const std::byte> frames) { note_requests(frames); };
    }
    ~PlayedApplication() override { log_.on_frames = {}; }

    int poll(Instant now) override {
        int work = writer_->poll();
        const std::uint64_t committed = run_.slowest_index();
        std::span<const PlayedWriter::Message> due(answers_.begin(),
            std::ranges::upper_bound(answers_, committed, {}, &PlayedWriter::Message::cause));
        const std::size_t count = due.size();
        for (int i = 0; i < kBatchesInTurn && !due.empty(); ++i, ++work) {
            const auto batch = due.first(std::min(due.size(), in_frame_));
            if (!writer_->send(batch)) {
                break;
            }
            due = due.subspan(batch.size());
        }
        const std::uint64_t handled = due.empty() ? committed : due.front().cause - 1;
        answers_.erase(answers_.begin(), answers_.begin() + static_cast<std::ptrdiff_t>(count - due.size()));
        if (now >= report_at_ && is_open()) {
            report_at_ = now + milliseconds(1);
            writer_->report(handled);
        }
        return work;
    }
    [[nodiscard]] std::string failure() const override { return writer_->failure; }
    [[nodiscard]] bool is_open() const { return writer_->is_open; }

  private:
    void note_requests(std::span<const std::byte> frames) {
        for (std::size_t at = 0; at < frames.size();) {
            const std::int32_t length = wire::read_frame_header(&frames[at]).frame_length;
            const auto entry =
                frames.subspan(at, static_cast<std::size_t>(length)).subspan(wire::kDataHeaderLength);
            const auto batch = sbe::Decoder<sequencer::Batch>::decode(entry);
            if (batch && sequencer::first_recipient(entry) == writer_->id) {
                for (std::uint16_t i = 0; i < batch->get<"count">(); ++i) {
                    answers_.push_back({batch->get<"source">(), batch->get<"index">() + i});
                }
            }
            at += static_cast<std::size_t>(wire::align_frame(length));
        }
    }

    const Run& run_;
    LogWrites& log_;
    const std::unique_ptr<PlayedWriter> writer_;
    const std::size_t in_frame_;
    std::vector<PlayedWriter::Message> answers_;  // They are not sent yet.
    Instant report_at_;
};

class PlayedReader final : public Party {
  public:
    PlayedReader(const Run& run, std::unique_ptr<Subscription> feed) : run_(run), feed_(std::move(feed)) {}

    int poll(Instant /*now*/) override {
        return feed_->poll(
            [this](std::span<const std::byte> entry, const Header& header) {
                position_ = header.position();
                if (const auto batch = sbe::Decoder<sequencer::Batch>::decode(entry)) {
                    index_ = batch->get<"index">() + batch->get<"count">() - 1;
                }
            },
            256);
    }
    [[nodiscard]] std::string lack() const override {
        return position_ >= run_.log_end
                   ? ""
                   : fmt::format("the feed's reader has {} of {} bytes", position_, run_.log_end.load());
    }
    [[nodiscard]] std::string failure() const override {
        return run_.phase >= Phase::kLoaded && !is_connected() ? "the feed has lost its reader" : "";
    }
    [[nodiscard]] std::uint64_t index() const override { return index_; }
    [[nodiscard]] bool is_connected() const { return feed_->is_connected(); }

  private:
    const Run& run_;
    const std::unique_ptr<Subscription> feed_;
    std::int64_t position_ = 0;
    std::uint64_t index_ = UINT64_MAX;
};

}  // namespace

Status add_played_gateways(Run& run, Core& core, Link& link) {
    PlayedGateways& gateways = core.add(std::make_unique<PlayedGateways>(run));
    for (int number = 1; number <= std::max(1, run.settings.gateways); ++number) {
        FULMAR_TRY(writer, open_writer(run.settings, link, number));
        gateways.writers.push_back(std::move(writer));
        FULMAR_TRY_VOID(
            core.await("a gateway was open", [&gateways] { return gateways.writers.back()->is_open; }));
    }
    return Done{};
}

Status add_played_application(Run& run, Core& core, Link& link, LogWrites& log) {
    FULMAR_TRY(writer, open_writer(run.settings, link, 0));
    const auto& application = core.add(std::make_unique<PlayedApplication>(run, log, std::move(writer)));
    return core.await("the application was open", [&application] { return application.is_open(); });
}

Status add_played_reader(Run& run, Core& core, Link& link, int member) {
    FULMAR_TRY(feed,
        link.client().add_subscription(
            fmt::format(
                "aeron:udp?endpoint={}:30001|control={}:{}|control-mode=dynamic|cc=static|session-id={}",
                client_host(member), member_host(member), kFeedPort, sequencer::kFeedSessionId),
            sequencer::kFeedStreamId));
    const PlayedReader& reader = core.add(std::make_unique<PlayedReader>(run, std::move(feed)));
    return core.await("the feed had its reader", [&reader] { return reader.is_connected(); });
}

}  // namespace fulmar::perf::own_core
