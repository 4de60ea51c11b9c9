/// What the tests of the C library share. c.py starts the members, and names them in the environment.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "fulmar/c.h"

namespace c_test {

inline constexpr std::int64_t kTestTimeout_ns = 30'000'000'000;

inline std::string last_text() {
    return fulmar_last_error()->text;
}

#define REQUIRE_OK(call) REQUIRE_MESSAGE((call) == FULMAR_OK, c_test::last_text())

inline void expect_error(fulmar_status status, fulmar_status wanted, const char* words) {
    CHECK_MESSAGE(status == wanted, last_text());
    CHECK_MESSAGE(last_text().find(words) != std::string::npos, last_text());
}

/// An array of options that lives as long as the expression.
struct Options {
    Options(std::initializer_list<std::string> given) : texts(given) {}
    const char* const* get() {
        for (const std::string& each : texts) {
            pointers.push_back(each.c_str());
        }
        pointers.push_back(nullptr);
        return pointers.data();
    }
    std::vector<std::string> texts;
    std::vector<const char*> pointers;
};

inline std::string variable(const char* name) {
    const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing sets it
    REQUIRE_MESSAGE(value != nullptr, "c.py sets ", name);
    return value;
}

struct Client {
    explicit Client(Options options = {}) { REQUIRE_OK(fulmar_client_open(options.get(), &handle)); }
    ~Client() { fulmar_client_close(handle); }
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    fulmar_client* handle = nullptr;
};

inline std::string text_of(const fulmar_message& message) {
    return {reinterpret_cast<const char*>(message.data), message.length};
}

inline std::string text_of(const fulmar_bookmark& bookmark) {
    char text[FULMAR_BOOKMARK_TEXT_SIZE];
    REQUIRE_OK(fulmar_bookmark_text(&bookmark, text));
    return text;
}

/// A message that outlives its batch.
struct Kept : fulmar_message {
    explicit Kept(const fulmar_message& message)
        : fulmar_message(message),
          text(text_of(message)),
          place(bookmark != nullptr ? text_of(*bookmark) : "") {}
    std::string text;
    std::string place;
};

/// Polls until it has so many messages other than notices.
template <class Handle>
std::vector<Kept> collect(const Client& client, fulmar_status (*poll)(Handle*, const fulmar_batch**),
    Handle* handle, std::size_t count) {
    std::vector<Kept> kept;
    for (const fulmar_batch* batch = nullptr; kept.size() < count;) {
        REQUIRE_OK(poll(handle, &batch));
        for (std::size_t i = 0; i < batch->count; ++i) {
            if (batch->messages[i]->kind != FULMAR_NOTICE) {
                kept.emplace_back(*batch->messages[i]);
            }
        }
        REQUIRE_OK(fulmar_client_wait(client.handle, kept.size() < count ? FULMAR_FOREVER : 0));
    }
    return kept;
}

/// An application that adds up the lengths of its messages, and answers each with its own bytes.
struct Echo {
    static Echo& of(void* self) { return *static_cast<Echo*>(self); }

    static fulmar_application table() {
        return {.size = sizeof(fulmar_application),
            .on_message =
                [](void* self, const fulmar_message* message, fulmar_turn* turn) {
                    of(self).total += message->length;
                    return text_of(*message) == "quiet"
                               ? FULMAR_OK
                               : fulmar_turn_reply(turn, message->data, message->length);
                },
            .take_snapshot =
                [](void* self, fulmar_writer* writer, std::size_t, int*) {
                    return fulmar_writer_write(writer, &of(self).total, sizeof(total));
                },
            .load_snapshot =
                [](void* self, const std::uint8_t* record, std::size_t, std::uint32_t) {
                    std::memcpy(&of(self).total, record, sizeof(total));
                    return FULMAR_OK;
                },
            .state_hash =
                [](void* self, std::uint64_t* hash) {
                    *hash = of(self).total;
                    return FULMAR_OK;
                },
            .destroy = [](void* self) { delete &of(self); }};
    }
    /// The table outlives it.
    static fulmar_factory factory(
        fulmar_application& table, const char* name = "echo", std::uint32_t version = 1) {
        return {.size = sizeof(fulmar_factory),
            .name = name,
            .version = version,
            .create =
                [](void* context, void** self, const fulmar_application** shown) {
                    *shown = static_cast<const fulmar_application*>(context);
                    *self = new Echo;
                    return FULMAR_OK;
                },
            .context = &table};
    }

    std::uint64_t total = 0;
};

}  // namespace c_test
