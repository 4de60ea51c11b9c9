// The native methods for streams and topics.
#include <cstdint>

#include "drivers/bindings/java/binder.h"
#include "drivers/bindings/java/glue.h"

namespace fulmar::java {
namespace {

template <class Stream, fulmar_status (*Open)(fulmar_client*, const char*, int32_t, Stream**)>
jlong stream_open(JNIEnv* env, jclass native, jlong client, jbyteArray channel, jint stream_id) {
    Stream* stream = nullptr;
    check(env, native, Open(at<fulmar_client>(client), text_of(env, channel).c_str(), stream_id, &stream));
    return address_of(stream);
}

template <class Stream, fulmar_status (*Open)(fulmar_client*, const char* const*, Stream**)>
jlong topic_open(JNIEnv* env, jclass native, jlong client, jbyteArray options) {
    Stream* stream = nullptr;
    check(env, native, Open(at<fulmar_client>(client), words_in(text_of(env, options)).data(), &stream));
    return address_of(stream);
}

void publication_close(JNIEnv* env, jclass native, jlong publication) {
    check(env, native, fulmar_close(at<fulmar_publication>(publication)));
}

void subscription_close(JNIEnv* env, jclass native, jlong subscription) {
    check(env, native, fulmar_close(at<fulmar_subscription>(subscription)));
}

/// Returns -1 if the caller must wait. last_error() then says why.
jlong position_or_wait(JNIEnv* env, jclass native, fulmar_status status, std::uint64_t position) {
    const bool must_wait = status == FULMAR_BACK_PRESSURED || status == FULMAR_NOT_CONNECTED;
    return !must_wait && check(env, native, status) ? static_cast<jlong>(position) : -1;
}

jlong publication_offer(
    JNIEnv* env, jclass native, jlong publication, jlong data, jint length, jlong reserved_value) {
    std::uint64_t position = 0;
    const fulmar_status status = fulmar_publication_offer_reserved(at<fulmar_publication>(publication),
        at<void>(data), static_cast<std::size_t>(length), reserved_value, &position);
    return position_or_wait(env, native, status, position);
}

jlong publication_offer_many(JNIEnv* env, jclass native, jlong publication, jlong messages, jint count) {
    std::size_t taken = 0;
    const fulmar_status status = fulmar_publication_offer_many(at<fulmar_publication>(publication),
        at<fulmar_bytes>(messages), static_cast<std::size_t>(count), &taken);
    return position_or_wait(env, native, taken > 0 ? FULMAR_OK : status, taken);
}

jlong topic_flush(JNIEnv* env, jclass native, jlong publication) {
    std::uint64_t position = 0;
    const fulmar_status status = fulmar_topic_writer_flush(at<fulmar_publication>(publication), &position);
    return position_or_wait(env, native, status, position);
}

jbyteArray last_error(JNIEnv* env, jclass) {
    return array_of(env, fulmar_last_error()->text);
}

jlong subscription_poll(JNIEnv* env, jclass native, jlong subscription) {
    const fulmar_batch* batch = nullptr;
    const bool is_polled =
        check(env, native, fulmar_subscription_poll(at<fulmar_subscription>(subscription), &batch));
    return is_polled && batch->count > 0 ? address_of(batch) : 0;
}

jbyteArray topic_cursor(JNIEnv* env, jclass native, jlong subscription, jint count) {
    const char* cursor = nullptr;
    const fulmar_status status = fulmar_topic_reader_cursor(
        at<fulmar_subscription>(subscription), static_cast<std::size_t>(count), &cursor);
    return check(env, native, status) ? array_of(env, cursor) : nullptr;
}

}  // namespace

bool bind_streams(const Binder& binder) {
    return binder.add<stream_open<fulmar_publication, fulmar_publication_open>>("publicationOpen") &&
           binder.add<stream_open<fulmar_subscription, fulmar_subscription_open>>("subscriptionOpen") &&
           binder.add<topic_open<fulmar_publication, fulmar_topic_writer_open>>("topicWriterOpen") &&
           binder.add<topic_open<fulmar_subscription, fulmar_topic_reader_open>>("topicReaderOpen") &&
           binder.add<publication_close>("publicationClose") &&
           binder.add<subscription_close>("subscriptionClose") &&
           binder.add<publication_offer>("publicationOffer") && binder.add<topic_flush>("topicFlush") &&
           binder.add<publication_offer_many>("publicationOfferMany") &&
           binder.add<last_error>("lastError") && binder.add<subscription_poll>("subscriptionPoll") &&
           binder.add<topic_cursor>("topicCursor");
}

}  // namespace fulmar::java
