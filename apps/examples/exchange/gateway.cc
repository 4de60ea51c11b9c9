// Takes orders from its input, a line each, and prints what becomes of them. At the end of the input it goes
// on until none of its orders is open; the exchange cancels those of a gateway that ends earlier.
#include <set>
#include <unistd.h>

#include "fulmar/requester.h"
#include "fulmar/sbe/decoder.h"
#include "input_lines.h"
#include "messages.h"
#include "observe.h"
#include "request_line.h"
#include "text.h"

using namespace fulmar::examples;
// A gateway that waited for its output's reader would be declared gone, and its orders cancelled.
using fulmar::drivers::print_line;

namespace {

constexpr fulmar::Duration kRequestTimeout = fulmar::seconds(60);
/// It notices Ctrl-C within this time.
constexpr fulmar::Duration kWaitMax = fulmar::milliseconds(100);

class OrderDesk {
  public:
    void place(fulmar::Requester& requester, const std::string& line, std::uint32_t account) {
        const auto request = exchange::request_of(line, account);
        if (!request) {
            return print_line(request.error().message);
        }
        const auto on_answer = [this, text = exchange::text_of(*request)](const fulmar::Answer& answer) {
            if (!answer) {
                return print_line(text + ": " + std::string(answer.text()));
            }
            print_line(std::to_string(answer.index) + ": " + text);
            hear(answer.bytes);
        };
        if (const fulmar::Status taken = requester.request(*request, kRequestTimeout, on_answer); !taken) {
            print_line(taken.error().message);
        }
    }

    /// Takes a report: an answer, or what happens to an order later.
    void hear(std::span<const std::byte> report) {
        using fulmar::sbe::Decoder;
        print_line(exchange::text_of(report));
        if (const auto accepted = Decoder<exchange::Accepted>::decode(report)) {
            open_orders_.insert(accepted->get<"order">());
        } else if (const auto cancelled = Decoder<exchange::Cancelled>::decode(report)) {
            open_orders_.erase(cancelled->get<"order">());
        } else if (const auto executed = Decoder<exchange::Executed>::decode(report);
                   executed && executed->get<"left">() == 0) {
            open_orders_.erase(executed->get<"order">());
        }
    }

    [[nodiscard]] bool has_open_orders() const { return !open_orders_.empty(); }

  private:
    std::set<std::uint64_t> open_orders_;
};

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

    OrderDesk desk;
    const auto on_message = [&desk](const fulmar::Sequenced& message) {
        if (message.to != fulmar::kEverybody) {
            desk.hear(message.bytes);
        }
    };
    auto requester = fulmar::Requester::open({.driver = flags.driver,
        .sequencer = flags.sequencer,
        .name = name,
        .application = "engine",
        .on_message = on_message,
        .gives_up = [] { return !running; },
        .reads = fulmar::Reads::kInbox});
    if (!requester) {
        return failed(requester.error());
    }
    exchange::InputLines input;
    while (running && (!input.has_ended() || requester->open_requests() > 0 || desk.has_open_orders())) {
        const auto line = input.next();
        if (line && !line->empty()) {
            desk.place(*requester, *line, account);
        }
        (void)requester->poll(line ? fulmar::Duration{} : kWaitMax, input.has_ended() ? -1 : STDIN_FILENO);
        if (requester->error()) {
            return failed(*requester->error());
        }
    }
    return 0;
}
