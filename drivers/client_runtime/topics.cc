// Topics on this machine's routes, and on a Transport.
#include <cstdio>

#include "archive_client/topic_reading.h"
#include "archive_client/topic_writing.h"
#include "fulmar/transport.h"

namespace fulmar {
namespace {

archive_client::TopicLink::Connect connector_on(Client& client) {
    return [&client](ArchiveClientOptions options) {
        return ArchiveClient::async_connect(client, std::move(options));
    };
}

}  // namespace

Result<std::unique_ptr<TopicReader>> TopicReader::open(
    Client& client, std::string name, const TopicStart& start, TopicHandler handler, TopicOptions options) {
    return archive_client::TopicReading::open(
        client, std::move(name), start, std::move(handler), std::move(options), connector_on(client));
}

std::unique_ptr<TopicWriter> TopicWriter::open(
    Client& client, std::string name, const TopicOptions& options) {
    auto writing = std::make_unique<Core>(client, std::move(name), options, connector_on(client));
    writing->close_at_end(
        [](const Error& error) { (void)std::fprintf(stderr, "fulmar: %s\n", error.message.c_str()); });
    return std::make_unique<TopicWriter>(std::move(writing));
}

template <class End>
struct Transport::TopicEnd final : Polled {
    explicit TopicEnd(std::unique_ptr<End> given) : end(std::move(given)) {}
    int poll() override {
        if constexpr (std::is_same_v<End, TopicReader>) {
            return end->poll();
        } else {
            end->poll();
            return 0;
        }
    }
    [[nodiscard]] Instant next_due(Instant now) const override { return end->next_due(now); }

    std::unique_ptr<End> end;
};

template <class End>
Result<End*> Transport::await_topic(std::unique_ptr<End> end, Duration wait) {
    End* const result = end.get();
    auto polled = std::make_unique<TopicEnd<End>>(std::move(end));
    // A reader that has just become ready has no replay yet, so no message comes before the caller has it.
    const auto is_over = [&] { return result->is_ready() || result->error(); };
    for (const Instant deadline = client().now() + wait;
         !is_over() && is_open() && client().now() < deadline;) {
        poll_until(milliseconds(1), [&] { return polled->poll() > 0 || is_over(); });
    }
    if (!result->is_ready() || result->error()) {
        return fail(ErrorCode::kGeneric, result->obstacle());
    }
    adopt(std::move(polled));
    return result;
}

Result<TopicReader*> Transport::read_topic(
    std::string name, const TopicStart& start, TopicHandler handler, TopicOptions options) {
    FULMAR_TRY_VOID(prepare(name, options));
    const Duration wait = options.archive.message_timeout;
    FULMAR_TRY(
        reader, TopicReader::open(client(), std::move(name), start, std::move(handler), std::move(options)));
    return await_topic(std::move(reader), wait);
}

Result<TopicWriter*> Transport::publish_topic(std::string name, TopicOptions options) {
    FULMAR_TRY_VOID(prepare(name, options));
    return await_topic(
        TopicWriter::open(client(), std::move(name), options), options.archive.message_timeout);
}

OfferResult Transport::send(TopicWriter& topic, std::span<const std::byte> message, Duration wait) {
    OfferResult result = topic.offer(message);
    if (result && round_->driver == nullptr) [[likely]] {
        return result;
    }
    const auto is_final = [&result] { return !result.is_worth_retrying() && !result.is_not_connected(); };
    if (!is_final()) [[unlikely]] {
        poll_until(wait, [&] {
            result = topic.offer(message);
            return is_final();
        });
    }
    after_send(result.is_bad_length() ? topic.publication() : nullptr, message.size(),
        !is_final() && is_open() && wait > Duration{} ? topic.obstacle() : std::string());
    return result;
}

Status Transport::flush(TopicWriter& topic, Duration wait) {
    Result<bool> is_durable = false;
    const Instant deadline = client().now() + std::min(wait, seconds(INT32_MAX));
    // A program that a signal has told to end still flushes.
    do {
        poll_until(deadline - client().now(), [&] {
            is_durable = topic.poll_flush();
            return !is_durable || *is_durable;
        });
        FULMAR_TRY_VOID(is_durable);
    } while (!*is_durable && !client().is_closed() && client().now() < deadline);
    return *is_durable ? Status(Done{}) : fail(ErrorCode::kGeneric, topic.obstacle());
}

}  // namespace fulmar
