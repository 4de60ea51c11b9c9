/// A counter of the whole driver shows a state for a while after any stream was last in it. The counter is
/// made when it is first needed.
/// threads: the conductor.
#pragma once

#include <cstdint>
#include <string_view>

#include "agent/conductor_services.h"

namespace fulmar::agent {

class Sign {
  public:
    Sign(std::int32_t type, std::string_view label, Duration lasts)
        : type_(type), label_(label), lasts_(lasts) {}

    void raise(ConductorServices& services, Instant now, std::int64_t value) {
        if (counter_.id() == layout::kNullCounterId) {
            counter_ = services.allocate_counter({.type_id = type_, .key = {}, .label = label_});
        }
        counter_.set_relaxed(value);
        until_ = now + lasts_;
    }
    void expire(Instant now) {
        if (now >= until_) {
            counter_.set_relaxed(0);
            until_ = Instant::never();
        }
    }

  private:
    std::int32_t type_;
    std::string_view label_;
    Duration lasts_;
    observe::Counter counter_;
    Instant until_ = Instant::never();
};

}  // namespace fulmar::agent
