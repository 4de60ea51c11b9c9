// The C library's writers and readers of topics.
#include <algorithm>
#include <vector>

#include "archive_client/topic_reading.h"
#include "drivers/bindings/c/options.h"
#include "drivers/bindings/c/streams.h"
#include "drivers/client_runtime/private_driver.h"
#include "drivers/secret_file/credentials.h"

namespace fulmar::c {
namespace {

std::string topic_in(const Options& given) {
    const auto name = given.text("topic");
    if (!name) {
        raise(FULMAR_INVALID, "the option topic is missing: give the topic's name");
    }
    return *name;
}

TopicOptions topic_options(const Options& given, const Loop& loop) {
    TopicOptions options{.on_error = warn};
    options.archive.control_request_channel = given.text("archive").value_or("aeron:ipc");
    if (loop.own_driver() != nullptr && !given.text("archive")) {
        raise(FULMAR_ENDED, drivers::why_no_archive(topic_in(given)), EndReason::kOther);
    }
    if (const auto path = given.text("credentials-file")) {
        options.archive.credentials = value_or_raise(drivers::read_credentials(*path), FULMAR_INVALID);
    }
    return options;
}

template <class End>
void await_ready(End& end, Loop& loop, const Pin& caller) {
    for (const Instant deadline = loop.now() + loop.connect_timeout(); (void)end.poll(), !end.is_ready();) {
        if (end.error() || loop.now() >= deadline) {
            raise(FULMAR_ENDED, end.obstacle(), end.error() ? EndReason::kRefused : EndReason::kTimedOut);
        }
        loop.pause(caller, end.next_due(loop.now()));
    }
}

class TopicWriterObject final : public Offering {
  public:
    TopicWriterObject(std::shared_ptr<Loop> owner, const Pin& caller, const char* const* options)
        : Offering(std::move(owner), caller) {
        const Options given(options, {"topic", "archive", "credentials-file"});
        TopicOptions topic = topic_options(given, *loop());
        topic.on_error = [this](const Error& error) { writer_->error() ? void() : warn(error); };
        writer_ = TopicWriter::open(client(), topic_in(given), topic);
        await_ready(*writer_, *loop(), caller);
    }
    ~TopicWriterObject() override {
        if (const Status closed = writer_->close(); !closed) {
            report_left(closed.error().message);
        }
    }
    TopicWriterObject(const TopicWriterObject&) = delete;
    TopicWriterObject& operator=(const TopicWriterObject&) = delete;

    fulmar_status offer(
        std::span<const std::byte> bytes, std::int64_t reserved_value, std::uint64_t* position) override {
        if (reserved_value != 0) {
            return refuse(
                FULMAR_INVALID, "a topic's writer takes no reserved value: put it into the message");
        }
        const OfferResult offered = writer_->offer(bytes);
        is_waiting_ = offered.is_worth_retrying() || offered.is_not_connected();
        if (offered) {
            return accept(offered, position);
        }
        check_end();
        if (is_waiting_) {
            return refuse(offered.is_not_connected() ? FULMAR_NOT_CONNECTED : FULMAR_BACK_PRESSURED,
                writer_->obstacle());
        }
        return refuse_for_good(offered, bytes.size(), *writer_->publication());
    }

    fulmar_status flush(std::uint64_t* position) {
        const Result<bool> is_durable = writer_->poll_flush();
        is_waiting_ = is_durable && !*is_durable;
        if (position != nullptr) {
            *position = static_cast<std::uint64_t>(writer_->durable_position());
        }
        if (!is_durable) {
            check_end();
            return refuse(FULMAR_FAILED, is_durable.error().message);
        }
        return is_waiting_ ? refuse(FULMAR_BACK_PRESSURED, writer_->obstacle()) : FULMAR_OK;
    }

    [[nodiscard]] Instant next_due(Instant now) const override {
        return is_waiting_ ? writer_->next_due(now) : Instant::never();
    }

  private:
    void check_end() const {
        if (client().is_closed()) {
            raise_end();
        }
        if (writer_->error()) {
            raise(FULMAR_ENDED, writer_->error()->message, EndReason::kRefused);
        }
    }

    std::unique_ptr<TopicWriter> writer_;
    bool is_waiting_ = false;
};

class TopicReaderObject final : public Receiving {
  public:
    TopicReaderObject(std::shared_ptr<Loop> owner, const Pin& caller, const char* const* options)
        : Receiving(std::move(owner), caller) {
        const Options given(options, {"topic", "archive", "credentials-file", "from", "live", "end-at-loss"});
        const TopicStart start =
            value_or_raise(TopicStart::parse(given.text("from").value_or("beginning")), FULMAR_INVALID);
        TopicOptions topic = topic_options(given, *loop());
        topic.is_live = given.is_true("live");
        topic.events = event_handlers();
        if (const auto add_gap = topic.events.on_gap) {
            topic.events.on_gap = [this, add_gap](const Gap& gap) {
                add_gap(gap);
                if (gap.is_raw()) {
                    places_.push_back(reader_->reading().place_at_hand());
                }
            };
        }
        topic.on_error = [this](const Error& error) {
            if (!reader_->error()) {
                loop()->wants_events() ? batch_.add_notice(error.message) : warn(error);
            }
        };
        const auto on_message = [this](std::span<const std::byte> bytes, const Header& header) {
            add(bytes, header);
            places_.push_back(reader_->reading().place_at_hand());
        };
        reader_ =
            value_or_raise(TopicReader::open(client(), topic_in(given), start, on_message, std::move(topic)),
                FULMAR_INVALID);
        if (given.is_true("end-at-loss")) {
            reader_->reading().end_at_loss();
        }
        await_ready(*reader_, *loop(), caller);
        reader_->reading().copy_cursor(after_);
    }

    const fulmar_batch& poll() override {
        places_.clear();
        loop()->add_work(reader_->poll(kFragmentsPerPoll));
        std::swap(before_, after_);
        reader_->reading().copy_cursor(after_);
        count_ = 0;
        if (batch_.is_empty() && reader_->error()) {
            client().is_closed() ? raise_end()
                                 : raise(FULMAR_ENDED, reader_->error()->message, EndReason::kRefused);
        }
        const fulmar_batch& batch = batch_.show();
        count_ = batch.count;
        return batch;
    }

    /// A batch has its events first, except overruns. A place among them lies before them all, so that no gap
    /// goes untold.
    const char* cursor(std::size_t count) {
        if (count > count_) {
            raise(FULMAR_INVALID,
                "the last batch has only " + std::to_string(count_) + " entries: give no higher count");
        }
        const std::size_t unread = count_ - count;
        archive_client::TopicCursor place = unread > places_.size() ? before_ : after_;
        if (unread <= places_.size()) {
            const auto later = std::span(places_).last(unread);
            for (auto& [run, position] : place.positions) {
                const auto next = std::ranges::find(later, run, &Place::run);
                position = next != later.end() ? next->from : position;
            }
        }
        text_ = place.text();
        return text_.c_str();
    }

    [[nodiscard]] Instant next_due(Instant now) const override {
        return reader_ != nullptr ? reader_->next_due(now) : Instant::never();
    }

  private:
    using Place = archive_client::TopicReading::Place;

    std::unique_ptr<TopicReader> reader_;
    archive_client::TopicCursor before_;
    archive_client::TopicCursor after_;
    std::vector<Place> places_;  // of the last batch's messages and overruns
    std::size_t count_ = 0;
    std::string text_;
};

template <class End, class Handle>
fulmar_status open_topic(fulmar_client* client, const char* const* options, Handle** end) {
    return guarded([&] {
        auto& handle = result(end);
        const Use<ClientObject> use(client);
        open_handle(std::make_unique<End>(use->loop(), use.pin(), options), handle);
    });
}

template <class End, class Base>
End& topic_end(const Use<Base>& use) {
    auto* end = dynamic_cast<End*>(use.pin().object());
    if (end == nullptr) {
        raise(FULMAR_INVALID, "this is a plain stream, which nothing records: open a topic instead");
    }
    return *end;
}

}  // namespace
}  // namespace fulmar::c

using namespace fulmar::c;

fulmar_status fulmar_topic_writer_open(
    fulmar_client* client, const char* const* options, fulmar_publication** publication) {
    return open_topic<TopicWriterObject>(client, options, publication);
}

fulmar_status fulmar_topic_writer_flush(fulmar_publication* publication, uint64_t* position) {
    return guarded([&] { return topic_end<TopicWriterObject>(Use<Offering>(publication)).flush(position); });
}

fulmar_status fulmar_topic_reader_open(
    fulmar_client* client, const char* const* options, fulmar_subscription** subscription) {
    return open_topic<TopicReaderObject>(client, options, subscription);
}

fulmar_status fulmar_topic_reader_cursor(
    fulmar_subscription* subscription, size_t count, const char** cursor) {
    return guarded([&] {
        const char*& text = result(cursor);
        text = topic_end<TopicReaderObject>(Use<Receiving>(subscription)).cursor(count);
    });
}
