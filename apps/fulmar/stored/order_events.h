/// Turns the messages of a sequencer's log into events for people: one for each index, with sources' names.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cluster/command_record.h"
#include "fulmar/application.h"
#include "fulmar/result.h"

namespace fulmar::cli {

struct OrderEvent {
    struct Detail {
        std::string_view key;
        std::variant<std::uint64_t, std::string> value;
    };

    std::uint64_t index = 0;
    std::int64_t time_ns = 0;
    std::string_view kind;
    /// The writer, or the application that an operator instructs. It is empty for a tick.
    std::string source;
    std::uint64_t cause = 0;
    std::vector<Detail> details;
    std::optional<std::span<const std::byte>> bytes;  ///< Only a message has them.
    std::vector<std::string> subjects{};              ///< the names that its note or its command is about
    /// These three are valid only for a message.
    SourceId from = 0;
    SourceId to = 0;
    bool is_of_timer = false;  ///< Its cause is then only the index at which the timer was due.
};

class OrderEvents {
  public:
    /// The event ends with the call.
    using Taker = std::function<void(const OrderEvent& event)>;

    /// Takes the names of the sources 1, 2, 3 ... They may come from a later place than the next message,
    /// since a source keeps its id and its name for ever.
    void set_names(std::vector<std::string> names) { names_ = std::move(names); }
    /// Some openings were missed, so the id of a new source is not known from here on.
    void stop_naming() { is_naming_ = false; }
    [[nodiscard]] bool knows(std::string_view name) const;

    /// Calls `taker` for each index in a message of the log. An entry without an index, such as a
    /// registration, becomes the detail `note` of the next event.
    /// The record of a command goes to the next tick that has no note. The leader appends one for each.
    /// errors: the message is a sequencer's event that this program cannot read.
    [[nodiscard]] Status take(std::span<const std::byte> message, const Taker& taker);

  private:
    class Describer;

    [[nodiscard]] std::string name(SourceId id) const;

    std::vector<std::string> names_;
    bool is_naming_ = true;
    std::string note_;
    std::vector<std::string> subjects_;           // of the note
    std::deque<cluster::CommandRecord> records_;  // They wait for their ticks.
    OrderEvent event_;
};

}  // namespace fulmar::cli
