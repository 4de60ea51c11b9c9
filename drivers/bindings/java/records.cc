// Copies messages and bookmarks into the records that Java reads.
#include <array>
#include <cstdint>
#include <cstring>
#include <span>

#include "drivers/bindings/java/binder.h"
#include "drivers/bindings/java/glue.h"

namespace fulmar::java {
namespace {

/// Precedes a message's data, which is padded to 8 bytes. Records.java has the same layout.
struct Header {
    std::uint64_t index;
    std::int64_t time_ns;
    std::uint64_t cause;
    std::uint64_t sequence;
    std::uint64_t number;
    fulmar_bookmark bookmark;
    std::int32_t length;
    std::int32_t source;
    std::int32_t to;
    std::int16_t kind;
    std::int16_t has_bookmark;
    std::int64_t reserved_value;
};
static_assert(sizeof(Header) == 104);

void write_record(const fulmar_message& message, std::byte* to) {
    const bool has_bookmark = message.bookmark != nullptr;
    const Header header{message.index, message.time_ns, message.cause, message.sequence, message.number,
        has_bookmark ? *message.bookmark : fulmar_bookmark{}, static_cast<std::int32_t>(message.length),
        message.source, message.to, message.kind, has_bookmark, message.reserved_value};
    std::memcpy(to, &header, sizeof header);
    std::memcpy(to + sizeof header, message.data, message.length);
}

void copy_message(JNIEnv*, jclass, jlong message, jlong to) {
    write_record(*at<const fulmar_message>(message), at<std::byte>(to));
}

std::span<const fulmar_message* const> messages_of(jlong batch) {
    return {at<const fulmar_batch>(batch)->messages, at<const fulmar_batch>(batch)->count};
}

jlong batch_size(JNIEnv*, jclass, jlong batch) {
    std::size_t size = 0;
    for (const fulmar_message* message : messages_of(batch)) {
        size += record_size(*message);
    }
    return static_cast<jlong>(size);
}

void copy_batch(JNIEnv*, jclass, jlong batch, jlong to) {
    auto* next = at<std::byte>(to);
    for (const fulmar_message* message : messages_of(batch)) {
        write_record(*message, next);
        next += record_size(*message);
    }
}

jbyteArray bookmark_text(JNIEnv* env, jclass native, jlongArray words) {
    fulmar_bookmark bookmark{};
    env->GetLongArrayRegion(words, 0, std::size(bookmark.opaque), reinterpret_cast<jlong*>(bookmark.opaque));
    std::array<char, FULMAR_BOOKMARK_TEXT_SIZE> text{};
    return check(env, native, fulmar_bookmark_text(&bookmark, text.data())) ? array_of(env, text.data())
                                                                            : nullptr;
}

jlong buffer_address(JNIEnv* env, jclass, jobject buffer) {
    return address_of(env->GetDirectBufferAddress(buffer));
}

}  // namespace

std::size_t record_size(const fulmar_message& message) {
    return sizeof(Header) + ((message.length + 7) & ~std::size_t{7});
}

bool bind_records(const Binder& binder) {
    return binder.add<buffer_address>("bufferAddress") && binder.add<copy_message>("copyMessage") &&
           binder.add<batch_size>("batchSize") && binder.add<copy_batch>("copyBatch") &&
           binder.add<bookmark_text>("bookmarkText");
}

}  // namespace fulmar::java
