#include "drivers/schema_file/schema_file.h"

#include <cerrno>
#include <filesystem>
#include <memory>
#include <system_error>

#include "fulmar/sbe/schema_xml.h"

namespace fulmar::drivers {

namespace {

struct CloseFile {
    void operator()(std::FILE* file) const { std::fclose(file); }
};

Unexpected<Error> unreadable(const std::string& path) {
    const std::string why = std::generic_category().message(errno);
    return fail(ErrorCode::kGeneric, "cannot read " + path + ": " + why);
}

Result<std::string> read_schema_text(const std::string& path) {
    return read_to_end(path, sbe::XmlOptions().bytes_max);
}

Result<sbe::IncludedXml> include_local(const std::string& href, const std::string& from) {
    const std::filesystem::path path(href);
    if (path.is_absolute() || href.find("://") != std::string::npos) {
        return fail(ErrorCode::kGeneric, "only files given relative to the schema are included");
    }
    std::string found = (std::filesystem::path(from).parent_path() / path).string();
    FULMAR_TRY(text, read_schema_text(found));
    return sbe::IncludedXml{std::move(found), std::move(text)};
}

}  // namespace

Result<std::string> read_to_end(std::FILE* stream, const std::string& name, std::size_t limit) {
    std::string content;
    constexpr std::size_t kChunk = std::size_t{64} * 1024;
    for (std::size_t got = kChunk; got == kChunk && content.size() <= limit;) {
        const std::size_t length = content.size();
        content.resize(length + kChunk);
        got = std::fread(content.data() + length, 1, kChunk, stream);
        content.resize(length + got);
    }
    if (std::ferror(stream) != 0) {
        return unreadable(name);
    }
    return content;
}

Result<std::string> read_to_end(const std::string& path, std::size_t limit) {
    const std::unique_ptr<std::FILE, CloseFile> file(std::fopen(path.c_str(), "rbe"));
    if (!file) {
        return unreadable(path);
    }
    return read_to_end(file.get(), path, limit);
}

Result<sbe::ir::Schema> parse_schema_file(const std::string& text, const std::string& path) {
    return sbe::read_xml(text, {.name = path, .include = include_local});
}

Result<sbe::ir::Schema> read_schema_file(const std::string& path) {
    FULMAR_TRY(text, read_schema_text(path));
    return parse_schema_file(text, path);
}

}  // namespace fulmar::drivers
