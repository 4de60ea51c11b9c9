// Fills a media driver with publications, with streams, or with clients that have one stream each.
#include <array>

#include "perf/e2e/scale_subject.h"

namespace fulmar::perf {
namespace {

class DriverSubject final : public ScaleSubject {
  public:
    using ScaleSubject::ScaleSubject;

    Status open() override {
        if (options_.dir.empty()) {
            FULMAR_TRY(driver, MediaDriver::start(driver_options()));
            driver_ = std::move(driver);
        }
        FULMAR_TRY(client, connect(driver_ != nullptr ? driver_->dir() : options_.dir));
        client_ = std::move(client);
        FULMAR_TRY_VOID(open_stream(*client_, kBusyStream, busy_));
        mapped_at_first_ = mapped_bytes(*client_);
        return Done{};
    }

    int poll() override {
        const int work = driver_ != nullptr ? driver_->poll() : 0;
        return work + (client_ != nullptr ? client_->poll() : 0);
    }

    Status add(int number) override {
        Piece& piece = pieces_.emplace_back();
        const std::int32_t stream_id = kBusyStream + 1 + number;
        if (options_.kind == "publications") {
            FULMAR_TRY(publication, client_->add_publication(channel(kStreamPort), stream_id));
            piece.publication = std::move(publication);
            return Done{};
        }
        if (options_.kind == "clients") {
            FULMAR_TRY(client, connect(client_->dir()));
            clients_.push_back(std::move(client));
        }
        return open_stream(clients_.empty() ? *client_ : *clients_.back(), stream_id, piece);
    }

    Status exchange() override {
        const std::array<std::byte, 32> message{};
        FULMAR_TRY_VOID(
            await("room for a message", [&] { return busy_.publication->offer(message).is_ok(); }));
        (void)poll();  // Over IPC the message would arrive without a duty cycle.
        return await("a message", [&] {
            return busy_.subscription->poll([](std::span<const std::byte>, const Header&) {}, 1) > 0;
        });
    }

    Status remove(int number) override {
        const auto index = static_cast<std::size_t>(number);
        if (!clients_.empty()) {
            if (const auto error = clients_[index]->terminal_error()) {
                return Unexpected{*error};
            }
            clients_[index]->close();
        }
        pieces_[index] = {};
        // The driver answers in order, so it has seen the removal when it answers this.
        FULMAR_TRY_VOID(client_->next_available_session_id(kBusyStream));
        return Done{};
    }

    Status drain() override {
        // A driver in another process deletes its logs when it likes, and its time is not counted.
        if (driver_ != nullptr) {
            FULMAR_TRY_VOID(await_asleep("the driver to delete the logs",
                [&] { return mapped_bytes(*client_) <= mapped_at_first_ && poll() == 0; }));
        }
        // A log's memory is free when its last client has unmapped it.
        busy_ = {};
        clients_.clear();
        client_.reset();
        driver_.reset();
        return Done{};
    }

    void tend() override {
        for (const auto& client : clients_) {
            while (client->poll() > 0) {
            }
        }
    }

  private:
    static constexpr int kStreamPort = 21'000;
    static constexpr std::int32_t kBusyStream = 1000;

    struct Piece {
        std::unique_ptr<Publication> publication;
        std::unique_ptr<Subscription> subscription;
    };

    Status open_stream(Client& client, std::int32_t stream_id, Piece& piece) {
        FULMAR_TRY(subscription, client.add_subscription(channel(kStreamPort), stream_id));
        FULMAR_TRY(publication, client.add_publication(channel(kStreamPort), stream_id));
        piece = {std::move(publication), std::move(subscription)};
        return await("a stream to connect", [&] {
            (void)client.poll();
            return piece.publication->is_connected() && piece.subscription->is_connected();
        });
    }

    std::unique_ptr<MediaDriver> driver_;
    std::unique_ptr<Client> client_;
    std::vector<std::unique_ptr<Client>> clients_;  // one for each piece, or none
    Piece busy_;
    std::vector<Piece> pieces_;
    std::int64_t mapped_at_first_ = 0;
};

}  // namespace

std::unique_ptr<ScaleSubject> make_driver_subject(const ScaleOptions& options) {
    return std::make_unique<DriverSubject>(options);
}

}  // namespace fulmar::perf
