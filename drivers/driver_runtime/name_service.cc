#include "drivers/driver_runtime/name_service.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/bytes.h"
#include "config/text.h"
#include "layout/counter_keys.h"
#include "wire/resolution.h"

namespace fulmar::drivers {
namespace {

constexpr std::int32_t kNeighboursType = 15;
constexpr std::int32_t kNamesType = 16;
constexpr std::int32_t kBootstrapType = 21;
constexpr std::size_t kBootstrapMax = 20;
constexpr Duration kNameServerLook = milliseconds(10);
/// A name expires at most so much too late.
constexpr Duration kExpiryLook = milliseconds(250);

struct HostAndPort {
    std::string host;
    std::uint16_t port = 0;
};

Result<HostAndPort> split_host_and_port(std::string_view text, std::int32_t least_port = 1) {
    const std::size_t colon = text.rfind(':');
    const std::int32_t port =
        colon == text.npos ? -1 : config::parse_int32(text.substr(colon + 1)).value_or(-1);
    if (colon == 0 || port < least_port || port > UINT16_MAX) {
        return fail(ErrorCode::kGeneric, "write HOST:PORT");
    }
    std::string_view host = text.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) {
        host = host.substr(1, host.size() - 2);
    }
    return HostAndPort{std::string(host), static_cast<std::uint16_t>(port)};
}

std::string bootstrap_label(const std::string& text, const port::Endpoint& endpoint) {
    return "Bootstrap neighbor: name=" + text + " resolved=" + (endpoint.valid() ? to_string(endpoint) : "");
}

/// The counters' manager belongs to the conductor.
void write_own_label(std::span<std::byte> metadata, std::int32_t id, std::string_view label) {
    namespace field = layout::counter_metadata_field;
    if (id != layout::kNullCounterId) {
        std::byte* record = metadata.data() + static_cast<std::size_t>(id) * layout::kCounterMetadataLength;
        label = label.substr(0, layout::kCounterLabelMax);
        std::ranges::copy(std::as_bytes(std::span(label)), record + field::kLabel);
        // SYNC(counter.label): release; a tool that sees the new length sees the text.
        base::store_release(record, field::kLabelLength, static_cast<std::int32_t>(label.size()));
    }
}

}  // namespace

std::string why_no_names(const DriverSettings& settings) {
    if (settings.names.interface.empty()) {
        return "";
    }
    if (link_mode_of(settings) == layout::LinkMode::kRequire) {
        return "this driver requires sealed links, and anybody could forge a name; use addresses or DNS";
    }
    const std::size_t length = settings.names.name.size();
    return length == 0 || length > wire::kResolutionNameMax
               ? "it needs a resolver-name of 1 to 512 characters"
               : "";
}

Result<std::unique_ptr<NameService>> NameService::open(
    const NameSettings& settings, port::Clock& clock, port::Resolver& others, Notice on_notice) {
    auto service = std::make_unique<NameService>(settings, clock, others, std::move(on_notice));
    if (service->bootstrap_.size() > kBootstrapMax) {
        return fail(ErrorCode::kGeneric,
            "resolver-bootstrap-neighbor lists more than 20 drivers: a few are enough, since they tell of the rest");
    }
    if (const Status bound = service->bind(); !bound) {
        return fail(ErrorCode::kGeneric,
            "resolver-interface=" + config::quoted(settings.interface) + ": " + bound.error().message);
    }
    return service;
}

NameService::NameService(
    const NameSettings& settings, port::Clock& clock, port::Resolver& others, Notice on_notice)
    : settings_(settings), clock_(clock), others_(others), on_notice_(std::move(on_notice)) {
    for (std::string_view rest = settings_.neighbours; !rest.empty();) {
        const std::size_t comma = std::min(rest.find(','), rest.size());
        bootstrap_.push_back({std::string(config::trimmed(rest.substr(0, comma)))});
        rest.remove_prefix(std::min(comma + 1, rest.size()));
    }
}

/// As in a channel's `interface`, a prefix length asks for this machine's address in that network.
Status NameService::bind() {
    const std::string_view text = settings_.interface;
    const std::size_t slash = std::min(text.find('/'), text.size());
    FULMAR_TRY(named, split_host_and_port(text.substr(0, slash), 0));
    FULMAR_TRY(address, others_.resolve(named.host));
    if (slash < text.size()) {
        const std::int32_t prefix = config::parse_int32(text.substr(slash + 1)).value_or(-1);
        if (prefix < 0 || prefix > (address.is_v4() ? 32 : 128)) {
            return fail(ErrorCode::kGeneric, "write HOST:PORT, or NETWORK:PORT/PREFIX");
        }
        FULMAR_TRY(own, others_.find_interface({.name = {}, .network = address, .prefix_length = prefix}));
        address = own;
    }
    port::BindRequest request;
    request.local = {address, named.port};
    FULMAR_TRY(binding, port_.open(request));
    binding_ = std::move(binding);
    queue().add(*binding_);
    exchange_.emplace(net::NameExchange::Options{settings_.name, {address, binding_->local().port},
        settings_.timeout, settings_.own_interval, settings_.others_interval});
    return Done{};
}

void NameService::add_counters(observe::CountersManager& counters, std::int64_t now_ms) {
    const auto add = [&](std::int32_t type, const std::string& label, std::span<const std::byte> key = {}) {
        return counters.allocate({type, key, label, 0, -1}, now_ms);
    };
    for (std::size_t index = 0; index < bootstrap_.size(); ++index) {
        const layout::CounterKey key = layout::system_counter_key(static_cast<std::int32_t>(index));
        bootstrap_[index].counter =
            add(kBootstrapType, bootstrap_label(bootstrap_[index].text, {}), key.span());
    }
    neighbours_ = add(kNeighboursType, "Resolver neighbors: bound " + to_string(binding_->local()));
    names_ = add(kNamesType, "Resolver cache entries: name=" + settings_.name);
    invalid_ = counters.counter(static_cast<std::int32_t>(layout::SystemCounter::kInvalidPackets));
    counters.append_to_label(
        static_cast<std::int32_t>(layout::SystemCounter::kResolutionChanges), settings_.name);
}

Status NameService::start(std::span<std::byte> counter_metadata) {
    counter_metadata_ = counter_metadata;
    runner_.emplace(AgentRunner::Options{.name = "fulmar-names",
                        .idle = config::IdleStrategy::kWake,
                        .watch = [this](Waiter& waiter) { waiter.watch(queue().descriptor()); },
                        .deadline = [this](Instant) { return due_; }},
        clock_, [this](Instant now) { return poll(now); });
    return runner_->start();
}

void NameService::stop() {
    runner_.reset();
    if (binding_ != nullptr) {
        queue().remove(*binding_);
        binding_.reset();
    }
}

std::string NameService::description() const {
    return "names: this driver is " + config::quoted(settings_.name) + " at " + to_string(binding_->local());
}

std::optional<port::IpAddress> NameService::find(const std::string& host) {
    const std::scoped_lock lock(mutex_);
    return exchange_->find(host);
}

Result<port::IpAddress> NameService::resolve(const std::string& host) {
    const auto told = find(host);
    return told ? *told : others_.resolve(host);
}

std::optional<Result<port::Addresses>> NameService::ask(const std::string& host) {
    const auto told = find(host);
    return told ? Result<port::Addresses>(port::Addresses{*told}) : others_.ask(host);
}

bool NameService::look_up(Bootstrap& neighbour, Instant now) {
    const auto named = split_host_and_port(neighbour.text);
    std::optional<Result<port::Addresses>> found;
    if (!named) {
        found = Unexpected{named.error()};
    } else if (const auto literal = port::parse_ip(named->host)) {
        found = port::Addresses{*literal};
    } else if (found = hosts_.ask(named->host); !found) {
        return true;
    }
    neighbour.look_up_at = now + settings_.look_up_interval;
    neighbour.endpoint = *found ? port::Endpoint{(*found)->front(), named->port} : port::Endpoint{};
    write_own_label(
        counter_metadata_, neighbour.counter.id(), bootstrap_label(neighbour.text, neighbour.endpoint));
    if (!*found && !std::exchange(neighbour.is_reported, true) && on_notice_) {
        on_notice_("warning: the resolver-bootstrap-neighbor " + config::quoted(neighbour.text) +
                   " is not told this driver's name: " + found->error().message);
    }
    return false;
}

int NameService::poll(Instant now) {
    std::array<port::RxPacket, port::kBurstMax> packets;
    const auto received = std::span(packets).first(queue().receive(now, packets));
    const std::scoped_lock lock(mutex_);
    for (const port::RxPacket& each : received) {
        if (!exchange_->on_packet(now, {each.bytes, each.length}, each.source)) {
            invalid_.increment_shared();
        }
    }
    if (!received.empty()) {
        queue().release(received);
    }
    const std::set<port::Endpoint> neighbours = exchange_->neighbours();
    std::set<port::Endpoint> bootstrap;
    bool awaits_name_server = false;
    for (Bootstrap& each : bootstrap_) {
        const bool is_heard = neighbours.contains(each.endpoint);
        each.counter.set_release(is_heard ? 1 : 0);
        if (!is_heard && now >= each.look_up_at) {
            awaits_name_server = look_up(each, now) || awaits_name_server;
        }
        if (each.endpoint.valid()) {
            bootstrap.insert(each.endpoint);
        }
    }
    exchange_->poll(now, bootstrap, [&](std::span<const std::byte> packet, const port::Endpoint& to) {
        const port::TxPacket out{
            packet.data(), static_cast<std::uint32_t>(packet.size()), binding_.get(), to};
        (void)queue().send(now, {&out, 1});
    });
    neighbours_.set_release(std::ssize(neighbours));
    names_.set_release(static_cast<std::int64_t>(exchange_->names()));
    due_ = earlier(exchange_->next_due(), now + (awaits_name_server ? kNameServerLook : kExpiryLook));
    return static_cast<int>(received.size());
}

}  // namespace fulmar::drivers
