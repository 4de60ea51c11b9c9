/// A sequencer's leader without a cluster, on top of a SessionScene.
/// threads: one.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sequencer/leader/leader.h"
#include "sequencer/leader/order_layer.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/schema.h"
#include "tests/unit/cluster_member/session_scene.h"

namespace fulmar::sequencer::test {

using cluster::MemberOptions;
using cluster::SessionId;
using cluster::test::Bytes;
using cluster::test::bytes_of;
using cluster::test::encode;

/// A writer of a source, or somebody who pretends to be one.
struct TestWriter {
    SessionId session = 0;
    SourceId source = 0;
    std::uint32_t epoch = 0;
};

class LeaderScene : public cluster::test::SessionScene {
  public:
    explicit LeaderScene(MemberOptions member = {}) : SessionScene(std::move(member)) {
        install(layer_);
        run(milliseconds(10));
    }

    LeaderOptions leader_options{.queue_time = {}};  ///< Most scenes have replicas that handle nothing.
    OrderState applied;
    Leader leader{leader_options, sessions(), appender(), applied};

    /// Hands a message straight to the leader.
    ControlledAction say(std::span<const std::byte> message);
    ControlledAction say_open(SessionId session, std::string_view name, std::uint64_t open_id,
        SourceKind kind = SourceKind::kGateway, std::string_view replica = "") {
        return say(encode<Opened>([&](auto& opened) {
            opened.template set<"clusterSessionId">(session)
                .template set<"openId">(open_id)
                .template set<"kind">(kind);
            opened.template data<"name">(name);
            opened.template data<"replica">(replica);
        }));
    }
    /// A writer that the log has opened.
    TestWriter open(std::string_view name, SourceKind kind = SourceKind::kGateway,
        std::string_view replica = "", std::string_view principal = "") {
        const SessionId session = connect(principal);
        REQUIRE(say_open(session, name, ++last_open_id_, kind, replica) == ControlledAction::kContinue);
        run(milliseconds(2));
        const SourceState* source = applied.find(name);
        REQUIRE(source != nullptr);
        REQUIRE(heard<OpenAnswer>(session) == 1);
        return {session, source->id, source->epoch};
    }
    /// Its messages, from this number on. `cause`: the index that the first one answers; each answers the
    /// next.
    ControlledAction write(const TestWriter& writer, std::uint64_t sequence,
        const std::vector<std::string>& texts, std::uint64_t cause = 0) {
        BatchBuilder builder(60'000);
        std::uint64_t answered = cause;
        for (const std::string& text : texts) {
            REQUIRE(builder.add(bytes_of(text), 0, answered));
            answered += cause == 0 ? 0 : 1;
        }
        return write_raw(writer, sequence, builder.count(), builder.messages(), cause);
    }
    ControlledAction write_raw(const TestWriter& writer, std::uint64_t sequence, std::uint16_t count,
        std::span<const std::byte> messages, std::uint64_t cause = 0) {
        return say(batch_of(writer, sequence, count, messages, cause));
    }
    using SessionScene::offer;
    /// A batch of one message, by way of the writer's stream.
    void offer(const TestWriter& writer, std::uint64_t sequence, std::string_view text) {
        BatchBuilder builder(1000);
        REQUIRE(builder.add(bytes_of(text), 0, 0));
        offer(writer.session, batch_of(writer, sequence, 1, builder.messages(), 0));
    }
    static Bytes batch_of(const TestWriter& writer, std::uint64_t sequence, std::uint16_t count,
        std::span<const std::byte> messages, std::uint64_t cause) {
        return encode<BatchRequest>(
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
    void report(const TestWriter& replica, std::uint64_t handled) {
        REQUIRE(say(encode<Report>([&](auto& report) {
            report.template set<"clusterSessionId">(replica.session)
                .template set<"source">(replica.source)
                .template set<"applied">(handled);
        })) == ControlledAction::kContinue);
    }

    /// What the order has of all writers: "name: text", and "name refused COUNT: why".
    [[nodiscard]] std::vector<std::string> texts() const;

  private:
    /// Takes the messages that were offered to a stream.
    class IngressLayer final : public OrderLayer {
      public:
        explicit IngressLayer(LeaderScene& scene) : scene_(scene) {}
        std::optional<ControlledAction> on_ingress(
            std::span<const std::byte> message, const LinkPeer* /*peer*/, Instant /*now*/) override {
            return scene_.say(message);
        }

      private:
        LeaderScene& scene_;
    };

    void on_logged(std::span<const std::byte> entry, std::int64_t position) override;
    void on_session_end(SessionId session) override { applied.on_session_end(session); }
    void before_ingress() override { leader.poll(now(), leadership()); }

    IngressLayer layer_{*this};
    std::uint64_t last_open_id_ = 0;
};

}  // namespace fulmar::sequencer::test
