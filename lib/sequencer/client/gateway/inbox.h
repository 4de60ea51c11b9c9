/// Selects what a gateway receives from the order: its own messages, messages addressed to it or to
/// everybody, and its refusals.
/// threads: single-threaded. Nothing is allocated per message.
/// errors: error() says why the log no longer lets this gateway write.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "fulmar/application.h"
#include "fulmar/result.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sequencer.h"
#include "sequencer/application/ending.h"
#include "sequencer/order/long_answer.h"
#include "sequencer/order/own_messages.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

class Inbox {
  public:
    /// Called for an answer to the owning gateway that was too long for the log. It must not throw.
    using OnLongAnswer = std::function<void(SourceId from, const LongAnswer&)>;
    struct Owner {
        std::string name;
        SourceId id = 0;
        std::uint32_t epoch = 0;
        std::uint64_t open_id = 0;
        std::uint64_t opened_at = 0;  ///< index of the opening
        OnLongAnswer on_long_answer{};
        const std::string* why_unsent = nullptr;  ///< SourceWriter::why_unsent()
    };

    /// `from` is the first index to deliver.
    Inbox(Owner owner, std::uint64_t from)
        : owner_(std::move(owner)),
          from_(from),
          handled_(from == 0 ? owner_.opened_at : std::min(from - 1, owner_.opened_at)) {}

    /// Processes the next message of the log. Returns how often the handler was called. If the handler
    /// throws, pass the same message again: the handler then gets only the rest of the batch.
    int take(std::span<const std::byte> message, const Gateway::Handler& handler);

    /// Finds the earliest cause, up to index `until`, among the messages that take() would deliver from
    /// `message`. Returns 0 if there is none, or if the inbox has no room to remember a cause that old.
    [[nodiscard]] std::uint64_t first_cause(std::span<const std::byte> message, std::uint64_t until) const;
    /// Prepares for reading the log again from an earlier place. Messages that were delivered are not
    /// delivered again.
    void rewind();

    /// The handler has received everything up to this index. Inside the handler, that includes the present
    /// message.
    [[nodiscard]] std::uint64_t handled() const { return handled_; }
    /// The order has the owner's messages up to this number.
    [[nodiscard]] std::uint64_t sequenced() const { return sequenced_; }
    /// The number of the owner's last message that was refused because of an application. why_refused() has
    /// the reason.
    [[nodiscard]] std::uint64_t refused() const { return refused_; }
    [[nodiscard]] const std::string& why_refused() const { return why_refused_; }
    /// Inside the handler: whether the present message was sent by an application's timer.
    [[nodiscard]] bool is_of_timer() const { return is_of_timer_; }
    /// The last index that was processed.
    [[nodiscard]] std::uint64_t index() const { return index_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }

  private:
    int dispatch(
        std::uint16_t template_id, std::span<const std::byte> message, const Gateway::Handler& handler);
    [[nodiscard]] bool delivers(const Sequenced& message, bool is_own) const {
        return (is_own || selects(message)) && message.index >= from_;
    }
    [[nodiscard]] bool selects(const Sequenced& message) const {
        return message.to == owner_.id || message.to == kEverybody;
    }
    template <class M>
    int take_as(std::span<const std::byte> message, const Gateway::Handler& handler);
    int on(const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages,
        const Gateway::Handler& handler);
    int on(const sbe::Decoder<Refused>& event, std::span<const std::byte>, const Gateway::Handler& handler);
    int on(const sbe::Decoder<Opened>& event, std::span<const std::byte>, const Gateway::Handler&);
    int on(const sbe::Decoder<Gone>& event, std::span<const std::byte>, const Gateway::Handler&);
    /// Delivers a refusal for each of the owner's messages in the event. index_offset: the distance from the
    /// event's first index to the refusal's index.
    template <class M>
    int refuse(const sbe::Decoder<M>& event, std::uint64_t index_offset, const std::string& why,
        const Gateway::Handler& handler);
    void note_sequenced(std::uint32_t epoch, std::uint64_t last) {
        if (epoch == owner_.epoch) {
            sequenced_ = last;
        }
    }

    const Owner owner_;
    std::uint64_t from_;
    std::uint64_t handled_;
    std::uint16_t interrupted_at_ = 0;  ///< how many messages of an event were handled when the handler threw
    bool is_of_timer_ = false;
    OwnMessages own_;
    std::uint64_t sequenced_ = 0;
    std::uint64_t index_ = 0;
    std::optional<Ending> error_;
    std::uint64_t refused_ = 0;
    std::string why_refused_;
};

}  // namespace fulmar::sequencer
