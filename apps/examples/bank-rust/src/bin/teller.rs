//! A gateway brings requests in from outside. This one sends its arguments:
//! `cargo run --bin teller "alice 100"`

use fulmar::Client;
use std::time::Duration;

fn main() -> fulmar::Result<()> {
    let mut requests: Vec<String> = std::env::args().skip(1).collect();
    let mut options = Client::builder();
    // Without --cluster FILE, it takes FULMAR_CLUSTER, or the folder of `fulmar dev`.
    if requests.len() >= 2 && requests[0] == "--cluster" {
        options = options.cluster(&requests[1]);
        requests.drain(..2);
    }
    let client = options.open()?;
    let mut teller = client.gateway("teller").application("bank").open()?;
    for request in requests {
        println!("{}", teller.call(request, Duration::from_secs(15))?.text());
    }
    Ok(())
}
