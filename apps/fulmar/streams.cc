// fulmar streams and fulmar channels: counters joined by what they belong to.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <tuple>
#include <vector>

#include "apps/fulmar/command.h"
#include "apps/watch/driver_view.h"
#include "base/printable.h"
#include "layout/link_counters.h"
#include "layout/stream_counters.h"
#include "metrics/counter_fields.h"

namespace fulmar::cli {

namespace {

using Json = nlohmann::ordered_json;

int run_streams(const Common& common) {
    auto driver = watch::DriverView::open(common.dir);
    if (!driver) {
        return report("streams", driver.error());
    }
    // direction, stream, session, channel -> its positions
    std::map<std::tuple<std::string, int, int, std::string>, Json> streams;
    driver->counters().for_each([&streams](const observe::CounterView& counter) {
        const auto stream = layout::stream_of_counter(counter.type_id, counter.key);
        if (!stream) {
            return;
        }
        const std::string direction = stream->is_receiving ? "in" : "out";
        Json& entry =
            streams[{direction, stream->stream_id, stream->session_id, std::string(stream->channel)}];
        if (counter.type_id == layout::counter_type::kSubscriberPosition) {
            entry["sub-pos"].push_back(counter.value);
        } else {
            entry[std::string(stream->name)] = counter.value;
        }
        if (const std::string_view peer = metrics::label_field(counter.label, layout::kImagePeerMark);
            !peer.empty()) {
            entry["peer"] = peer;
        }
    });
    for (const auto& [key, positions] : streams) {
        const auto& [direction, stream, session, channel] = key;
        if (common.json) {
            Json line{{"direction", direction}, {"stream_id", stream}, {"session_id", session},
                {"channel", channel}};
            line.update(positions);
            print_json(line);
        } else {
            fmt::print("{:>3} stream {} session {}  {}\n    {}\n", direction, stream, session,
                base::printable(channel), positions.dump(-1, ' ', true, Json::error_handler_t::replace));
        }
    }
    if (!common.json && streams.empty()) {
        fmt::print("no streams\n");
    }
    return kExitPass;
}

int run_channels(const Common& common) {
    auto driver = watch::DriverView::open(common.dir);
    if (!driver) {
        return report("channels", driver.error());
    }
    namespace types = layout::counter_type;
    std::map<std::int32_t, std::vector<std::string>> addresses;  // one per destination received by
    std::map<std::int64_t, std::int64_t> destinations;           // sent to, by registration
    driver->counters().for_each([&](const observe::CounterView& counter) {
        if (counter.type_id == types::kLocalSockaddr && counter.key.size() >= 8) {
            addresses[base::load_le<std::int32_t>(counter.key.data(), 0)].emplace_back(
                layout::channel_in_key(counter.key, 4));
        } else if (counter.type_id == types::kMdcDestinations) {
            destinations[counter.registration_id] = counter.value;
        }
    });
    bool any = false;
    driver->counters().for_each([&](const observe::CounterView& counter) {
        const bool send = counter.type_id == types::kSendChannelStatus;
        if (!send && counter.type_id != types::kReceiveChannelStatus) {
            return;
        }
        any = true;
        const char* status = counter.value == layout::kChannelActive    ? "active"
                             : counter.value == layout::kChannelErrored ? "errored"
                             : counter.value == layout::kChannelClosing ? "closing"
                                                                        : "initialising";
        const std::string channel(layout::channel_in_key(counter.key, 0));
        const std::string local = fmt::format("{}", fmt::join(addresses[counter.id], ","));
        const auto sent_to = send ? destinations.find(counter.registration_id) : destinations.end();
        const bool is_cast = sent_to != destinations.end();
        if (common.json) {
            Json line{{"direction", send ? "send" : "receive"}, {"status", status}, {"channel", channel},
                {"local", local}};
            if (is_cast) {
                line["destinations"] = sent_to->second;
            }
            print_json(line);
        } else {
            fmt::print("{:>7} {:>12}  {}  bound to {}{}\n", send ? "send" : "receive", status,
                base::printable(channel), local.empty() ? "-" : base::printable(local),
                is_cast ? fmt::format(", {} destinations", sent_to->second) : "");
        }
    });
    if (!common.json && !any) {
        fmt::print("no network channels\n");
    }
    return kExitPass;
}

}  // namespace

Run add_streams(CLI::App& app) {
    auto common = std::make_shared<Common>();
    auto* verb = app.add_subcommand("streams", "show publications and images with their positions");
    add_common(*verb, *common);
    return [common] { return run_streams(*common); };
}

Run add_channels(CLI::App& app) {
    auto common = std::make_shared<Common>();
    auto* verb = app.add_subcommand("channels", "show channel endpoints with their status and bound address");
    add_common(*verb, *common);
    return [common] { return run_channels(*common); };
}

}  // namespace fulmar::cli
