// The native methods that an application calls from its callbacks: turns, snapshot writers and hashes.
#include <cstdint>
#include <string>

#include "drivers/bindings/java/binder.h"
#include "drivers/bindings/java/glue.h"

namespace fulmar::java {
namespace {

void turn_reply(JNIEnv* env, jclass native, jlong turn, jlong data, jint length) {
    check(env, native,
        fulmar_turn_reply(at<fulmar_turn>(turn), at<void>(data), static_cast<std::size_t>(length)));
}

void turn_send(JNIEnv* env, jclass native, jlong turn, jint to, jlong data, jint length) {
    check(env, native,
        fulmar_turn_send(at<fulmar_turn>(turn), static_cast<std::uint16_t>(to), at<void>(data),
            static_cast<std::size_t>(length)));
}

void turn_publish(JNIEnv* env, jclass native, jlong turn, jlong data, jint length) {
    check(env, native,
        fulmar_turn_publish(at<fulmar_turn>(turn), at<void>(data), static_cast<std::size_t>(length)));
}

void turn_schedule(JNIEnv* env, jclass native, jlong turn, jlong timer, jlong at_ns) {
    check(env, native, fulmar_turn_schedule(at<fulmar_turn>(turn), static_cast<std::uint64_t>(timer), at_ns));
}

void turn_cancel(JNIEnv* env, jclass native, jlong turn, jlong timer) {
    check(env, native, fulmar_turn_cancel(at<fulmar_turn>(turn), static_cast<std::uint64_t>(timer)));
}

jlong turn_time(JNIEnv* env, jclass native, jlong turn) {
    std::int64_t time_ns = 0;
    check(env, native, fulmar_turn_get(at<fulmar_turn>(turn), &time_ns, nullptr, nullptr));
    return time_ns;
}

jint turn_max_length(JNIEnv* env, jclass native, jlong turn) {
    std::size_t max_length = 0;
    check(env, native, fulmar_turn_get(at<fulmar_turn>(turn), nullptr, &max_length, nullptr));
    return static_cast<jint>(max_length);
}

jint turn_version(JNIEnv* env, jclass native, jlong turn) {
    std::uint32_t version = 0;
    check(env, native, fulmar_turn_get(at<fulmar_turn>(turn), nullptr, nullptr, &version));
    return static_cast<jint>(version);
}

void writer_write(JNIEnv* env, jclass native, jlong writer, jlong data, jint length) {
    check(env, native,
        fulmar_writer_write(at<fulmar_writer>(writer), at<void>(data), static_cast<std::size_t>(length)));
}

jlong hash_seed(JNIEnv*, jclass) {
    return static_cast<jlong>(FULMAR_HASH_SEED);
}

jlong hash_number(JNIEnv*, jclass, jlong hash, jlong number) {
    return static_cast<jlong>(
        fulmar_hash_number(static_cast<std::uint64_t>(hash), static_cast<std::uint64_t>(number)));
}

jlong hash_bytes(JNIEnv* env, jclass, jlong hash, jbyteArray array) {
    const std::string bytes = text_of(env, array);
    return static_cast<jlong>(
        fulmar_hash_bytes(static_cast<std::uint64_t>(hash), bytes.data(), bytes.size()));
}

}  // namespace

bool bind_turns(const Binder& binder) {
    return binder.add<turn_reply>("turnReply") && binder.add<turn_send>("turnSend") &&
           binder.add<turn_publish>("turnPublish") && binder.add<turn_schedule>("turnSchedule") &&
           binder.add<turn_cancel>("turnCancel") && binder.add<turn_time>("turnTime") &&
           binder.add<turn_max_length>("turnMaxLength") && binder.add<turn_version>("turnVersion") &&
           binder.add<writer_write>("writerWrite") && binder.add<hash_seed>("hashSeed") &&
           binder.add<hash_number>("hashNumber") && binder.add<hash_bytes>("hashBytes");
}

}  // namespace fulmar::java
