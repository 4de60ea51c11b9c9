#include "apps/fulmar/sbe_schema.h"

#include <cstdio>

#include "drivers/schema_file/schema_file.h"

namespace fulmar::cli {

Result<std::string> read_whole(const std::string& path) {
    return path == "-" ? drivers::read_to_end(stdin, path) : drivers::read_to_end(path);
}

Result<sbe::ir::Schema> read_schema(const std::string& path) {
    if (path != "-") {
        return drivers::read_schema_file(path);
    }
    FULMAR_TRY(text, read_whole(path));
    return drivers::parse_schema_file(text, path);
}

}  // namespace fulmar::cli
