/// Events of a sequencer's log for tests, each behind the one before.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "fulmar/sbe/encoder.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer::test {

inline std::span<const std::byte> raw(std::string_view text) {
    return std::as_bytes(std::span(text));
}
inline std::string text_of(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

using Bytes = std::vector<std::byte>;

struct Words {
    std::string_view text;
    SourceId to = kEverybody;
    std::uint64_t cause = 0;
};

class OrderLog {
  public:
    std::uint64_t index = 0;
    std::int64_t time_ns = 1'000;  ///< of the next event

    Bytes open(std::string_view name, SourceKind kind = SourceKind::kGateway, std::uint64_t open_id = 1,
        std::string_view replica = "", std::int64_t session = 1) {
        return event<Opened>([&](auto& to) {
            to.template set<"clusterSessionId">(session)
                .template set<"openId">(open_id)
                .template set<"kind">(kind)
                .template data<"name">(name)
                .template data<"replica">(replica);
        });
    }
    Bytes gone(SourceId source, std::uint32_t epoch = 1) {
        return event<Gone>([&](auto& to) { to.template set<"source">(source).template set<"epoch">(epoch); });
    }
    Bytes halted(SourceId source, std::uint32_t epoch = 1) {
        return event<Gone>([&](auto& to) {
            to.template set<"source">(source).template set<"epoch">(epoch).template set<"reason">(
                GoneReason::kHalted);
        });
    }
    Bytes refused(SourceId source, std::uint64_t sequence, std::uint16_t count = 1,
        RefusalReason reason = RefusalReason::kMalformed) {
        return event<Refused>([&](auto& to) {
            to.template set<"source">(source)
                .template set<"sequence">(sequence)
                .template set<"count">(count)
                .template set<"epoch">(1U)
                .template set<"reason">(reason);
        });
    }
    Bytes tick() {
        return event<Tick>([](auto&) {});
    }
    Bytes state_hash(SourceId source, std::uint64_t at, std::uint64_t hash) {
        return event<StateHash>([&](auto& to) {
            to.template set<"source">(source)
                .template set<"atIndex">(at)
                .template set<"hash">(hash)
                .template set<"version">(1);
        });
    }
    /// The form that says that the hash is not one of records.
    Bytes named_hash(SourceId source, std::uint64_t at, std::uint64_t hash) {
        return event<RunningStateHash>([&](auto& to) {
            to.template set<"source">(source)
                .template set<"atIndex">(at)
                .template set<"hash">(hash)
                .template set<"version">(1);
        });
    }
    Bytes running_hash(SourceId source, std::uint64_t at, std::uint64_t hash) {
        return event<RunningStateHash>([&](auto& to) {
            to.template set<"source">(source)
                .template set<"runningIndex">(at)
                .template set<"runningHash">(hash)
                .template set<"version">(1);
        });
    }
    Bytes diverged(
        SourceId source, std::int64_t session, std::uint64_t at, std::uint64_t own, std::uint64_t logged) {
        return event<Diverged>([&](auto& to) {
            to.template set<"clusterSessionId">(session)
                .template set<"source">(source)
                .template set<"atIndex">(at)
                .template set<"own">(own)
                .template set<"logged">(logged);
        });
    }
    Bytes instruct(ControlVerb verb, std::string_view application) {
        return event<Instruction>(
            [&](auto& to) { to.template set<"verb">(verb).template data<"application">(application); });
    }
    /// A batch of these messages, whose causes are from the first one's on.
    Bytes batch(SourceId source, std::uint64_t sequence, std::initializer_list<Words> messages,
        std::uint32_t epoch = 1) {
        BatchBuilder builder(1'408);
        for (const Words& each : messages) {
            REQUIRE(builder.add(raw(each.text), each.to, each.cause));
        }
        Bytes bytes = event<Batch>(
            [&](auto& to) {
                to.template set<"sequence">(sequence)
                    .template set<"cause">(builder.cause())
                    .template set<"source">(source)
                    .template set<"count">(builder.count())
                    .template set<"epoch">(epoch);
            },
            builder.count());
        bytes.insert(bytes.end(), builder.messages().begin(), builder.messages().end());
        return bytes;
    }

  private:
    template <class M, class Fill>
    Bytes event(Fill&& fill, std::uint16_t count = 1) {
        Bytes bytes(1024);
        sbe::Encoder<M> event(bytes);
        event.template set<"leadershipTerm">(1).template set<"index">(index + 1).template set<"time">(
            time_ns);
        fill(event);
        const auto encoded = event.finish();
        REQUIRE(encoded);
        bytes.resize(encoded->size());
        index += count;
        time_ns += count;
        return bytes;
    }
};

}  // namespace fulmar::sequencer::test
