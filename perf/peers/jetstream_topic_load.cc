// usage: jetstream_topic_load URL COUNT SHORTEST LONGEST
// It loads a JetStream stream of one replica in files. It reads with an ordered consumer, which acknowledges
// nothing. source: the C client's nats.h, js_PublishAsync and jsSubOptions.
#include <nats/nats.h>

#include "perf/peers/stored_load.h"

namespace fulmar::perf {
namespace {

constexpr const char* kStream = "orders";

void must(natsStatus status) {
    if (status != NATS_OK) {
        throw std::runtime_error(natsStatus_GetText(status));
    }
}

jsCtx* connect(const std::string& url) {
    natsOptions* options = nullptr;
    must(natsOptions_Create(&options));
    must(natsOptions_SetURL(options, url.c_str()));
    must(natsOptions_SetRetryOnFailedConnect(options, true, nullptr, nullptr));
    natsConnection* connection = nullptr;
    must(natsConnection_Connect(&connection, options));
    jsOptions limits;
    must(jsOptions_Init(&limits));
    limits.PublishAsync.MaxPending = 4096;
    limits.PublishAsync.StallWait = 10'000;
    jsCtx* context = nullptr;
    must(natsConnection_JetStream(&context, connection, &limits));
    return context;
}

void load_stream(const std::vector<std::string>& words) {
    StoredLoad load(words);
    jsCtx* context = connect(words.at(0));
    jsStreamConfig config;
    must(jsStreamConfig_Init(&config));
    config.Name = kStream;
    config.Storage = js_FileStorage;
    must(js_AddStream(nullptr, context, &config, nullptr, nullptr));
    load.write(
        [&](auto message) {
            must(
                js_PublishAsync(context, kStream, message.data(), static_cast<int>(message.size()), nullptr));
        },
        [&] { must(js_PublishAsyncComplete(context, nullptr)); });

    jsSubOptions ordered;
    must(jsSubOptions_Init(&ordered));
    ordered.Ordered = true;
    natsSubscription* subscription = nullptr;
    must(js_SubscribeSync(&subscription, context, kStream, nullptr, &ordered, nullptr));
    must(natsSubscription_SetPendingLimits(subscription, -1, -1));
    load.read([&] {
        natsMsg* message = nullptr;
        must(natsSubscription_NextMsg(&message, subscription, 10'000));
        load.take(std::as_bytes(
            std::span(natsMsg_GetData(message), static_cast<std::size_t>(natsMsg_GetDataLength(message)))));
        natsMsg_Destroy(message);
    });
}

}  // namespace
}  // namespace fulmar::perf

int main(int argc, char** argv) {
    return fulmar::perf::run_stored_load(argc, argv, fulmar::perf::load_stream);
}
