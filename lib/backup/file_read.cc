#include "backup/file_read.h"

namespace fulmar::backup {

void FileRead::on_answer(port::StorageCompletion& completion) {
    const auto reject = [this](const std::string& why) {
        fail({ErrorCode::kGeneric, file_.name + why + ": fetch it from a copy of the backup"});
    };
    if (completion.code == port::StorageCompletion::Code::kNotFound) {
        is_missing_ = true;
        return reject(" is missing");
    }
    if (completion.ok() && completion.op == Op::kOpen &&
        (is_listed_ ? completion.value != file_.length : completion.value > file_.length)) {
        return reject(" has been changed, since it has " + std::to_string(completion.value) +
                      " bytes, and should have " + (is_listed_ ? "" : "at most ") +
                      std::to_string(file_.length));
    }
    if (completion.ok() && completion.op == Op::kClose && is_listed_ && hash() != file_.hash) {
        return reject(" has been changed, since its SHA-256 is not the one in its manifest");
    }
    FileReader::on_answer(completion);
}

}  // namespace fulmar::backup
