//! Fulmar for Rust: a safe interface to its C library.
//!
//! | to | begin with |
//! |---|---|
//! | write and read streams and raw channels | [`Client::publish`], [`Client::subscribe`] |
//! | write and read topics | [`Client::topic`] |
//! | send requests to a sequencer | [`Gateway`] |
//! | write an application, run it and test it | [`Application`], [`follow`], [`Bench`] |
//!
//! ```
//! use fulmar::{Client, Event};
//! use std::time::Duration;
//!
//! let client = Client::open()?;
//! let mut subscription = client.subscribe("aeron:ipc", 1001)?;
//! let mut publication = client.publish("aeron:ipc", 1001)?;
//! publication.send("hello", Duration::from_secs(10))?;
//! for event in subscription.poll(Duration::from_secs(10))? {
//!     match event {
//!         Event::Message(message) => println!("{}", message.text()),
//!         other => eprintln!("{other:?}"),
//!     }
//! }
//! # Ok::<(), fulmar::Error>(())
//! ```
//!
//! # Threads
//!
//! A client and all that it has opened serve one thread at a time. So they are `Send`, and not `Sync`. If two threads
//! call objects of one client at once, the second gets [`ErrorKind::Busy`]. Give each thread a client of its own.
//! Objects may be dropped in any order, and on any thread.
#![warn(missing_docs, unsafe_op_in_unsafe_fn)]

mod application;
mod bench;
mod callbacks;
mod client;
mod error;
mod ffi;
mod gateway;
mod gateway_builder;
mod handle;
mod hash;
mod inbox;
mod message;
mod options;
mod publication;
mod replica;
mod subscription;
mod time;
mod topic;
mod turn;

pub use application::{Application, Failure, Progress, SourceEvent};
pub use bench::{Bench, BenchOutcome};
pub use client::{Client, ClientBuilder, Waker};
pub use error::{EndReason, Error, ErrorKind, Result};
pub use gateway::{Delivery, Gateway, GatewayState};
pub use gateway_builder::{GatewayBuilder, Reads};
pub use hash::{Field, RunningHash};
pub use message::{Bookmark, Message};
pub use publication::{Offer, Publication};
pub use replica::{follow, is_snapshot_check, Replica, Stopper};
pub use subscription::{Event, Gap, GapCause, Subscription};
pub use topic::{Topic, TopicReader, TopicWriter};
pub use turn::{SnapshotWriter, Turn};

/// Returns the release of the C library, such as `0.5.0`.
pub fn release() -> String {
    // SAFETY: the text is static.
    unsafe { ffi::text_at(ffi::fulmar_version()) }
}
