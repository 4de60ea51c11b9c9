#include "drivers/driver_runtime/hardware.h"

namespace fulmar::drivers {

const Hardware* hardware() {
    return nullptr;
}

}  // namespace fulmar::drivers
