/// A writer that opens as a gateway or a replica does, and then writes only the headers of its messages.
/// It keeps no copies and repeats nothing, so it needs a leader that stays.
/// threads: the thread of its core.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "cluster/visit_schema.h"
#include "fulmar/client.h"
#include "sequencer/order/inbox_queue.h"
#include "sequencer/order/schema.h"

namespace fulmar::perf::own_core {

class PlayedWriter {
  public:
    struct Options {
        std::string name;
        sequencer::SourceKind kind;
        std::uint16_t recipient;  ///< of a gateway's messages; 0: everybody
        std::string ingress;
        std::string egress;
        std::int32_t egress_stream;
        std::size_t size;  ///< of a message
    };
    struct Message {
        std::uint16_t to = 0;
        std::uint64_t cause = 0;
    };

    static Result<std::unique_ptr<PlayedWriter>> open(Client& client, Options options);
    explicit PlayedWriter(Options options) : options_(std::move(options)) {}

    int poll();
    /// Sends one batch. Returns false if the stream has no room.
    [[nodiscard]] bool send(std::span<const Message> messages);
    /// A replica tells the leader which index it has handled.
    void report(std::uint64_t index);

    bool is_open = false;
    std::uint16_t id = 0;
    std::uint64_t sent = 0;
    /// A gateway's inbox has brought receipts for so many messages, and so many answers.
    std::uint64_t receipts = 0;
    std::uint64_t answers = 0;
    std::string failure;

  private:
    template <class M, class Fill>
    bool post(Fill&& fill) {
        return ingress_->offer(cluster::encode_visit<M>(fill, 256)).is_ok();
    }
    void on_message(std::span<const std::byte> message);
    void on_opened();
    void on_delivery(std::span<const std::byte> bytes);

    const Options options_;
    std::unique_ptr<Subscription> egress_;
    std::unique_ptr<ExclusivePublication> ingress_;
    bool has_asked_ = false;
    std::int64_t session_ = 0;
    std::uint64_t history_high_ = 0;
    std::uint64_t history_low_ = 0;
    std::uint32_t epoch_ = 0;
    sequencer::InboxQueue inbox_;
};

}  // namespace fulmar::perf::own_core
