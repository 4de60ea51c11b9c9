#include "sequencer/places/places.h"
