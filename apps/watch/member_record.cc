#include "apps/watch/member_record.h"

#include <fcntl.h>
#include <sstream>
#include <unistd.h>

#include "base/printable.h"

namespace fulmar::watch {
namespace {

constexpr const char* kSettingsFile = "/member-settings.txt";
constexpr const char* kFailureFile = "/member-failure.txt";
constexpr std::size_t kRecordMax = std::size_t{64} << 10;
/// Other users may write to the directory, so neither a link nor a pipe in it is used.
constexpr int kRecordFlags = O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;

void write_record(const std::string& path, const std::vector<std::string>& lines) {
    std::string text;
    for (const std::string& line : lines) {
        text += base::printable(line) + '\n';
    }
    (void)::unlink(path.c_str());
    if (const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | kRecordFlags, 0640); fd >= 0) {
        (void)!::write(fd, text.data(), text.size());
        (void)::close(fd);
    }
}

std::vector<std::string> read_record(const std::string& path) {
    const int fd = ::open(path.c_str(), O_RDONLY | kRecordFlags);
    if (fd < 0) {
        return {};
    }
    std::string text(kRecordMax, '\0');
    const ssize_t length = ::read(fd, text.data(), text.size());
    (void)::close(fd);
    text.resize(length < 0 ? 0 : static_cast<std::size_t>(length));
    std::istringstream stream(text);
    std::vector<std::string> lines;
    for (std::string line; std::getline(stream, line);) {
        lines.push_back(line);
    }
    return lines;
}

}  // namespace

void record_settings(const std::string& dir, const std::vector<std::string>& lines) {
    write_record(dir + kSettingsFile, lines);
}

void record_failure(const std::string& dir, const std::string& error) {
    if (!dir.empty()) {
        write_record(dir + kFailureFile, {error});
    }
}

MemberRecord read_member_record(const std::string& dir) {
    const std::vector<std::string> failure = read_record(dir + kFailureFile);
    return {read_record(dir + kSettingsFile), failure.empty() ? "" : failure.front()};
}

}  // namespace fulmar::watch
