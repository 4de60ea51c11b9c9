/// Keeps the counters of layout/shortage_counters.h. Each shows its shortage until that has not come up for
/// kShownFor.
/// threads: the conductor.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/printable.h"
#include "fulmar/time.h"
#include "layout/shortage_counters.h"
#include "observe/counters.h"
#include "port/endpoint.h"

namespace fulmar::agent {

class Shortages {
  public:
    /// Whoever is refused asks again within a few seconds.
    static constexpr Duration kShownFor = seconds(10);

    /// directory: where the log buffers are.
    Shortages(observe::CountersManager& counters, const std::string& directory, std::int64_t now_ms)
        : counters_(counters),
          notice_("it has no space for a stream's buffer in " + directory + ": " +
                  std::string(layout::kSpaceRemedy)) {
        namespace type = layout::counter_type;
        const std::string label = std::string(layout::kSpaceLackingLabel) + directory;
        own_space_.counter = counters.allocate({type::kSpaceLacking, {}, label, 0, -1}, now_ms);
        peer_space_.counter =
            counters.allocate({type::kPeerLacksSpace, {}, "Receiver that lacks space", 0, -1}, now_ms);
        full_control_.counter = counters.allocate(
            {type::kFullControlPort, {}, "Control port that has too many receivers", 0, -1}, now_ms);
    }

    void on_no_space(std::int64_t buffer_length) { own_space_.raise(buffer_length); }
    /// text: the notice() of that driver.
    void on_peer_without_space(const port::Endpoint& peer, std::string_view text) {
        counters_.set_label(peer_space_.counter.id(),
            "the driver at " + port::to_string(peer) + " says that " + base::printable(text));
        peer_space_.raise(1);
    }
    void on_receiver_refused(const port::Endpoint& control) { full_control_.raise(control.port); }

    /// Returns whether this driver has lacked space since the last call.
    [[nodiscard]] bool on_timer(Instant now) {
        (void)peer_space_.age(now);
        (void)full_control_.age(now);
        return own_space_.age(now);
    }
    /// What senders are told while this driver lacks space. It never changes, so any thread may read it.
    [[nodiscard]] std::string_view notice() const { return notice_; }

  private:
    struct Shown {
        void raise(std::int64_t value) {
            counter.set_release(value);
            is_raised = true;
        }
        /// Returns whether it was raised since the last call.
        bool age(Instant now) {
            if (is_raised) {
                until = now + kShownFor;
            } else if (now >= until) {
                until = Instant::never();
                counter.set_release(0);
            }
            return std::exchange(is_raised, false);
        }

        observe::Counter counter;
        bool is_raised = false;
        Instant until = Instant::never();
    };

    observe::CountersManager& counters_;
    const std::string notice_;
    Shown own_space_;
    Shown peer_space_;
    Shown full_control_;
};

}  // namespace fulmar::agent
