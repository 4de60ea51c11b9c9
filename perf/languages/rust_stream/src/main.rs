//! The same as stream.c, through the crate.

use fulmar::{Client, Event, Offer};
use std::io::{stdin, BufRead};
use std::time::{Duration, Instant};

const BURST: u64 = 256;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let channel = "aeron:ipc?term-length=16m";
    let client = Client::open()?;
    let mut subscription = client.subscribe(channel, 1)?;
    let mut publication = client.publish(channel, 1)?;
    let mut data = [0; 64];
    for line in stdin().lock().lines() {
        let count: u64 = line?.parse()?;
        let (mut sent, mut received, begin) = (0, 0, Instant::now());
        while received < count {
            for _ in 0..BURST.min(count - sent) {
                data[..8].copy_from_slice(&sent.to_ne_bytes());
                match publication.offer(data.as_slice())? {
                    Offer::Taken(_) => sent += 1,
                    _ => break,
                }
            }
            for event in subscription.poll(Duration::ZERO)? {
                if let Event::Message(message) = event {
                    assert!(message.data()[..8] == received.to_ne_bytes());
                    received += 1;
                }
            }
            client.wait(Duration::MAX)?;
        }
        println!("{}", count as f64 / begin.elapsed().as_secs_f64());
    }
    Ok(())
}
