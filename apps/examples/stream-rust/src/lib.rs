//! The message, which both programs share.

pub const STREAM: i32 = 1001;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quote {
    pub number: u64,
    pub cents: u64,
}

impl Quote {
    pub fn encode(&self) -> [u8; 16] {
        let mut bytes = [0; 16];
        bytes[..8].copy_from_slice(&self.number.to_le_bytes());
        bytes[8..].copy_from_slice(&self.cents.to_le_bytes());
        bytes
    }

    /// Returns nothing for a message of another length.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        Some(Self {
            number: u64::from_le_bytes(bytes.get(..8)?.try_into().ok()?),
            cents: u64::from_le_bytes(bytes.get(8..)?.try_into().ok()?),
        })
    }
}

/// Sends three quotes through shared memory, and expects them in order.
#[test]
fn quotes_arrive_in_order() -> fulmar::Result<()> {
    let timeout = std::time::Duration::from_secs(10);
    let client = fulmar::Client::open()?;
    let mut subscription = client.subscribe("aeron:ipc", STREAM)?;
    let mut publication = client.publish("aeron:ipc", STREAM)?;
    let sent = [1, 2, 3].map(|number| Quote { number, cents: 99 });
    for quote in sent {
        publication.send(quote.encode(), timeout)?;
    }
    let mut received = Vec::new();
    while received.len() < sent.len() {
        let events = subscription.poll(timeout)?;
        assert_ne!(events.len(), 0, "only {received:?} have arrived");
        for event in events {
            if let fulmar::Event::Message(message) = event {
                received.extend(Quote::decode(message.data()));
            }
        }
    }
    assert_eq!(received, sent);
    Ok(())
}
