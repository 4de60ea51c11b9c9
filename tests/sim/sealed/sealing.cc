#include "tests/sim/sealed/sealing.h"

#include <algorithm>
#include <array>
#include <utility>

#include "agent/driver_options.h"
#include "tests/sim/sealed/outsider.h"
#include "tests/sim/trace.h"
#include "transport/filling.h"

namespace fulmar::sim {
namespace {

using layout::LinkRefusal;

constexpr int kOutsiders = 2;
constexpr std::uint8_t kForeignAuthority = 255;
/// All trust the next authority, all get its certificates, and all drop the former one.
constexpr std::uint32_t kStepsPerAuthority = 3;
/// A keeper has tried again by then after a failure.
constexpr Duration kLinkComesBack = milliseconds(1500);

constexpr std::array kCountedRefusals{std::pair{LinkRefusal::kPlain, SealedCount::refused_plain},
    std::pair{LinkRefusal::kForeign, SealedCount::refused_foreign},
    std::pair{LinkRefusal::kExpired, SealedCount::refused_expired},
    std::pair{LinkRefusal::kNoRole, SealedCount::refused_no_role},
    std::pair{LinkRefusal::kDenied, SealedCount::refused_denied},
    std::pair{LinkRefusal::kNotOwner, SealedCount::refused_not_owner},
    std::pair{LinkRefusal::kByPeer, SealedCount::refused_by_peer},
    std::pair{LinkRefusal::kHandshake, SealedCount::refused_handshake},
    std::pair{LinkRefusal::kAbandoned, SealedCount::refused_abandoned},
    std::pair{LinkRefusal::kKeyLimit, SealedCount::refused_key_limit},
    std::pair{LinkRefusal::kMalformed, SealedCount::refused_malformed},
    std::pair{LinkRefusal::kBadTag, SealedCount::refused_bad_tag},
    std::pair{LinkRefusal::kRepeated, SealedCount::refused_repeated},
    std::pair{LinkRefusal::kUnknownKey, SealedCount::refused_unknown_key},
    std::pair{LinkRefusal::kWrongAddress, SealedCount::refused_wrong_address}};

int host_at(const port::Endpoint& address) {
    return address.ip.bytes[3] - 1;
}

int find_host(const auto& hosts, const LinkPeer& peer) {
    const auto is_named = [&](const auto& host) { return host.name == peer.name; };
    return static_cast<int>(std::ranges::find_if(hosts, is_named) - hosts.begin());
}

/// Names a frame with its way. The port is the one that its channel dials.
std::uint64_t passage_of(secure::Bytes frame, int from, int to, bool dials, std::uint16_t port) {
    // Sealing may have appended zeros.
    while (!frame.empty() && frame.back() == std::byte{}) {
        frame = frame.first(frame.size() - 1);
    }
    const std::array way{from, to, dials ? 1 : 0, int{port}};
    return stand_in::stir(digest(frame), std::as_bytes(std::span(way)));
}

std::uint64_t handshakes_of(secure::Links& links) {
    std::uint64_t handshakes = 0;
    links.journal().change([&](const secure::LinkReport& report) { handshakes = report.handshakes; });
    return handshakes;
}

}  // namespace

SimNet::Options Sealing::widened(SimNet::Options net) {
    net.hosts += kOutsiders;
    net.payload_max = std::max(
        net.payload_max + std::int32_t{secure::kSealingBytes}, std::int32_t{secure::LinkPacket::kBytesMax});
    return net;
}

Sealing::Sealing(Options options, const WorldTime& time, Scheduler& scheduler, SimNet& net, Verdict& verdict,
    SealedCounts& counts)
    : options_(std::move(options)),
      time_(time),
      net_(net),
      verdict_(verdict),
      counts_(counts),
      machines_(net.options().hosts - kOutsiders),
      haste_(agent::DriverOptions().setup_interval.ns / options_.setup_interval.ns),
      draws_(options_.seed, 42),
      crypto_(options_.seed),
      meddler_(options_.seed, net, counts, options_.spoils_handshakes),
      flaw_(static_cast<Flaw>(draws_.below(static_cast<std::uint64_t>(Flaw::kCount)))),
      intrusion_(draws_.chance(0.3) ? 0 : draws_.unit() * 0.2),
      rotation_(draws_.chance(0.5) ? 0 : draws_.unit() * 0.05) {
    draw_keys();
    for (int host = 0; host < machines_; ++host) {
        hosts_.push_back(
            {"m" + std::to_string(host) + (host < options_.members ? ".member.test" : ".gateway.test")});
    }
    if (options_.tenant != kNobody) {
        at(options_.tenant).name = "acme.tenant.test";
    }
    hosts_.push_back({"intruder.gateway.test"});
    hosts_.push_back({flaw_ == Flaw::kNoRole ? "stranger.test" : "stranger.member.test"});
    const Duration turn = options_.setup_interval / 3;
    for (const int host : {intruder(), stranger()}) {
        outsiders_.push_back(std::make_unique<Outsider>(*this, net, host, time));
        (void)scheduler.add(*outsiders_.back(), {turn / 8, turn / 2});
    }
    (void)scheduler.add(*this, {turn, turn});
    net.set_observer(this);
}

Sealing::~Sealing() {
    net_.set_observer(nullptr);
}

void Sealing::draw_keys() {
    if (draws_.chance(0.5)) {
        links_.key_lifetime = milliseconds(draws_.between(300, 10'000));
        ++counts_[SealedCount::short_key_lifetime];
    }
    if (draws_.chance(0.3)) {
        links_.key_packets_max = static_cast<std::uint32_t>(draws_.between(300, 3'000));
        links_.key_bytes_max = static_cast<std::uint64_t>(draws_.between(200'000, 2'000'000));
        ++counts_[SealedCount::low_key_limit];
    }
    if (options_.seed % 32 == 7) {
        links_.key_packets_max = 80;  // Even a cluster's few packets use that up during a handshake.
    }
}

// ---- the operator ----------------------------------------------------------------------------------

stand_in::Identity Sealing::identity_of(int host) {
    const auto former = static_cast<std::uint8_t>(rotation_steps_ / kStepsPerAuthority % kForeignAuthority);
    const auto next = static_cast<std::uint8_t>((former + 1) % kForeignAuthority);
    const std::uint32_t step = rotation_steps_ % kStepsPerAuthority;
    const bool is_stranger = host == stranger();
    stand_in::Identity identity{.name = at(host).name,
        .authority = is_stranger && flaw_ == Flaw::kForeign ? kForeignAuthority
                     : step == 2                            ? next
                                                            : former,
        .trusted = {former},
        .is_expired = is_stranger && flaw_ == Flaw::kExpired,
        .chain_bytes = static_cast<std::size_t>(host % 3) * 900};
    if (step > 0) {
        identity.trusted.push_back(next);
    }
    return identity;
}

/// Whoever is denied does not know it.
std::string Sealing::roles_at(int host) {
    std::string roles(stand_in::kRoles);
    if (options_.tenant != kNobody) {
        roles += "tenant *.tenant.test\n";
    }
    if (flaw_ == Flaw::kDenied && host != stranger()) {
        roles += "deny " + at(stranger()).name + "\n";
    }
    for (const int other : shut_out_) {
        roles += std::ranges::count(shut_out_, host) == 0 ? "deny " + at(other).name + "\n" : "";
    }
    return denied_at(host) == kNobody ? roles : roles + "deny " + at(denied_).name + "\n";
}

std::unique_ptr<secure::Links> Sealing::join(int host, SealedProcess& process) {
    counts_[SealedCount::sealed_restart] += std::exchange(at(host).process, &process) != nullptr ? 1 : 0;
    at(host).files_read = files_;
    return crypto_.links(identity_of(host), links_, roles_at(host));
}

void Sealing::leave(int host, SealedProcess& process) {
    at(host).process = at(host).process == &process ? nullptr : at(host).process;
    for (const auto& [reason, count] : kCountedRefusals) {
        counts_[count] += process.links().journal().refusals(reason);
    }
}

bool Sealing::read_changed_files(int host, secure::Keeper& keeper, Instant now) {
    if (std::exchange(at(host).files_read, files_) == files_) {
        return false;
    }
    if (!keeper.use(
            now, crypto_.credentials(identity_of(host)), secure::Roles::parse(roles_at(host)).value())) {
        verdict_.fail("a keeper has refused good files");
    }
    return true;
}

void Sealing::tell_outage(int host, int other, Instant until) const {
    if (options_.on_outage && host != other && host < machines_ && other >= 0 && other < machines_) {
        options_.on_outage(host, other, until + kLinkComesBack / haste_);
    }
}

void Sealing::deny(int host, Instant until) {
    if (denied_ != kNobody) {
        return;
    }
    verdict_.note(at(host).name + " is denied");
    ++counts_[host == intruder() ? SealedCount::intruder_denied : SealedCount::machine_denied];
    denied_ = host;
    denied_until_ = until;
    ++files_;
    for (int other = 0; other < machines_; ++other) {
        tell_outage(host, other, until);
    }
}

void Sealing::calm() {
    is_calm_ = true;
    denied_until_ = time_.now;
}

/// A step waits until all have read the last one.
void Sealing::rotate() {
    if (std::ranges::any_of(hosts_, [this](const Host& host) { return host.files_read != files_; })) {
        return;
    }
    const std::uint32_t step = ++rotation_steps_ % kStepsPerAuthority;
    verdict_.note("the authority's replacement takes step " + std::to_string(step));
    counts_[SealedCount::certificates_renewed] += step == 2 ? 1 : 0;
    counts_[SealedCount::authority_replaced] += step == 0 ? 1 : 0;
    ++files_;
}

int Sealing::poll() {
    if (crypto_.repeated_nonces() != 0) {
        verdict_.fail("a key has met a nonce twice");
    }
    if (denied_ != kNobody && time_.now >= denied_until_) {
        verdict_.note("the denial is lifted");
        denied_ = kNobody;
        ++files_;
    }
    if (!is_calm_ && draws_.chance(rotation_)) {
        rotate();
    }
    if (!is_calm_ && draws_.chance(0.003)) {
        deny(intruder(), time_.now + options_.setup_interval * draws_.between(1, 30));
    }
    return 0;
}

// ---- above the seal --------------------------------------------------------------------------------

void Sealing::on_offered(int host, const port::TxPacket& packet) {
    const secure::Bytes frame(packet.bytes, packet.length);
    const port::Endpoint source = packet.binding->local();
    secure::Station& station = secure::Station::of(*packet.binding);
    const bool dials = station.request.dials;
    // Nothing ties an address to a name, so a misdirected question may have found another admitted peer.
    const secure::Path* path = station.find(packet.destination);
    const int to = path != nullptr && path->keys() != nullptr ? find_host(hosts_, *path->link->facts->peer)
                                                              : host_at(packet.destination);
    ++unopened_[passage_of(frame, host, to, dials, dials ? packet.destination.port : source.port)];
    if (host >= machines_) {
        return;
    }
    if (packet.zeros > 0) {  // The network sees them only sealed.
        net_.count(Count::filled);
    }
    if (options_.frames != nullptr) {
        options_.frames->on_sent(host, source, packet.destination, frame);
    }
    if (!is_calm_ && wire::read_frame_header(packet.bytes).type == wire::FrameType::kStatusMessage &&
        draws_.chance(intrusion_)) {
        // Only a receiver that has an image says where it stands.
        if (const wire::StatusMessage status = wire::read_status_message(packet.bytes);
            (status.flags & ~transport::kSmOffers) == 0) {
            ++counts_[SealedCount::intrusion];
            outsiders_[draws_.chance(0.2) ? 1 : 0]->intrude(source, status);
        }
    }
}

void Sealing::on_opened(int host, port::PacketQueue& queue, const port::RxPacket& packet) {
    const auto fail = [&](const std::string& what) {
        verdict_.fail(at(host).name + " has taken " + what + " from " + port::to_string(packet.source));
    };
    if (packet.peer == nullptr) {
        return fail("a plain packet");
    }
    ++counts_[SealedCount::packet_opened];
    const secure::Bytes frame(packet.bytes, packet.length);
    const int from = find_host(hosts_, *packet.peer);
    auto found = unopened_.find(passage_of(frame, from, host, true, packet.binding->local().port));
    if (found == unopened_.end()) {
        found = unopened_.find(passage_of(frame, from, host, false, packet.source.port));
    }
    if (found == unopened_.end()) {
        return fail("what " + packet.peer->name + " has not sent there, or not so often,");
    }
    if (--found->second == 0) {
        unopened_.erase(found);
    }
    if (at(host).process->denies(from)) {
        return fail("a packet of " + packet.peer->name + ", whom it denies,");
    }
    if (options_.frames != nullptr && host < machines_ && from < machines_) {
        options_.frames->on_arrived(host, queue, frame);
    }
}

// ---- on the wire -----------------------------------------------------------------------------------

void Sealing::on_sent(
    int host, const port::Endpoint& source, const port::Endpoint& to, std::span<const std::byte> bytes) {
    const secure::DatagramKind kind = secure::kind_of(bytes);
    if (kind == secure::DatagramKind::kPlain) {
        return verdict_.fail(at(host).name + " has sent a packet in the clear");
    }
    if (kind == secure::DatagramKind::kSealed) {
        // Reflected packets can give the stranger a link with itself, which counts as no handshake.
        if (host == stranger() && handshakes_of(at(host).process->links()) > 0) {
            return verdict_.fail("the stranger has a link, although everybody has refused it");
        }
        const auto number = base::load_le<std::uint32_t>(bytes.data(), 0) & secure::word::kKeyNumber;
        counts_[SealedCount::keys_used] += key_numbers_.insert(number).second ? 1 : 0;
    } else if (verdict_.verbose()) {
        const auto packet = secure::LinkPacket::read(bytes).value();
        verdict_.note(port::to_string(source) + " sends link packet " +
                      std::to_string(static_cast<int>(packet.type)) + " number " +
                      std::to_string(packet.number) + " piece " + std::to_string(packet.index) + " to " +
                      port::to_string(to));
    }
    if (!is_calm_ && meddler_.meddle(source, to, bytes)) {
        verdict_.note("that piece is spoilt");
        tell_outage(host, host_at(to), time_.now + secure::Keeper::kHandshakeTimeout / haste_);
    }
}

void Sealing::on_arrived(int host, port::PacketQueue& queue, std::span<const std::byte> /*bytes*/) {
    if (options_.on_arrival && host < machines_) {
        options_.on_arrival(host, queue);
    }
}

}  // namespace fulmar::sim
