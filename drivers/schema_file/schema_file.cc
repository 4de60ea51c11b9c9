#include "drivers/schema_file/schema_file.h"

#include <filesystem>

#include "drivers/files/whole_file.h"
#include "fulmar/sbe/schema_xml.h"

namespace fulmar::drivers {

namespace {

Result<std::string> read_schema_text(const std::string& path) {
    return read_whole_file(path, {.limit = sbe::XmlOptions().bytes_max, .is_interruptible = true});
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

Result<sbe::ir::Schema> parse_schema_file(const std::string& text, const std::string& path) {
    return sbe::read_xml(text, {.name = path, .include = include_local});
}

Result<sbe::ir::Schema> read_schema_file(const std::string& path) {
    FULMAR_TRY(text, read_schema_text(path));
    return parse_schema_file(text, path);
}

}  // namespace fulmar::drivers
