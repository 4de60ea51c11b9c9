/// A leader's sessions and ingress without a cluster. Its log is a stream in shared memory, and whatever it
/// appends is committed at once. Sessions are opened by hand. It runs on heap memory and a virtual clock.
/// threads: one.
#pragma once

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

class SessionScene {
  public:
    static constexpr std::int32_t kLogStream = 100;
    static constexpr std::int32_t kEgressStream = 200;

    explicit SessionScene(MemberOptions with = {})
        : options(std::move(with)), driver_(world_.make_driver(0)), client_(connect_client()) {
        log_out_ = client_->add_exclusive_publication("aeron:ipc", kLogStream).value();
        log_in_ = client_->add_subscription("aeron:ipc", kLogStream).value();
        lead(1);
        run(milliseconds(10));
    }
    virtual ~SessionScene() = default;

    MemberOptions options;
    std::vector<Bytes> log;
    std::int64_t log_end = 0;  ///< the position up to which the log is applied
    bool is_suspended = false;

    void lead(raft::Term term) {
        appender_.open(*log_out_, term);
        leadership_ = {term, 0, true};
        SessionTable open(SessionTable::Limits{});
        for (SessionId id = 1; id < next_session_; ++id) {
            REQUIRE((sessions_.find(id) == nullptr || open.open({.id = id}, 0)));
        }
        sessions_.lead(term, open, now());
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
        on_session_end(session);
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

    /// How many messages of type M a client has received since the last call.
    template <class M>
    std::size_t heard(SessionId session) {
        auto& received = egress_.at(session).received;
        return std::erase_if(received, [](const Bytes& each) {
            const auto header = sbe::read_header<typename M::Schema>(each);
            return header && header->template_id == M::kId;
        });
    }
    /// The last message of type M that a client has received.
    template <class M>
    sbe::Decoder<M> last(SessionId session) {
        const auto found = last_of<M>(session);
        REQUIRE_MESSAGE(found, "the client has received no such message");
        return *found;
    }
    /// The same, or nothing. It is valid until the next call.
    template <class M>
    std::optional<sbe::Decoder<M>> last_of(SessionId session) {
        auto& received = egress_.at(session).received;
        for (last_.clear(); !received.empty() && last_.empty(); received.pop_back()) {
            if (sbe::Decoder<M>::decode(received.back())) {
                last_ = received.back();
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

  protected:
    // Hooks for a scene that puts a layer on top.
    virtual void on_logged(std::span<const std::byte> /*entry*/, std::int64_t /*position*/) {}
    virtual void on_session_end(SessionId /*session*/) {}
    /// Runs in each step, between the log and the clients' messages.
    virtual void before_ingress() {}

    void install(Layer& layer) { ingress_.install(layer); }
    [[nodiscard]] LogAppender& appender() { return appender_; }
    [[nodiscard]] const Leadership& leadership() const { return leadership_; }

  private:
    struct Egress {
        std::unique_ptr<Subscription> stream;
        std::vector<Bytes> received;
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
            log.emplace_back(message.begin(), message.end());
            log_end = header.position();
            on_logged(message, log_end);
        });
        while (log_in_->poll(take, 100) > 0) {
        }
        before_ingress();
        (void)ingress_.poll(now(), leadership_, is_suspended);
        (void)sessions_.poll(now());
        for (auto& [id, egress] : egress_) {
            FragmentAssembler hear(
                [&received = egress.received](std::span<const std::byte> message, const Header&) {
                    received.emplace_back(message.begin(), message.end());
                });
            egress.stream->poll(hear, 100);
        }
    }

    agent::World world_;
    std::unique_ptr<agent::DriverCore> driver_;
    std::unique_ptr<Client> client_;
    std::unique_ptr<ExclusivePublication> log_out_;
    std::unique_ptr<Subscription> log_in_;
    LogAppender appender_;
    EgressStreams streams_{options, *client_};
    ClientSessions sessions_{options, streams_, appender_};
    Leadership leadership_;
    SessionId next_session_ = 1;
    std::map<SessionId, Egress> egress_;
    std::map<SessionId, std::unique_ptr<ExclusivePublication>> ingress_streams_;
    Bytes last_;
    ClientConnects connects_{options, streams_, appender_};
    PendingReads reads_;
    Ingress ingress_{options, *client_, connects_, sessions_, appender_, reads_};
};

}  // namespace fulmar::cluster::test
