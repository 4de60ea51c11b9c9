/// Makes the events of a sequencer's log, as a leader would. threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "sequencer/order/batch.h"
#include "sequencer/order/encoded.h"

namespace fulmar::restore_test {

using Bytes = std::vector<std::byte>;

inline constexpr std::int64_t kFirstTerm = 3;
inline constexpr std::int64_t kFirstTime = 1'800'000'000'000'000'000;  // 2027-01-15T08:00:00Z

/// Each event begins at a whole microsecond after the one before.
class OrderWriter {
  public:
    [[nodiscard]] std::uint64_t index() const { return index_; }
    [[nodiscard]] std::int64_t time_ns() const { return time_ns_; }

    Bytes opened(const std::string& name, sequencer::SourceKind kind = sequencer::SourceKind::kGateway) {
        return sequencer::encoded<sequencer::Opened>(name.size(), [&](auto& event) {
            stamp(event, 1);
            event.template set<"openId">(index_).template set<"kind">(kind).template data<"name">(name);
        });
    }
    Bytes tick() {
        return sequencer::encoded<sequencer::Tick>(0, [&](auto& event) { stamp(event, 1); });
    }
    /// With a cause, the messages answer that index and the following ones.
    Bytes batch(std::uint16_t source, const std::vector<std::string>& messages, std::uint64_t cause = 0,
        std::uint16_t to = 0) {
        sequencer::BatchBuilder builder(64 * 1024);
        for (const std::string& message : messages) {
            REQUIRE(
                builder.add(std::as_bytes(std::span(message)), to, cause == 0 ? 0 : cause + builder.count()));
        }
        Bytes bytes = sequencer::encoded<sequencer::Batch>(0, [&](auto& event) {
            stamp(event, builder.count());
            event.template set<"source">(source)
                .template set<"epoch">(1U)
                .template set<"sequence">(sequences_[source] + 1)
                .template set<"count">(builder.count())
                .template set<"cause">(cause);
        });
        sequences_[source] += builder.count();
        bytes.insert(bytes.end(), builder.messages().begin(), builder.messages().end());
        return bytes;
    }

  private:
    template <class Encoder>
    void stamp(Encoder& event, std::uint16_t count) {
        const std::int64_t time_ns = index_ == 0 ? kFirstTime : time_ns_ / 1000 * 1000 + 1000;
        event.template set<"leadershipTerm">(kFirstTerm)
            .template set<"index">(index_ + 1)
            .template set<"time">(time_ns);
        index_ += count;
        time_ns_ = time_ns + count - 1;
    }

    std::uint64_t index_ = 0;
    std::int64_t time_ns_ = 0;
    std::map<std::uint16_t, std::uint64_t> sequences_;
};

}  // namespace fulmar::restore_test
