#include "input_lines.h"

#include <cerrno>
#include <poll.h>
#include <unistd.h>

namespace exchange {

std::optional<std::string> InputLines::next() {
    std::size_t end = text_.find('\n');
    if (end == text_.npos && !has_ended_) {
        read_more();
        end = text_.find('\n');
    }
    if (end == text_.npos) {
        return std::nullopt;
    }
    std::string line = text_.substr(0, end);
    text_.erase(0, end + 1);
    return line;
}

void InputLines::read_more() {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (::poll(&input, 1, 0) <= 0) {
        return;
    }
    char bytes[4096];
    const ssize_t count = ::read(STDIN_FILENO, bytes, sizeof bytes);
    if (count > 0) {
        text_.append(bytes, static_cast<std::size_t>(count));
    } else if (count == 0 || errno != EINTR) {
        has_ended_ = true;
        text_ += text_.empty() ? "" : "\n";  // the last line may lack its end
    }
}

}  // namespace exchange
