/// A stream from the container, read by whole messages.
/// threads: the member's.
#pragma once

#include <functional>
#include <utility>

#include "client/requested.h"
#include "cluster_bridge/messages.h"
#include "fulmar/fragment_assembler.h"

namespace fulmar::bridge {

class Inlet {
  public:
    /// `take` returns false to get the message again later.
    explicit Inlet(std::function<bool(Bytes)> take) : take_(std::move(take)) {}
    Inlet(const Inlet&) = delete;
    Inlet& operator=(const Inlet&) = delete;

    [[nodiscard]] Result<bool> open(Client& client, std::int32_t stream_id) {
        return subscription_.await(client, kIpc, stream_id);
    }
    int poll() {
        int fragments = 0;
        is_read_ = true;
        for (Image* image : subscription_->images()) {
            for (std::int64_t before = -1; is_read_ && image->position() != before;) {
                before = image->position();
                fragments += image->controlled_poll(assembler_, kFragmentsInTurn - fragments);
                is_read_ = is_read_ && fragments < kFragmentsInTurn;
            }
        }
        return fragments;
    }
    /// The last poll() has taken all that was there before it.
    [[nodiscard]] bool is_read() const { return is_read_; }

  private:
    static constexpr int kFragmentsInTurn = 1024;

    struct Handler {
        Inlet* inlet;
        ControlledAction operator()(Bytes message, const Header& /*header*/) const {
            inlet->is_read_ = inlet->take_(message);
            return inlet->is_read_ ? ControlledAction::kContinue : ControlledAction::kAbort;
        }
    };

    std::function<bool(Bytes)> take_;
    client::Requested<Subscription> subscription_;
    ControlledFragmentAssembler<Handler> assembler_{{this}};
    bool is_read_ = true;
};

}  // namespace fulmar::bridge
