#include <fcntl.h>
#include <fstream>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "drivers/files/descriptor.h"
#include "drivers/files/whole_file.h"
#include "tests/temporary_directory.h"

TEST_CASE("descriptor: only its last owner closes it") {
    const int number = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    fulmar::drivers::Descriptor last;
    {
        fulmar::drivers::Descriptor first(number);
        fulmar::drivers::Descriptor second(std::move(first));
        last = std::move(second);
    }
    CHECK(::fcntl(number, F_GETFD) >= 0);
    last = {};
    CHECK_FALSE(last.is_open());
    CHECK(::fcntl(number, F_GETFD) < 0);
}

TEST_CASE("whole file: it is read to its end, or beyond the limit") {
    const fulmar::test::TemporaryDirectory directory;
    const std::string path = directory.path() + "/zeros";
    const std::string bytes(10'000, '\0');
    std::ofstream(path) << bytes;
    CHECK(fulmar::drivers::read_whole_file(path).value() == bytes);
    CHECK(fulmar::drivers::read_whole_file(path, {.limit = bytes.size()}).value() == bytes);
    CHECK(fulmar::drivers::read_whole_file("/dev/zero", {.limit = 8192}).value().size() > 8192);
}

TEST_CASE("whole file: an error has the path and the reason") {
    const fulmar::test::TemporaryDirectory directory;
    const std::string& path = directory.path();
    CHECK(
        fulmar::drivers::read_whole_file(path).error().message == "cannot read " + path + ": Is a directory");
    CHECK(fulmar::drivers::read_whole_file(path + "/none").error().message ==
          "cannot read " + path + "/none: No such file or directory");
}
