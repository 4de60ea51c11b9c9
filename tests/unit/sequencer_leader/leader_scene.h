/// A sequencer's leader without a cluster: its log is a stream of shared memory, and what it says there is
/// committed at once. Writers are sessions that were opened by hand. On heap memory and a virtual clock.
/// threads: one.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "cluster_member/client_sessions.h"
#include "cluster_member/ingress.h"
#include "cluster_member/log_appender.h"
#include "fulmar/fragment_assembler.h"
#include "sequencer/leader/control_requests.h"
#include "sequencer/leader/leader.h"
#include "sequencer/leader/order_layer.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/schema.h"
#include "tests/unit/agent/driver_harness.h"

namespace fulmar::cluster::test {

using Bytes = std::vector<std::byte>;

inline Bytes bytes_of(std::string_view text) {
    const auto bytes = std::as_bytes(std::span(text));
    return {bytes.begin(), bytes.end()};
}

/// A message of type M, with what follows its block.
template <class M, class Fill>
Bytes encode(Fill&& fill, std::span<const std::byte> rest = {}) {
    Bytes buffer(4096);
    sbe::Encoder<M> encoder(buffer);
    fill(encoder);
    const auto encoded = encoder.finish();
    REQUIRE(encoded);
    buffer.resize(encoded->size());
    buffer.insert(buffer.end(), rest.begin(), rest.end());
    return buffer;
}

/// A writer of a source, or somebody who pretends to be one.
struct DeskWriter {
    SessionId session = 0;
    SourceId source = 0;
    std::uint32_t epoch = 0;
};

class DeskScene {
  public:
    static constexpr std::int32_t kLogStream = 100;
    static constexpr std::int32_t kEgressStream = 200;

    explicit DeskScene(MemberOptions with = {})
        : options(std::move(with)), driver_(world_.make_driver(0)), client_(connect_client()) {
        log_out_ = client_->add_exclusive_publication("aeron:ipc", kLogStream).value();
        log_in_ = client_->add_subscription("aeron:ipc", kLogStream).value();
        ingress_.install(writers_);
        lead(1);
        run(milliseconds(10));
    }

    MemberOptions options;
    sequencer::LeaderOptions leader_options;
    sequencer::OrderState applied;
    std::vector<Bytes> log;
    std::int64_t log_end = 0;  ///< of the log, as far as it is applied
    bool is_suspended = false;

    void lead(raft::Term term) {
        appender_.open(*log_out_, term);
        leadership_ = {term, 0, true};
    }
    void follow() { leadership_.is_ours = false; }

    /// A client's session, open and heard.
    SessionId connect(std::string_view principal = "") {
        const SessionId id = next_session_++;
        const auto stream = static_cast<std::int32_t>(kEgressStream + id);
        egress_[id].stream = client_->add_subscription("aeron:ipc", stream).value();
        sessions_.open({.opening = {.id = id,
                            .response_stream_id = stream,
                            .response_channel = "aeron:ipc",
                            .principal = bytes_of(principal)}},
            nullptr, now());
        run(milliseconds(5));
        return id;
    }
    /// The log has closed it.
    void disconnect(SessionId session) {
        sessions_.close(session, CloseReason::kTimeout);
        applied.on_session_end(session);
    }

    /// The client's process has died, and its driver has noticed.
    void stop_listening(SessionId session) { egress_.erase(session); }
    /// Puts a message into a client's stream, from which the leader takes it when it can.
    void offer(SessionId session, std::span<const std::byte> message) {
        auto& stream = ingress_streams_[session];
        if (stream == nullptr) {
            stream = client_->add_exclusive_publication("aeron:ipc", options.ingress_stream_id).value();
            run(milliseconds(5));
        }
        REQUIRE(stream->offer(message).is_ok());
    }
    /// The member's process stands still.
    void freeze(Duration duration) { world_.clock.advance(duration); }
    [[nodiscard]] Client& client() { return *client_; }
    [[nodiscard]] ClientSessions& sessions() { return sessions_; }

    ControlledAction say(std::span<const std::byte> message) {
        switch (sbe::read_header<sequencer::SequencerSchema>(message)->template_id) {
            case sequencer::ControlRequest::kId:
                return sequencer::obey(message, {options, sessions_, desk, now()});
            case sequencer::BatchRequest::kId: return desk.on_batch(message, is_suspended, now());
            default: return desk.on_message(message, now());
        }
    }
    ControlledAction say_open(SessionId session, std::string_view name, std::uint64_t open_id,
        sequencer::SourceKind kind = sequencer::SourceKind::kGateway, std::string_view replica = "") {
        return say(encode<sequencer::Opened>([&](auto& opened) {
            opened.template set<"clusterSessionId">(session)
                .template set<"openId">(open_id)
                .template set<"kind">(kind);
            opened.template data<"name">(name);
            opened.template data<"replica">(replica);
        }));
    }
    /// A writer that the log has opened.
    DeskWriter open(std::string_view name, sequencer::SourceKind kind = sequencer::SourceKind::kGateway,
        std::string_view replica = "", std::string_view principal = "") {
        const SessionId session = connect(principal);
        REQUIRE(say_open(session, name, ++last_open_id_, kind, replica) == ControlledAction::kContinue);
        run(milliseconds(2));
        const sequencer::SourceState* source = applied.find(name);
        REQUIRE(source != nullptr);
        REQUIRE(heard<sequencer::OpenAnswer>(session) == 1);
        return {session, source->id, source->epoch};
    }
    /// Its messages, from this number on. `cause`: the index that the first one answers; each answers the
    /// next.
    ControlledAction write(const DeskWriter& writer, std::uint64_t sequence,
        const std::vector<std::string>& texts, std::uint64_t cause = 0) {
        sequencer::BatchBuilder builder(60'000);
        std::uint64_t answered = cause;
        for (const std::string& text : texts) {
            REQUIRE(builder.add(bytes_of(text), 0, answered));
            answered += cause == 0 ? 0 : 1;
        }
        return write_raw(writer, sequence, builder.count(), builder.messages(), cause);
    }
    ControlledAction write_raw(const DeskWriter& writer, std::uint64_t sequence, std::uint16_t count,
        std::span<const std::byte> messages, std::uint64_t cause = 0) {
        return say(batch_of(writer, sequence, count, messages, cause));
    }
    /// A batch of one message, by way of the writer's stream.
    void offer(const DeskWriter& writer, std::uint64_t sequence, std::string_view text) {
        sequencer::BatchBuilder builder(1000);
        REQUIRE(builder.add(bytes_of(text), 0, 0));
        offer(writer.session, batch_of(writer, sequence, 1, builder.messages(), 0));
    }
    static Bytes batch_of(const DeskWriter& writer, std::uint64_t sequence, std::uint16_t count,
        std::span<const std::byte> messages, std::uint64_t cause) {
        return encode<sequencer::BatchRequest>(
            [&](auto& batch) {
                batch.template set<"clusterSessionId">(writer.session)
                    .template set<"sequence">(sequence)
                    .template set<"cause">(cause)
                    .template set<"source">(writer.source)
                    .template set<"count">(count)
                    .template set<"epoch">(writer.epoch);
            },
            messages);
    }
    void report(const DeskWriter& replica, std::uint64_t handled) {
        REQUIRE(say(encode<sequencer::Report>([&](auto& report) {
            report.template set<"clusterSessionId">(replica.session)
                .template set<"source">(replica.source)
                .template set<"applied">(handled);
        })) == ControlledAction::kContinue);
    }

    /// What the order has of all writers: "name: text", and "name refused COUNT: why".
    [[nodiscard]] std::vector<std::string> texts() const;

    /// How many messages of type M a client was told since this was asked last.
    template <class M>
    std::size_t heard(SessionId session) {
        auto& told = egress_.at(session).told;
        return std::erase_if(told, [](const Bytes& each) {
            const auto header = sbe::read_header<typename M::Schema>(each);
            return header && header->template_id == M::kId;
        });
    }
    /// The last message of type M that a client was told.
    template <class M>
    sbe::Decoder<M> last(SessionId session) {
        const auto found = last_of<M>(session);
        REQUIRE_MESSAGE(found, "the client was told nothing of the kind");
        return *found;
    }
    /// The same, or nothing. It is there until this is asked again.
    template <class M>
    std::optional<sbe::Decoder<M>> last_of(SessionId session) {
        auto& told = egress_.at(session).told;
        for (last_.clear(); !told.empty() && last_.empty(); told.pop_back()) {
            if (sbe::Decoder<M>::decode(told.back())) {
                last_ = told.back();
            }
        }
        return last_.empty() ? std::nullopt : std::optional(*sbe::Decoder<M>::decode(last_));
    }
    /// What follows the block of the message that last() has returned.
    template <class M>
    [[nodiscard]] std::string rest_of_last() const {
        return {reinterpret_cast<const char*>(last_.data()) + sbe::encoded_length<M>,
            last_.size() - sbe::encoded_length<M>};
    }
    [[nodiscard]] bool is_open(SessionId session) {
        const ClientSessions::Session* found = sessions_.find(session);
        return found != nullptr && !found->is_ending;
    }
    /// Why the cluster ends a client's session; empty: it does not.
    [[nodiscard]] std::string end_of(SessionId session) {
        const ClientSessions::Session* found = sessions_.find(session);
        return found != nullptr && found->is_ending ? found->detail : "";
    }

    void run(Duration duration) {
        for (const Instant end = now() + duration; now() < end;) {
            step();
        }
    }
    [[nodiscard]] Instant now() { return world_.clock.now(); }

  private:
    struct Egress {
        std::unique_ptr<Subscription> stream;
        std::vector<Bytes> told;
    };

    std::unique_ptr<Client> connect_client() {
        ClientOptions made;
        made.dir = "/driver0";
        made.on_wait = [this] {
            world_.clock.advance(milliseconds(1));
            driver_->poll_inline(world_.clock.now());
        };
        driver_->poll_inline(world_.clock.now());
        auto client = Client::try_connect(std::move(made), {&world_.memory, &world_.clock});
        REQUIRE_MESSAGE(client, (client ? "" : client.error().message));
        return std::move(*client);
    }
    void step() {
        world_.clock.advance(microseconds(500));
        driver_->poll_inline(now());
        client_->poll();
        appender_.set_time(now().ns);
        FragmentAssembler take([this](std::span<const std::byte> message, const Header& header) {
            apply(message, header.position());
        });
        while (log_in_->poll(take, 100) > 0) {
        }
        desk.poll(now(), leadership_);
        (void)ingress_.poll(now(), leadership_, is_suspended);
        (void)sessions_.poll(now());
        for (auto& [id, egress] : egress_) {
            FragmentAssembler hear([&told = egress.told](std::span<const std::byte> message, const Header&) {
                told.emplace_back(message.begin(), message.end());
            });
            egress.stream->poll(hear, 100);
        }
    }
    void apply(std::span<const std::byte> message, std::int64_t position);

    agent::World world_;
    std::unique_ptr<agent::DriverCore> driver_;
    std::unique_ptr<Client> client_;
    std::unique_ptr<ExclusivePublication> log_out_;
    std::unique_ptr<Subscription> log_in_;
    LogAppender appender_;
    ClientSessions sessions_{options, *client_, appender_};
    Leadership leadership_;
    SessionId next_session_ = 1;
    std::uint64_t last_open_id_ = 0;
    std::map<SessionId, Egress> egress_;
    std::map<SessionId, std::unique_ptr<ExclusivePublication>> ingress_streams_;
    Bytes last_;

  public:
    sequencer::Leader desk{leader_options, sessions_, appender_, applied};

  private:
    ClientConnects connects_{options, *client_, appender_};
    PendingReads reads_;
    Ingress ingress_{options, *client_, connects_, sessions_, appender_, reads_};

    /// Takes what writers offer to the leader, as a member's SequencerLayer does.
    struct Writers final : sequencer::OrderLayer {
        explicit Writers(DeskScene& of) : scene(of) {}
        std::optional<ControlledAction> on_ingress(std::span<const std::byte> message, Instant) override {
            return scene.say(message);
        }
        DeskScene& scene;
    } writers_{*this};
};

}  // namespace fulmar::cluster::test
