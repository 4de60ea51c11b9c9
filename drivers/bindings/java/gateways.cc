// The native methods for clients and gateways.
#include <array>
#include <cstdint>

#include "drivers/bindings/java/binder.h"
#include "drivers/bindings/java/glue.h"

namespace fulmar::java {
namespace {

jlong client_open(JNIEnv* env, jclass native, jbyteArray options) {
    fulmar_client* client = nullptr;
    check(env, native, fulmar_client_open(words_in(text_of(env, options)).data(), &client));
    return address_of(client);
}

void client_close(JNIEnv* env, jclass native, jlong client) {
    check(env, native, fulmar_close(at<fulmar_client>(client)));
}

void client_wait(JNIEnv* env, jclass native, jlong client, jlong timeout_ns) {
    const fulmar_status status = fulmar_client_wait(at<fulmar_client>(client), timeout_ns);
    check(env, native, status == FULMAR_INTERRUPTED ? FULMAR_OK : status);
}

void client_wake(JNIEnv*, jclass, jlong client) {
    fulmar_client_wake(at<fulmar_client>(client));
}

jlong gateway_open(JNIEnv* env, jclass native, jlong client, jbyteArray options) {
    fulmar_gateway* gateway = nullptr;
    check(env, native,
        fulmar_gateway_open(at<fulmar_client>(client), words_in(text_of(env, options)).data(), &gateway));
    return address_of(gateway);
}

void gateway_close(JNIEnv* env, jclass native, jlong gateway) {
    check(env, native, fulmar_close(at<fulmar_gateway>(gateway)));
}

jlong gateway_take(JNIEnv* env, jclass native, jlong gateway, jboolean is_request, jlong data, jint length,
    jlong timeout_ns) {
    const auto take = is_request == JNI_TRUE ? fulmar_gateway_request : fulmar_gateway_send;
    std::uint64_t number = 0;
    check(env, native,
        take(at<fulmar_gateway>(gateway), at<void>(data), static_cast<std::size_t>(length), timeout_ns,
            &number));
    return static_cast<jlong>(number);
}

jlong gateway_poll(JNIEnv* env, jclass native, jlong gateway) {
    const fulmar_batch* batch = nullptr;
    const bool is_polled = check(env, native, fulmar_gateway_poll(at<fulmar_gateway>(gateway), &batch));
    return is_polled && batch->count > 0 ? address_of(batch) : 0;
}

void gateway_state(JNIEnv* env, jclass native, jlong gateway, jlongArray to) {
    const fulmar_gateway_state* state = nullptr;
    if (check(env, native, fulmar_gateway_get_state(at<fulmar_gateway>(gateway), &state))) {
        const auto& place = state->bookmark.opaque;
        const std::array<std::uint64_t, 11> words{place[0], place[1], place[2], place[3], place[4],
            state->index, state->max_length, state->previous, state->survived, state->id,
            state->is_history_changed};
        env->SetLongArrayRegion(to, 0, words.size(), reinterpret_cast<const jlong*>(words.data()));
    }
}

}  // namespace

bool bind_gateways(const Binder& binder) {
    return binder.add<client_open>("clientOpen") && binder.add<client_close>("clientClose") &&
           binder.add<client_wait>("clientWait") && binder.add<client_wake>("clientWake") &&
           binder.add<gateway_open>("gatewayOpen") && binder.add<gateway_close>("gatewayClose") &&
           binder.add<gateway_take>("gatewayTake") && binder.add<gateway_poll>("gatewayPoll") &&
           binder.add<gateway_state>("gatewayState");
}

}  // namespace fulmar::java
