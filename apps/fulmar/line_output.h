/// Collects the lines of stdout, so that a burst of them takes one write.
/// threads: one. A failed write shows in ferror(stdout).
#pragma once

#include <cstdio>
#include <string>

namespace fulmar::cli {

class LineOutput {
  public:
    LineOutput() = default;
    ~LineOutput() { flush(); }
    LineOutput(const LineOutput&) = delete;
    LineOutput& operator=(const LineOutput&) = delete;

    /// A line is appended to this text, and ends with end_line().
    [[nodiscard]] std::string& text() { return text_; }
    void end_line() {
        text_ += '\n';
        if (text_.size() >= kBurstBytes) {
            flush();
        }
    }
    /// The owner calls it before it waits, and before it prints anything else.
    void flush() {
        if (!text_.empty()) {
            (void)std::fwrite(text_.data(), 1, text_.size(), stdout);
            (void)std::fflush(stdout);
            text_.clear();
        }
    }

  private:
    static constexpr std::size_t kBurstBytes = std::size_t{64} * 1024;

    std::string text_;
};

}  // namespace fulmar::cli
