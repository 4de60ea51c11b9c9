//! An application that adds numbers, and a gateway for it. It uses fulmar.rs, which needs no Cargo.
//! A new program should use the crate in this folder instead.
//!
//!     rustc --edition 2021 -O total.rs -C link-args="$(pkg-config --libs fulmar-c)"
//!     fulmar dev -- ./total
//!     ./total add 5 7          # in another terminal; it prints 5 and 12
mod fulmar;

use std::time::Duration;

#[derive(Default)]
struct Total(i64);

impl fulmar::Application for Total {
    fn answer(&mut self, request: &[u8]) -> Vec<u8> {
        match String::from_utf8_lossy(request)
            .parse()
            .ok()
            .and_then(|number| self.0.checked_add(number))
        {
            Some(sum) => {
                self.0 = sum;
                sum.to_string().into_bytes()
            }
            None => b"that is no number, or too large a one".to_vec(),
        }
    }

    fn save(&self) -> Vec<u8> {
        self.0.to_le_bytes().to_vec()
    }

    fn load(&mut self, record: &[u8]) -> Result<(), String> {
        self.0 = i64::from_le_bytes(record.try_into().map_err(|_| "the record does not have 8 bytes")?);
        Ok(())
    }

    fn state_hash(&self) -> u64 {
        self.0 as u64
    }
}

fn add(numbers: &[String]) -> Result<(), String> {
    let options = ["name=adder", "application=total", "shares-name=true"].map(String::from);
    let mut gateway = fulmar::Gateway::open(&[], &options)?;
    for number in numbers {
        println!(
            "{}",
            String::from_utf8_lossy(gateway.call(number.as_bytes(), Duration::from_secs(15))?)
        );
    }
    Ok(())
}

fn main() -> Result<(), String> {
    let args: Vec<String> = std::env::args().collect();
    match args.get(1).map(String::as_str) {
        Some("add") => add(&args[2..]),
        _ => std::process::exit(fulmar::follow::<Total>("total", 1, &args)),
    }
}
