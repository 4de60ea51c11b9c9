/// How far a sender may go where the slowest of several receivers decides: all of them, or those with a tag.
/// Or the slowest of a quorum: so many receivers make the stream go on, whoever they are, and the others keep
/// up or are left behind. Or nobody: a free sender goes on, and who does not keep up is left behind.
///
/// A receiver that joins must not have consumed less than the group's slowest by more than a window, so that
/// nobody who comes late holds everybody up; one that falls silent leaves the group.
/// threads: the sender agent.  Bound: kReceiversMax; further receivers get data and are not waited for.
/// source: Aeron min and tagged flow control; a quorum and a free sender are ours.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "fulmar/time.h"
#include "observe/counters.h"
#include "wire/frame.h"

namespace fulmar::transport {

class GroupFlowControl {
  public:
    static constexpr std::size_t kReceiversMax = 64;
    /// The limit of a free sender, from its first receiver on.
    static constexpr std::int64_t kNoLimit = INT64_MAX;

    struct Options {
        std::optional<std::int64_t> tag;  ///< only receivers that show it are waited for; nothing: all are
        std::int32_t size_min = 0;        ///< fewer than that are no group: the sender stays where it is
        bool is_quorum = false;           ///< size_min receivers, at least one, are waited for, and no more
        bool is_free = false;             ///< receivers are counted, and none is waited for
        Duration receiver_timeout = seconds(5);
        observe::Counter receivers;  ///< shows how many there are
    };

    explicit GroupFlowControl(const Options& options) : options_(options) {}

    /// Each answers the sender's limit, at least `limit`.
    [[nodiscard]] std::int64_t on_status_message(
        Instant now, const wire::StatusMessage& message, std::int64_t position, std::int64_t limit);
    [[nodiscard]] std::int64_t on_idle(Instant now, std::int64_t limit);

    /// A setup was asked for: if who asked is one to wait for, it is about to join here, and must not be run
    /// away from. A quorum waits for no more than it has.
    void on_setup(Instant now, const wire::StatusMessage& request, std::int64_t limit);
    void remove(std::int64_t receiver_id);
    /// We did not listen for that long: nobody was silent meanwhile.
    void forgive(Duration silence);

    [[nodiscard]] bool has_required_receivers() const {
        return count_ >= static_cast<std::size_t>(options_.size_min);
    }
    [[nodiscard]] std::optional<std::int64_t> tag() const { return options_.tag; }
    [[nodiscard]] bool is_quorum() const { return options_.is_quorum; }
    [[nodiscard]] bool is_free() const { return options_.is_free; }
    [[nodiscard]] std::size_t size() const { return count_; }

  private:
    struct Receiver {
        std::int64_t id = 0;
        std::int64_t position = 0;
        std::int64_t limit = 0;
        Instant heard;
    };

    [[nodiscard]] bool is_waited_for(const wire::StatusMessage& message) const {
        return !options_.tag || (message.has_group_tag && message.group_tag == *options_.tag);
    }
    [[nodiscard]] std::int64_t lowest() const;
    [[nodiscard]] std::int64_t lowest_of_quorum() const;
    [[nodiscard]] bool may_join(std::int64_t position, std::int32_t window) const;
    [[nodiscard]] std::int64_t limit_of_group(std::int64_t limit) const;
    void erase(std::size_t index);

    const Options options_;
    std::size_t count_ = 0;
    std::array<Receiver, kReceiversMax> receivers_{};
    std::optional<std::int64_t> setup_limit_;  ///< while somebody is joining
    Instant setup_until_;
};

}  // namespace fulmar::transport
