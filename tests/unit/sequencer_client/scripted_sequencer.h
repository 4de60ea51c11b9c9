/// The scripted cluster as a sequencer: its members share one log, judged by the real order, so that whatever
/// one has taken the next leader knows. threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sequencer/order/batch.h"
#include "sequencer/order/inbox_schema.h"
#include "sequencer/order/leader_order.h"
#include "sequencer/order/order_state.h"
#include "tests/unit/cluster_client/scripted_cluster.h"

namespace fulmar::sequencer::test {

using cluster_client::test::Heard;
using cluster_client::test::Stage;

class ScriptedSequencer {
  public:
    explicit ScriptedSequencer(Stage& stage) : stage_(stage) {
        stage.cluster.script = [this](const Heard& message) { return hear(message); };
    }

    std::vector<std::vector<std::byte>> log;
    OrderState order;
    bool is_deaf = false;  ///< whatever comes is lost
    bool is_mute = false;  ///< it takes messages and says nothing

    /// Another member leads, which begins with what is applied.
    void elect(std::size_t member) {
        stage_.cluster.elect(member);
        leader_.emplace(order);
    }
    /// What the sources wrote, in order: "name: text".
    [[nodiscard]] std::vector<std::string> texts() const {
        std::vector<std::string> texts;
        for (const auto& event : log) {
            const auto batch = sbe::Decoder<Batch>::decode(event);
            if (!batch) {
                continue;
            }
            BatchReader reader{std::span(event).subspan(batch->encoded_length())};
            while (const auto message = reader.next()) {
                texts.push_back(order.find(batch->get<"source">())->name + ": " +
                                cluster_client::test::text_of(message->bytes));
            }
        }
        return texts;
    }
    template <class M>
    [[nodiscard]] std::size_t count() const {
        return static_cast<std::size_t>(std::count_if(log.begin(), log.end(), [](const auto& event) {
            return sbe::read_header<SequencerSchema>(event)->template_id == M::kId;
        }));
    }
    void tell_progress(const SourceState& source) {
        for (const Writer& writer : source.writers) {
            if (stage_.cluster.sessions.find(writer.session) == nullptr || is_mute) {
                continue;
            }
            stage_.cluster.send<Progress>(writer.session, [&](auto& progress) {
                progress.template set<"leadershipTerm">(stage_.cluster.term)
                    .template set<"clusterSessionId">(writer.session)
                    .template set<"source">(source.id)
                    .template set<"epoch">(source.epoch)
                    .template set<"next">(leader_->next(source.id))
                    .template set<"sequenced">(source.sequence);
            });
        }
    }

    /// The log says that a source's writers are gone.
    void give_up(const SourceState& source) {
        std::vector<std::byte> event(sbe::encoded_length<Gone>);
        sbe::Encoder<Gone> gone(event);
        gone.set<"source">(source.id).set<"epoch">(source.epoch);
        REQUIRE(gone.finish());
        append(std::move(event), 1);
        REQUIRE(order.apply(*sbe::Decoder<Gone>::decode(log.back())));
        leader_->on_gone(source.id);
    }

  private:
    bool hear(const Heard& message) {
        if (!sbe::read_header<SequencerSchema>(message.bytes)) {
            return false;
        }
        if (message.member != stage_.cluster.leader || is_deaf) {
            return true;
        }
        if (!leader_) {
            leader_.emplace(order);
        }
        if (message.is<Opened>()) {
            on_opening(message);
        } else if (message.is<BatchRequest>()) {
            on_batch(message);
        }
        return true;
    }
    Stamp append(std::vector<std::byte> event, std::uint16_t count) {
        const Stamp stamp = leader_->stamp(stage_.now().ns);
        constexpr std::size_t kBlock = sbe::header_length<Batch>;
        base::store_le(event.data(), kBlock + sbe::offset_of<Batch, "index">, stamp.index);
        base::store_le(event.data(), kBlock + sbe::offset_of<Batch, "time">, stamp.time_ns);
        leader_->on_appended(stamp, count);
        log.push_back(std::move(event));
        return stamp;
    }
    void on_opening(const Heard& message) {
        append(message.bytes, 1);
        const SourceState* source = nullptr;
        const auto opened = sbe::Decoder<Opened>::decode(log.back());
        REQUIRE(order.apply(*opened, source));
        leader_->on_opened(*source);
        const auto session = opened->get<"clusterSessionId">();
        if (stage_.cluster.sessions.find(session) == nullptr || is_mute) {
            return;
        }
        stage_.cluster.send<InboxOffer>(session, [&](auto& offer) {
            offer.template set<"clusterSessionId">(session)
                .template set<"openId">(opened->get<"openId">())
                .template set<"logTermLength">(1 << 20)
                .template data<"name">("");
        });
        stage_.cluster.send<OpenAnswer>(session, [&](auto& answer) {
            answer.template set<"clusterSessionId">(session)
                .template set<"openId">(opened->get<"openId">())
                .template set<"source">(source->id)
                .template set<"epoch">(source->epoch)
                .template set<"sequence">(source->sequence)
                .template set<"previous">(source->previous)
                .template set<"previousIndex">(source->previous_index)
                .template set<"index">(order.index())
                .template set<"position">(std::int64_t{64} * static_cast<std::int64_t>(log.size()));
        });
    }
    void on_batch(const Heard& message) {
        const auto batch = message.as<BatchRequest>();
        const SourceId source = batch.get<"source">();
        const std::uint16_t count = batch.get<"count">();
        CHECK(is_sound(std::span(message.bytes).subspan(batch.encoded_length()), count));
        const auto judged = leader_->judge(source, batch.get<"epoch">(), batch.get<"sequence">(), count);
        if (judged.verdict == LeaderOrder::Verdict::kTake) {
            std::vector<std::byte> event = message.bytes;
            BatchReader reader{std::span(message.bytes).subspan(batch.encoded_length())};
            for (std::uint16_t i = 0; i < judged.known; ++i) {
                (void)reader.next();
            }
            const auto rest = reader.rest();
            event.resize(kBatchHeader);
            event.insert(event.end(), rest.begin(), rest.end());
            const auto taken = static_cast<std::uint16_t>(count - judged.known);
            constexpr std::size_t kBlock = sbe::header_length<Batch>;
            base::store_le(event.data(), kBlock + sbe::offset_of<Batch, "sequence">,
                batch.get<"sequence">() + judged.known);
            base::store_le(event.data(), kBlock + sbe::offset_of<Batch, "count">, taken);
            append(std::move(event), taken);
            leader_->on_taken(source, taken);
            REQUIRE(order.apply(*sbe::Decoder<Batch>::decode(log.back())));
        }
        if (judged.verdict != LeaderOrder::Verdict::kClosed) {
            tell_progress(*order.find(source));
        }
    }

    Stage& stage_;
    std::optional<LeaderOrder> leader_;
};

}  // namespace fulmar::sequencer::test
