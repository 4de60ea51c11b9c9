// Publishes to a JetStream stream with three replicas in files, and times each acknowledgement from the
// moment at which its message was due. It prints a line of JSON for each rate, as fulmar-perf does. usage:
// jetstream_load URL,URL,URL SIZE SECONDS IN_FLIGHT RATE... The servers are named n0, n1 and n2. The rate 0
// keeps IN_FLIGHT messages unacknowledged. source: the C client's nats.h, js_PublishAsync and
// natsOptions_SetSendAsap.
#include <atomic>
#include <chrono>
#include <cstring>
#include <fmt/format.h>
#include <nats/nats.h>
#include <nlohmann/json.hpp>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/histogram.h"
#include "perf/e2e/node.h"
#include "perf/e2e/pacing.h"
#include "perf/e2e/report.h"

namespace fulmar::perf {
namespace {

constexpr const char* kStream = "orders";

void must(natsStatus status) {
    if (status != NATS_OK) {
        throw std::runtime_error(std::string("NATS: ") + natsStatus_GetText(status));
    }
}

class Publisher {
  public:
    /// `is_prompt`: each message leaves at once, which suits low rates. Otherwise the client gathers them.
    Publisher(const std::string& url, bool is_prompt, std::int64_t in_flight) {
        natsOptions* options = nullptr;
        must(natsOptions_Create(&options));
        must(natsOptions_SetURL(options, url.c_str()));
        must(natsOptions_SetSendAsap(options, is_prompt));
        must(natsOptions_SetRetryOnFailedConnect(options, true, nullptr, nullptr));
        must(natsConnection_Connect(&connection_, options));
        natsOptions_Destroy(options);
        jsOptions stream;
        must(jsOptions_Init(&stream));
        stream.Wait = 1'000;
        stream.PublishAsync.MaxPending = in_flight;
        stream.PublishAsync.StallWait = 10'000;
        stream.PublishAsync.AckHandlerClosure = this;
        stream.PublishAsync.AckHandler = [](jsCtx*, natsMsg* message, jsPubAck* ack, jsPubAckErr*,
                                             void* self) {
            static_cast<Publisher*>(self)->on_end(message, ack != nullptr);
        };
        must(natsConnection_JetStream(&context_, connection_, &stream));
    }
    ~Publisher() {
        jsCtx_Destroy(context_);
        natsConnection_Destroy(connection_);
    }
    Publisher(const Publisher&) = delete;
    Publisher& operator=(const Publisher&) = delete;

    /// Waits until the servers have formed a cluster, and returns the number of the stream's leader.
    [[nodiscard]] std::size_t add_stream() {
        jsStreamConfig config;
        must(jsStreamConfig_Init(&config));
        config.Name = kStream;
        config.Storage = js_FileStorage;
        config.Replicas = 3;
        for (const Instant deadline = Node::clock_now() + seconds(60); Node::clock_now() < deadline;
             nats_Sleep(200)) {
            jsStreamInfo* info = nullptr;
            const bool is_added = js_AddStream(&info, context_, &config, nullptr, nullptr) == NATS_OK;
            const std::string leader =
                is_added && info->Cluster != nullptr && info->Cluster->Leader != nullptr
                    ? info->Cluster->Leader
                    : "";
            jsStreamInfo_Destroy(info);
            if (!leader.empty()) {
                return std::stoul(leader.substr(1));
            }
        }
        throw std::runtime_error("NATS has made no stream within a minute");
    }

    [[nodiscard]] nlohmann::ordered_json measure(double rate, std::size_t size, Duration length) {
        std::vector<char> body(size);
        const Instant start = Node::clock_now();
        std::int64_t sent = 0;
        Pacing pacing(rate, start);
        for (Instant now = start; now - start < length; now = Node::clock_now()) {
            const Instant due = pacing.intended(now);
            if (now < due) {
                std::this_thread::sleep_for(std::chrono::nanoseconds((due - now).ns));
                continue;
            }
            std::memcpy(body.data(), &due.ns, sizeof due.ns);
            must(js_PublishAsync(context_, kStream, body.data(), static_cast<int>(size), nullptr));
            pacing.sent();
            ++sent;
        }
        jsPubOptions publish_options;
        must(jsPubOptions_Init(&publish_options));
        publish_options.MaxWait = 60'000;
        must(js_PublishAsyncComplete(context_, &publish_options));
        // The last handler may still run.
        for (std::int64_t ended = 0; (ended = ended_.load()) < sent;) {
            ended_.wait(ended);
        }
        const auto answered = static_cast<double>(round_trips_.total());
        return {{"pass", std::cmp_equal(round_trips_.total(), sent)},
            {"rate_target", rate > 0 ? nlohmann::ordered_json(rate) : nlohmann::ordered_json("max")},
            {"rate_msgs_per_s", answered * 1e9 / static_cast<double>((last_end_ - start).ns)},
            {"rtt_ns", percentiles(round_trips_)}};
    }

  private:
    /// The client calls it on its own thread, and `ended_` hands the figures over.
    void on_end(natsMsg* message, bool is_stored) {
        Instant due;
        std::memcpy(&due.ns, natsMsg_GetData(message), sizeof due.ns);
        natsMsg_Destroy(message);
        last_end_ = Node::clock_now();
        if (is_stored) {
            round_trips_.record((last_end_ - due).ns);
        }
        ++ended_;
        ended_.notify_one();
    }

    natsConnection* connection_ = nullptr;
    jsCtx* context_ = nullptr;
    base::Histogram round_trips_;
    Instant last_end_;
    std::atomic<std::int64_t> ended_{0};
};

void load(const std::vector<std::string>& words) {
    std::vector<std::string> urls;
    std::istringstream list(words.at(0));
    for (std::string url; std::getline(list, url, ',');) {
        urls.push_back(url);
    }
    const std::size_t size = std::max<std::size_t>(std::stoul(words.at(1)), sizeof(std::int64_t));
    const Duration length = nanoseconds(static_cast<std::int64_t>(std::stod(words.at(2)) * 1e9));
    const std::int64_t in_flight = std::stoll(words.at(3));
    const std::string& leader = urls.at(Publisher(urls.front(), true, in_flight).add_stream());
    (void)Publisher(leader, false, in_flight).measure(0, size, seconds(2));  // It warms the servers up.
    for (std::size_t at = 4; at < words.size(); ++at) {
        const double rate = std::stod(words[at]);
        fmt::print("{}\n",
            Publisher(leader, rate > 0 && rate <= 10'000, in_flight).measure(rate, size, length).dump());
    }
}

}  // namespace
}  // namespace fulmar::perf

int main(int argc, char** argv) {
    try {
        fulmar::perf::load({argv + 1, argv + argc});
        return 0;
    } catch (const std::exception& error) {
        fmt::print(stderr, "jetstream_load: {}\n", error.what());
        return 1;
    }
}
