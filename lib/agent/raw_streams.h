/// The conductor's part of raw subscriptions and publications: their logs, counters and life cycles.
///
/// A raw publication is an IPC publication that no subscription wants, and whose only reader is its outlet.
/// Its log belongs to this class, because the outlet may read it after the publication has ended.
/// threads: the conductor.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "agent/ipc_publications.h"
#include "agent/publication_links.h"
#include "agent/raw_traffic.h"
#include "agent/sign.h"
#include "agent/subscriptions.h"
#include "agent/turns.h"
#include "layout/raw_counters.h"

namespace fulmar::agent {

inline constexpr std::int32_t kRawTermLength = 4 * 1024 * 1024;

/// errors: kInvalidChannel when the resolved addresses or a key do not suit the add's direction.
[[nodiscard]] Status check_raw(const PendingAdd& add);

class RawStreams {
  public:
    RawStreams(ConductorServices& services, Subscriptions& subscriptions, IpcPublications& publications,
        PublicationLinks& links)
        : services_(services), subscriptions_(subscriptions), publications_(publications), links_(links) {}

    [[nodiscard]] std::size_t size() const { return records_.size(); }

    /// The add has its session and its log. A subscription's client is answered once the receiver serves it.
    [[nodiscard]] Status add(PendingAdd& add, ReceiveChannelEndpoint& endpoint);
    /// Advances the life cycles. Returns work done.
    int reap(Instant now);
    /// Call this after ReceiveEndpoints::drop_references().
    void shut_down();

  private:
    struct Record {
        RawStream stream;
        std::int64_t registration_id = 0;
        std::int32_t session_id = 0;
        std::int32_t stream_id = 0;
        std::string channel;
        std::int32_t datagram_max = 0;
        LogFile log;
        std::vector<std::int32_t> counter_ids;
        Duration linger;  ///< A closed publication waits so long for progress.
        Instant gives_up = Instant::never();
        std::int64_t overruns = 0;  ///< at the last look, as is the next
        std::int64_t dropped = 0;
        std::int64_t missed = 0;
        std::uint64_t too_long = 0;  ///< for its port
        std::uint64_t gaps = 0;      ///< in the loss report, as is the next
        std::int64_t reported = 0;
        std::int64_t sent = 0;  ///< the outlet's position
        std::int64_t produced = 0;
        bool is_damaged = false;
        bool is_removing = false;
    };

    [[nodiscard]] Status make_image(PendingAdd& add, Record& record);
    [[nodiscard]] Status make_outlet(PendingAdd& add, Record& record);
    observe::Counter add_counter(
        const PendingAdd& add, Record& record, std::int32_t type, std::string_view name);
    [[nodiscard]] Status check_counters(const Record& record) const;
    void tell_receiver(ReceiverCommand::Kind kind, Record& record);
    [[nodiscard]] bool announce(const Record& record);
    void show_losses(Instant now, Record& record);
    void show_missed(Instant now, Record& record);
    void watch_outlet(Instant now, Record& record, transport::IpcPublication& publication);
    [[nodiscard]] bool is_over(Instant now, Record& record);

    static constexpr Duration kShownFor = seconds(10);

    ConductorServices& services_;
    Subscriptions& subscriptions_;
    IpcPublications& publications_;
    PublicationLinks& links_;
    std::vector<std::unique_ptr<Record>> records_;
    std::vector<const Record*> unanswered_;
    Turns turns_;
    Sign overrun_{
        layout::counter_type::kRawOverrunPort, "UDP port of a raw subscription that overruns", kShownFor};
    Sign dropped_{
        layout::counter_type::kRawDroppedPort, "UDP port of a raw channel that drops messages", kShownFor};
    Sign missed_{layout::counter_type::kRawMissedPort, "UDP port of a raw subscription that misses packets",
        kShownFor};
    Sign damaged_{layout::counter_type::kRawDamagedPort, "UDP port of a damaged raw publication", kShownFor};
};

}  // namespace fulmar::agent
