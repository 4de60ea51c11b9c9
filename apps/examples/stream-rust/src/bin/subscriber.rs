//! Prints quotes until Ctrl-C: `subscriber [CHANNEL]`. For a DPDK port, start `fulmard --port PORT`
//! first: this program attaches to a driver that runs.

use fulmar::Event;
use quotes::{Quote, STREAM};
use std::time::Duration;

const CHANNEL: &str = "aeron:udp?endpoint=0.0.0.0:40123";

fn main() -> fulmar::Result<()> {
    let channel = std::env::args().nth(1).unwrap_or_else(|| CHANNEL.into());
    let mut subscription = fulmar::Client::open()?.subscribe(&channel, STREAM)?;
    loop {
        for event in subscription.poll(Duration::MAX)? {
            match event {
                Event::Message(message) => match Quote::decode(message.data()) {
                    Some(quote) => println!("{quote:?}"),
                    None => eprintln!("{} bytes are no quote", message.data().len()),
                },
                Event::Gap(gap) => eprintln!("{}", gap.text),
                _ => {}
            }
        }
    }
}
