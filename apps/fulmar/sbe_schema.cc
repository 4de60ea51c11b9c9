#include "apps/fulmar/sbe_schema.h"

#include <unistd.h>

#include "drivers/files/whole_file.h"
#include "drivers/schema_file/schema_file.h"
#include "fulmar/sbe/schema_xml.h"

namespace fulmar::cli {

Result<sbe::ir::Schema> read_schema(const std::string& path) {
    if (path != "-") {
        return drivers::read_schema_file(path);
    }
    FULMAR_TRY(text, drivers::read_to_end(STDIN_FILENO, path,
                         {.limit = sbe::XmlOptions().bytes_max, .is_interruptible = true}));
    return drivers::parse_schema_file(text, path);
}

}  // namespace fulmar::cli
