#include "secure/cookies.h"

#include <algorithm>

namespace fulmar::secure {
namespace {

auto cookie_subject(std::uint64_t station, const port::Endpoint& address) {
    constexpr std::size_t kPortAt = sizeof station + sizeof address.ip.bytes;
    std::array<std::byte, kPortAt + sizeof address.port + sizeof address.ip.family> bytes{};
    base::store_le(bytes.data(), 0, station);
    base::store_le(bytes.data(), sizeof station, address.ip.bytes);
    base::store_le(bytes.data(), kPortAt, address.port);
    base::store_le(bytes.data(), kPortAt + sizeof address.port, address.ip.family);
    return bytes;
}

}  // namespace

std::uint64_t Cookies::time_of(Instant now) {
    start_ = start_ == Instant::never() ? now : start_;
    return static_cast<std::uint64_t>(std::max<std::int64_t>((now - start_).ns, 0));
}

Cookie Cookies::make(Instant now, std::uint64_t station, const port::Endpoint& address) {
    last_ = std::max(last_ + 1, time_of(now));
    Cookie cookie{};
    base::store_le(cookie.data(), 0, last_);
    // A cookie without its tag is refused later.
    (void)cipher_->seal(last_, cookie_subject(station, address), {}, cookie.data() + sizeof last_);
    return cookie;
}

bool Cookies::is_valid(
    Instant now, std::uint64_t station, const port::Endpoint& address, const Cookie& cookie) {
    const auto made = base::load_le<std::uint64_t>(cookie.data(), 0);
    std::byte nothing{};
    return made <= last_ && made + static_cast<std::uint64_t>(kLifetime.ns) > time_of(now) &&
           cipher_->open(
               made, cookie_subject(station, address), Bytes(cookie).subspan(sizeof made), &nothing);
}

std::uint64_t Cookies::random(Instant now) {
    return base::load_le<std::uint64_t>(make(now, 0, {}).data(), sizeof last_);
}

}  // namespace fulmar::secure
