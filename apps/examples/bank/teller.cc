// A gateway brings requests in from outside. This one sends its arguments: ./teller "alice 100" "alice -30"
#include <fulmar/requester.h>
#include <iostream>

int main(int argc, char** argv) {
    auto teller =
        fulmar::Requester::open({.name = "teller", .application = "bank", .starts_driver = true}, argc, argv);
    if (!teller) {
        std::cerr << teller.error().message << '\n';
        return 1;
    }
    for (const std::string& request : teller->arguments()) {
        const fulmar::Answer& answer = teller->call(request, fulmar::seconds(15));
        (answer ? std::cout : std::cerr) << answer.text() << '\n';  // Without an answer, the text says why.
        if (!answer) {
            return 1;
        }
    }
}
