/// Owns a file descriptor, and closes it.
/// threads: one owner.
#pragma once

#include <unistd.h>
#include <utility>

namespace fulmar::drivers {

class Descriptor {
  public:
    Descriptor() = default;
    /// Takes the result of a call such as open(). It is negative if that call has failed.
    explicit Descriptor(int number) : number_(number) {}
    Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
    /// `other` gets the former descriptor, and closes it.
    Descriptor& operator=(Descriptor&& other) noexcept {
        std::swap(number_, other.number_);
        return *this;
    }
    ~Descriptor() {
        if (is_open()) {
            (void)::close(number_);
        }
    }

    [[nodiscard]] bool is_open() const { return number_ >= 0; }
    [[nodiscard]] int get() const { return number_; }

  private:
    int number_ = -1;
};

}  // namespace fulmar::drivers
