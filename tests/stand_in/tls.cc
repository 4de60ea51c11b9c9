// A handshake with the flights of TLS 1.3: a hello, the server's certificate, and the client's. A record has
// a type, a length, a body, and a sum over all that its sender has sent and over both ends' random numbers.
#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "port/peer_rule.h"
#include "tests/stand_in/crypto.h"

namespace fulmar::stand_in {
namespace {

using secure::Bytes;
using secure::LinkRefusal;

enum class Record : std::uint8_t { kHello = 1, kFlight, kData, kAlert };

constexpr std::size_t kRecordHeadBytes = 3;
constexpr std::size_t kSumBytes = 8;
constexpr std::size_t kHelloBytes = 240;
constexpr std::size_t kServerFlightBytes = 850;
constexpr std::size_t kClientFlightBytes = 600;

/// The start of a hello's or a flight's body. The rest is padding.
struct Shown {
    std::uint64_t random = 0;
    std::uint32_t serial = 0;
    std::uint8_t authority = 0;
    std::uint8_t is_expired = 0;
    std::uint16_t name_length = 0;
    std::array<char, 128> name{};
};

std::string fingerprint_of(std::uint64_t seed) {
    std::array<std::byte, 64> digits{};
    expand(seed, digits);
    std::string text;
    for (const std::byte digit : digits) {
        text += "0123456789abcdef"[static_cast<std::size_t>(digit) % 16];
    }
    return text;
}

secure::Certificate certificate_of(const std::string& name, std::uint8_t authority, std::uint32_t serial) {
    return {name, fingerprint_of(stir(stir(stir(0, authority), serial), std::as_bytes(std::span(name))))};
}

class Session final : public secure::TlsSession {
  public:
    Session(Identity identity, bool is_server, std::uint64_t random)
        : identity_(std::move(identity)), is_server_(is_server), random_(random) {}

    void receive(Bytes bytes) override {
        if (!is_server_ && !std::exchange(has_hello_, true)) {
            show(Record::kHello, kHelloBytes);
        }
        arrived_.insert(arrived_.end(), bytes.begin(), bytes.end());
        while (!failure_ && arrived_.size() >= kRecordHeadBytes) {
            const std::size_t end = kRecordHeadBytes + base::load_le<std::uint16_t>(arrived_.data(), 1);
            if (arrived_.size() < end + kSumBytes) {
                return;
            }
            heard_ = stir(heard_, Bytes(arrived_).first(end));
            if (base::load_le<std::uint64_t>(arrived_.data(), end) != heard_) {
                return give_up({LinkRefusal::kHandshake, "", "a record was changed"});
            }
            read(static_cast<Record>(arrived_[0]), Bytes(arrived_).first(end).subspan(kRecordHeadBytes));
            arrived_.erase(arrived_.begin(), arrived_.begin() + static_cast<std::ptrdiff_t>(end + kSumBytes));
        }
    }
    void take_output(std::vector<std::byte>& out) override { append(output_, out); }
    [[nodiscard]] const std::optional<secure::Refusal>& failure() const override { return failure_; }
    [[nodiscard]] const std::optional<secure::Certificate>& peer() const override { return peer_; }

    void write(Bytes bytes) override {
        std::vector<std::byte> changed = identity_.greeting_changes;
        changed.resize(std::max(changed.size(), bytes.size()));
        std::ranges::transform(bytes, changed, changed.begin(), std::bit_xor());
        send(Record::kData, changed);
    }
    void take_input(std::vector<std::byte>& out) override { append(input_, out); }
    [[nodiscard]] bool export_secrets(std::string_view label, std::span<std::byte> out) override {
        expand(stir(random_ ^ peers_random_, std::as_bytes(std::span(label))), out);
        return peer_.has_value();
    }

  private:
    static void append(std::vector<std::byte>& from, std::vector<std::byte>& to) {
        to.insert(to.end(), from.begin(), from.end());
        from.clear();
    }

    void send(Record type, Bytes body) {
        std::vector<std::byte> record(kRecordHeadBytes + body.size() + kSumBytes);
        base::store_le(record.data(), 0, type);
        base::store_le(record.data(), 1, static_cast<std::uint16_t>(body.size()));
        std::ranges::copy(body, record.begin() + kRecordHeadBytes);
        said_ = stir(said_, Bytes(record).first(record.size() - kSumBytes));
        base::store_le(record.data(), record.size() - kSumBytes, said_);
        append(record, output_);
    }

    void show(Record type, std::size_t length) {
        Shown shown{random_, identity_.serial, identity_.authority,
            identity_.is_expired ? std::uint8_t{1} : std::uint8_t{0}};
        shown.name_length =
            static_cast<std::uint16_t>(identity_.name.copy(shown.name.data(), shown.name.size()));
        std::vector<std::byte> body(length - kRecordHeadBytes - kSumBytes);
        base::store_le(body.data(), 0, shown);
        send(type, body);
        heard_ = type == Record::kHello || is_server_ ? stir(heard_, random_) : heard_;
    }

    void give_up(secure::Refusal refusal) {
        send(Record::kAlert, std::array{static_cast<std::byte>(refusal.reason)});
        failure_ = std::move(refusal);
    }

    void read(Record type, Bytes body) {
        const Record expected = peer_ ? Record::kData : has_hello_ ? Record::kFlight : Record::kHello;
        if (type == Record::kAlert && body.size() == 1 &&
            body[0] < static_cast<std::byte>(LinkRefusal::kCount)) {
            failure_ = {LinkRefusal::kByPeer, peer_ ? peer_->name : "",
                secure::peers_reason(static_cast<LinkRefusal>(body[0]))};
        } else if (type != expected || (type != Record::kData && body.size() < sizeof(Shown))) {
            give_up({LinkRefusal::kHandshake, "", "a record is out of place"});
        } else if (type == Record::kData) {
            input_.insert(input_.end(), body.begin(), body.end());
        } else {
            meet(type, base::load_le<Shown>(body.data(), 0));
        }
    }

    void meet(Record type, const Shown& shown) {
        if (type == Record::kHello || !is_server_) {
            peers_random_ = shown.random;
            said_ = stir(said_, shown.random);
        }
        if (type == Record::kHello) {
            has_hello_ = true;
            return show(Record::kFlight, kServerFlightBytes + identity_.chain_bytes);
        }
        const std::string name(
            shown.name.data(), std::min<std::size_t>(shown.name_length, shown.name.size()));
        if (std::ranges::count(identity_.trusted, shown.authority) == 0) {
            return give_up({LinkRefusal::kForeign, name});
        }
        if (shown.is_expired != 0 || !port::is_peer_name(name)) {
            return give_up(
                {shown.is_expired != 0 ? LinkRefusal::kExpired : LinkRefusal::kBadCertificate, name});
        }
        if (!is_server_) {
            show(Record::kFlight, kClientFlightBytes + identity_.chain_bytes);
        }
        peer_ = certificate_of(name, shown.authority, shown.serial);
    }

    const Identity identity_;
    const bool is_server_;
    const std::uint64_t random_;
    std::uint64_t peers_random_ = 0;
    std::uint64_t said_ = 0;
    std::uint64_t heard_ = 0;
    bool has_hello_ = false;
    std::vector<std::byte> arrived_;
    std::vector<std::byte> output_;
    std::vector<std::byte> input_;
    std::optional<secure::Refusal> failure_;
    std::optional<secure::Certificate> peer_;
};

class Papers final : public secure::Credentials {
  public:
    Papers(Identity identity, base::Prng& prng)
        : identity_(std::move(identity)),
          prng_(prng),
          own_(certificate_of(identity_.name, identity_.authority, identity_.serial)) {
        for (const std::uint8_t authority : identity_.trusted) {
            authorities_.push_back(fingerprint_of(authority));
        }
        std::ranges::sort(authorities_);
    }

    [[nodiscard]] const secure::Certificate& own() const override { return own_; }
    [[nodiscard]] const std::vector<std::string>& authorities() const override { return authorities_; }
    [[nodiscard]] std::unique_ptr<secure::TlsSession> begin(bool is_server) const override {
        return std::make_unique<Session>(identity_, is_server, prng_.next());
    }

  private:
    const Identity identity_;
    base::Prng& prng_;
    const secure::Certificate own_;
    std::vector<std::string> authorities_;
};

}  // namespace

std::shared_ptr<const secure::Credentials> Crypto::credentials(Identity identity) {
    return std::make_shared<Papers>(std::move(identity), prng_);
}

}  // namespace fulmar::stand_in
