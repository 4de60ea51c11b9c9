#include "sequencer/snapshots/application_snapshots.h"

#include "sequencer/order/transfer_schema.h"
