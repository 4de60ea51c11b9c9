/// The bugs of a simulated application's builds, and the record of where they have struck.
///
/// A bug chooses its victims among the events that no replica has handled yet. So it may have been in the
/// running build all along, and it strikes again in every replay.
/// threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sequencer/order/callback.h"

namespace fulmar::sim {

enum class Harm : std::uint8_t {
    kThrows,
    kDies,
    kHangs,
    kKilledOnce,        ///< Somebody kills each replica once inside a sound call.
    kLacksMemory,       ///< Each replica dies twice inside a sound call.
    kForgets,           ///< A snapshot lacks a field.
    kAnswersOtherwise,  ///< An answer differs from process to process.
    kAnswersMore,       ///< The number of outputs does.
    kShowsDrift,        ///< A sound answer shows a part of the state that the others do not.
};

struct Bug {
    Harm harm = Harm::kThrows;
    sequencer::Callback callback = sequencer::Callback::kMessage;
    std::int64_t spares = 0;    ///< so many new events before its first victim
    std::size_t victims = 1;    ///< in a row
    std::uint32_t version = 0;  ///< It strikes only this version. 0: all.
    std::string replica{};      ///< It strikes only this replica. Empty: all.
};

class Bugs {
  public:
    struct Call {
        sequencer::Callback callback = sequencer::Callback::kNone;
        /// An event's time, a timer's deadline, or a snapshot's last input. It is 0 for the other calls.
        std::int64_t event = 0;
        std::uint32_t version = 0;
        std::string replica;
        int build = 0;
    };

    /// The newest build gets this bug.
    void add(Bug bug) { bugs_.push_back({std::move(bug), build_}); }
    /// Returns what befalls this call.
    [[nodiscard]] std::optional<Harm> strike(const Call& call);
    /// Whether the last bug has struck.
    [[nodiscard]] bool has_struck() const { return !bugs_.back().events.empty(); }

    [[nodiscard]] int newest_build() const { return build_; }
    /// Whether a bug of the newest build's own has struck. Nobody could correct it otherwise.
    [[nodiscard]] bool is_correctable() const;
    void correct() { ++build_; }

    /// Whether some build cannot get past this event.
    [[nodiscard]] bool is_poison(sequencer::Callback callback, std::int64_t event) const;
    /// Whether this replica has thrown in such a call, or has died twice in the same one.
    [[nodiscard]] bool is_witness(const std::string& replica, sequencer::Callback callback) const {
        return witnesses_.contains({replica, callback});
    }

  private:
    struct Placed {
        Bug bug;
        int build = 0;
        std::set<std::int64_t> events{};
        std::map<std::string, int> strikes{};  ///< by replica

        [[nodiscard]] bool strikes_at(const Call& call, bool is_new);
    };

    int build_ = 1;
    std::vector<Placed> bugs_;
    std::map<sequencer::Callback, std::int64_t> newest_;
    std::set<std::pair<std::string, std::int64_t>> deaths_;
    std::set<std::pair<std::string, sequencer::Callback>> witnesses_;
};

}  // namespace fulmar::sim
