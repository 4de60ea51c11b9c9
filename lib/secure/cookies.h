/// Makes and checks cookies. A cookie proves that its sender has received a packet at some address, and the
/// maker keeps no record of it.
///
/// It is a time and the tag of an empty message, under a key that never leaves this object. No time is used
/// twice, so it also serves as the counter.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <memory>

#include "fulmar/time.h"
#include "port/endpoint.h"
#include "secure/format.h"

namespace fulmar::secure {

class Cookies {
  public:
    static constexpr Duration kLifetime = seconds(10);

    explicit Cookies(std::unique_ptr<Cipher> cipher) : cipher_(std::move(cipher)) {}

    /// `station` is the number of the binding that has heard the address.
    [[nodiscard]] Cookie make(Instant now, std::uint64_t station, const port::Endpoint& address);
    [[nodiscard]] bool is_valid(
        Instant now, std::uint64_t station, const port::Endpoint& address, const Cookie& cookie);
    /// Returns a number that nobody can predict. It makes no system call.
    [[nodiscard]] std::uint64_t random(Instant now);

  private:
    [[nodiscard]] std::uint64_t time_of(Instant now);

    std::unique_ptr<Cipher> cipher_;
    Instant start_ = Instant::never();  ///< Times count from here, so they do not show the machine's clock.
    std::uint64_t last_ = 0;
};

}  // namespace fulmar::secure
