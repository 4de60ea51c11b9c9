//! Converts times to and from the C library's nanoseconds. Those that are out of its range become the nearest one.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

#[inline]
pub fn nanos(duration: Duration) -> i64 {
    duration.as_nanos().try_into().unwrap_or(i64::MAX)
}

pub fn since_epoch(time: SystemTime) -> i64 {
    time.duration_since(UNIX_EPOCH).map_or(0, nanos)
}

pub fn from_epoch(nanos: i64) -> SystemTime {
    UNIX_EPOCH + Duration::from_nanos(nanos.try_into().unwrap_or(0))
}
