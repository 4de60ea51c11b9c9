/// A TOML file gives keys of a bounded length, or an error. A key with too many parts is refused after any
/// valid file, so the count of parts cannot lose its place in a string or a comment.
#include "config/toml_keys.h"
#include "fuzz.h"

// NOLINTNEXTLINE(bugprone-throwing-static-initialization): a test may end without memory
FUZZ_TARGET(toml)(const std::uint8_t* data, std::size_t size) {
    const std::string text(reinterpret_cast<const char*>(data), size);
    const auto keys = fulmar::config::read_toml_keys(text, "f");
    if (!keys) {
        FUZZ_CHECK(keys.error().message.starts_with("file f"));
        return 0;
    }
    for (const auto& key : *keys) {
        FUZZ_CHECK(key.name.size() <= 1024);
    }
    const auto deep = fulmar::config::read_toml_keys(text + "\na.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a = 1", "f");
    FUZZ_CHECK(!deep && deep.error().message.contains("more than 16 parts"));
    return 0;
}
