//! Sends quotes: `publisher [CHANNEL [COUNT]]`. For a DPDK port, start `fulmard --port PORT` first:
//! this program attaches to a driver that runs.

use quotes::{Quote, STREAM};
use std::time::Duration;

const CHANNEL: &str = "aeron:udp?endpoint=localhost:40123";

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let channel = std::env::args().nth(1).unwrap_or_else(|| CHANNEL.into());
    let count = std::env::args().nth(2).map_or(Ok(5), |text| text.parse())?;
    let mut publication = fulmar::Client::open()?.publish(&channel, STREAM)?;
    for number in 1..=count {
        let cents = 1000 + number;
        // It waits while there is no subscriber, or no room.
        publication.send(Quote { number, cents }.encode(), Duration::from_secs(10))?;
    }
    Ok(())
}
