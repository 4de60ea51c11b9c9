/// A gateway step by step: its way into the order, and what it reads of it. Whoever may not wait drives this
/// itself.
/// threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "fulmar/sequencer.h"
#include "sequencer/application/ending.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/inbox.h"
#include "sequencer/client/process_counters.h"
#include "sequencer/client/source_writer.h"
#include "sequencer/order/outbox.h"

namespace fulmar {

class Gateway::Core {
  public:
    Core(Client& client, GatewayOptions options);

    /// Waits until begin() is done, for connect_timeout at most.
    [[nodiscard]] Result<Done, sequencer::Ending> await_opening();
    /// True once the source is open and the feed has come; before that, nothing else is called.
    [[nodiscard]] bool begin(Instant now);
    /// What begin() waits for.
    [[nodiscard]] std::string step() const;

    SendResult send(std::span<const std::byte> message);
    /// Returns how many batches left.
    int flush();
    int poll(Instant now, const Handler& handler);

    [[nodiscard]] const Previous& previous() const { return previous_; }
    [[nodiscard]] const sequencer::SourceWriter& writer() const { return writer_; }
    [[nodiscard]] std::uint64_t open_messages() const { return outbox_.size(); }
    [[nodiscard]] const std::optional<Error>& error() const { return writer_.error(); }

  private:
    static constexpr int kMessagesPerPoll = 64;
    /// About what fills a frame: to look for full ones with each message would cost more than to write it.
    static constexpr std::size_t kGatheredMax = 1'300;

    Client& client_;
    const GatewayOptions options_;
    sequencer::Outbox outbox_{false};
    std::size_t gathered_ = 0;  ///< bytes since the writer was told to send
    sequencer::SourceWriter writer_;
    std::optional<sequencer::Inbox> inbox_;
    std::optional<sequencer::FeedReader> feed_;
    std::optional<sequencer::ProcessCounters> counters_;
    Previous previous_;
};

}  // namespace fulmar
