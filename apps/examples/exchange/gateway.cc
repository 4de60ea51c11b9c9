// Takes orders from its input, a line each, and prints what becomes of them. At the end of the input it goes
// on until none of its orders is open; the exchange cancels those of a gateway that ends earlier.
#include <array>
#include <poll.h>
#include <unistd.h>
#include <vector>

#include "apps/examples/exchange/input_lines.h"
#include "apps/examples/exchange/ledger.h"
#include "apps/examples/exchange/observe.h"
#include "apps/examples/exchange/request_line.h"
#include "apps/examples/exchange/text.h"

using namespace fulmar::examples;

namespace {

/// A gateway that waited for its output's reader would be declared gone, and its orders cancelled.
void print(const std::string& line) {
    fulmar::drivers::print_line(line);
}

class OrderDesk {
  public:
    OrderDesk(fulmar::Gateway& gateway, std::uint32_t account)
        : gateway_(&gateway), account_(account), ledger_(gateway.previous().index) {}

    /// Returns how much it did.
    int poll(fulmar::Instant now) {
        const int lines = request_.empty() ? read_request() : 0;
        if (!request_.empty()) {
            send_request(now);
        }
        return lines + gateway_->poll(now, [this](const fulmar::Sequenced& message) { hear(message); });
    }
    [[nodiscard]] bool wants_input() const { return request_.empty() && !input_.has_ended(); }
    [[nodiscard]] bool is_done() const {
        return input_.has_ended() && request_.empty() && ledger_.unanswered() == 0 &&
               ledger_.open_orders() == 0;
    }

  private:
    /// Returns how many lines it has read.
    int read_request() {
        const auto line = input_.next();
        if (!line || line->empty()) {
            return line ? 1 : 0;
        }
        if (auto request = exchange::request_of(*line, account_)) {
            request_ = std::move(*request);
        } else {
            print(request.error().message);
        }
        return 1;
    }
    void send_request(fulmar::Instant now) {
        // When too many are under way, the next poll tries again.
        if (const fulmar::SendResult sent = gateway_->send(request_); sent.is_ok()) {
            gateway_->flush();
            ledger_.ask(sent.number(), request_, now);
            request_.clear();
        }
    }
    void hear(const fulmar::Sequenced& message) {
        if (message.is_refused) {
            const std::string_view reason(
                reinterpret_cast<const char*>(message.bytes.data()), message.bytes.size());
            print("refused by the sequencer: " + std::string(reason));
        } else if (message.from == gateway_->id()) {
            print(std::to_string(message.index) + ": " + exchange::text_of(message.bytes));
        } else if (message.to == gateway_->id()) {
            print(exchange::text_of(message.bytes));
        } else {
            return;  // it is for everybody
        }
        ledger_.hear(message);
    }

    fulmar::Gateway* gateway_;
    const std::uint32_t account_;
    exchange::Ledger ledger_;
    exchange::InputLines input_;
    std::vector<std::byte> request_;  // waits to be sent; empty: there is none
};

/// The program's own event loop, in which the waiter is one descriptor among others.
void block(fulmar::Waiter& waiter, bool wants_input) {
    std::array sources{pollfd{.fd = waiter.descriptor(), .events = POLLIN, .revents = 0},
        pollfd{.fd = wants_input ? STDIN_FILENO : -1, .events = POLLIN, .revents = 0}};
    (void)::poll(sources.data(), sources.size(), -1);
}

}  // namespace

int main(int argc, char** argv) {
    exchange::SequencerFlags flags;
    std::string name = "gateway";
    std::uint32_t account = 1;
    CommandLine command(
        "Sends orders to an exchange and prints the results. It reads one request per line:\n"
        "    buy 100 FULM 10.15\n"
        "    sell 100 FULM 10.15 for 5s\n"
        "    cancel 17");
    flags.add_to(command);
    command.add("--name", name, "The gateway's name; a newer gateway with the same name replaces this one");
    command.add("--account", account, "The number of the account that places the orders");
    command.parse(argc, argv);
    stop_on_signal();

    auto client = connect(flags.dir, "exchange_gateway");
    if (!client) {
        return failed(client.error());
    }
    auto gateway = fulmar::Gateway::open(
        **client, {.sequencer = flags.sequencer, .name = name, .waits_for_cluster = true});
    if (!gateway) {
        return failed(gateway.error());
    }
    OrderDesk desk(**gateway, account);
    fulmar::Waiter waiter(**client);
    while (running && !desk.is_done()) {
        if ((*gateway)->error()) {
            return failed(*(*gateway)->error());
        }
        const fulmar::Instant now = (*client)->now();
        const int work = desk.poll(now);
        if (waiter.may_block(work, (*gateway)->next_due(now))) {
            block(waiter, desk.wants_input());
        }
    }
    return 0;
}
