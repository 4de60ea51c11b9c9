#include "apps/fulmar/sbe_schema.h"

#include <unistd.h>

#include "drivers/files/whole_file.h"
#include "drivers/schema_file/schema_file.h"

namespace fulmar::cli {

Result<std::string> read_whole(const std::string& path) {
    const drivers::WholeFileOptions options{.is_interruptible = true};
    return path == "-" ? drivers::read_to_end(STDIN_FILENO, path, options)
                       : drivers::read_whole_file(path, options);
}

Result<sbe::ir::Schema> read_schema(const std::string& path) {
    if (path != "-") {
        return drivers::read_schema_file(path);
    }
    FULMAR_TRY(text, read_whole(path));
    return drivers::parse_schema_file(text, path);
}

}  // namespace fulmar::cli
