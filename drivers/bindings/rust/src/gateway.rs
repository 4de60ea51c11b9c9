//! A gateway, which writes into a sequencer's order and receives from it.

use crate::error::{check, Error, ErrorKind, Result};
use crate::handle::Owned;
use crate::inbox::Inbox;
use crate::options::Options;
use crate::{ffi, time, Bookmark, Client, Message};
use std::ptr::null;
use std::time::Duration;

/// Writes each message into a sequencer's order once.
///
/// It survives changes of leader and restarts of its driver. It has no thread, and works within [`call`](Self::call) and
/// [`poll`](Self::poll). Use one of them once a second, or it has to open its session again. Dropping it waits as
/// [`close`](Self::close) does, and prints that call's error on standard error.
///
/// ```no_run
/// let mut teller = fulmar::Gateway::open("teller", "bank")?;
/// println!("{}", teller.call("alice 100", std::time::Duration::from_secs(15))?.text());
/// # Ok::<(), fulmar::Error>(())
/// ```
#[derive(Debug)]
pub struct Gateway {
    inbox: Inbox,
    /// How many messages the library has accepted, and how many of their outcomes the program has taken.
    accepted: u64,
    ended: u64,
}

/// What a gateway delivers. Each accepted message ends with exactly one of the first four, which begin with the number that
/// [`Gateway::request`] or [`Gateway::send`] has returned.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Delivery<'a> {
    /// The answer to a request.
    Answered(u64, Message<'a>),
    /// The message of a `send` is in the order.
    Sequenced(u64, Message<'a>),
    /// The message has no effect and never will, so it is safe to repeat. The text says why.
    Refused(u64, Message<'a>),
    /// No answer has come, and the text says why. With a [`cause`](Message::cause), the message is in the order at that
    /// index. Without one it may still take effect.
    TimedOut(u64, Message<'a>),
    /// A message to this gateway or to everybody, for a gateway that [`receives`](crate::GatewayBuilder::receives).
    Message(Message<'a>),
    /// A message that was written under this gateway's name, by an earlier gateway or by a send that has timed out.
    Own(Message<'a>),
    /// A line to log, about a trouble from which the gateway tries to recover.
    Notice(&'a str),
}

impl<'a> Delivery<'a> {
    #[inline]
    fn of(message: Message<'a>) -> Self {
        let number = message.0.number;
        match message.0.kind {
            ffi::ANSWERED => Self::Answered(number, message),
            ffi::SEQUENCED => Self::Sequenced(number, message),
            ffi::REFUSED => Self::Refused(number, message),
            ffi::TIMED_OUT => Self::TimedOut(number, message),
            ffi::MESSAGE => Self::Message(message),
            ffi::OWN => Self::Own(message),
            _ => Self::Notice(message.line()),
        }
    }
}

/// What [`Gateway::state`] returns.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct GatewayState {
    /// The id by which applications know the gateway.
    pub id: u16,
    /// The name that it has now.
    pub name: String,
    /// The length in bytes of the longest message.
    pub max_length: usize,
    /// Polls have delivered all messages up to this index.
    pub index: u64,
    /// The place after `index`.
    pub bookmark: Bookmark,
    /// Earlier gateways of this name have no message after this index, and never will. It is 0 for a new name.
    pub previous: u64,
    /// For a gateway that was opened with a bookmark: the last index of that run that the cluster still has.
    pub survived: u64,
    /// Whether the cluster was recovered or restored since that bookmark, so that less may have survived.
    pub is_history_changed: bool,
}

impl Gateway {
    /// Opens a gateway to one application, in the cluster of `FULMAR_CLUSTER` or of `fulmar dev`. It has a client of its own.
    /// [`Client::gateway`] offers all options.
    pub fn open(name: &str, application: &str) -> Result<Self> {
        Client::open()?.gateway(name).application(application).open()
    }

    pub(crate) fn open_with(client: &Client, options: &Options) -> Result<Self> {
        let handle = options.with_texts(|options| {
            // SAFETY: the library copies the options.
            Owned::open(|opened| unsafe { ffi::fulmar_gateway_open(client.raw(), options, opened) }, ffi::fulmar_gateway_close)
        })?;
        Ok(Self { inbox: Inbox::new(client, handle, ffi::fulmar_gateway_poll), accepted: 0, ended: 0 })
    }

    /// Sends a request, and waits for its answer. Other messages are kept for the next poll.
    ///
    /// After [`ErrorKind::Refused`] you may repeat the request. After [`ErrorKind::NoAnswer`] it may still take effect.
    /// After [`ErrorKind::Interrupted`] a poll delivers its outcome.
    pub fn call(&mut self, request: impl AsRef<[u8]>, timeout: Duration) -> Result<Message<'_>> {
        self.require_all_taken()?;
        let (data, mut end) = (request.as_ref(), null());
        // SAFETY: the library copies the data, and no message of the last batch is left.
        let status =
            unsafe { ffi::fulmar_gateway_call(self.inbox.raw(), data.as_ptr(), data.len(), time::nanos(timeout), &mut end) };
        self.accepted += u64::from(status == ffi::INTERRUPTED);
        check(status)?;
        // SAFETY: the outcome is valid until the next poll or call, which the borrow of `self` rules out.
        let end = Message(unsafe { &*end });
        match end.0.kind {
            ffi::ANSWERED => Ok(end),
            ffi::REFUSED => Err(Error::new(ErrorKind::Refused, end.text())),
            _ => Err(Error::new(ErrorKind::NoAnswer { index: end.cause() }, end.text())),
        }
    }

    /// Queues a request, which the next poll sends, and returns the number of its outcome. The application's first reply
    /// is its answer. It fails with [`ErrorKind::BackPressured`] while 524,288 messages or 64 MiB are in flight.
    pub fn request(&mut self, request: impl AsRef<[u8]>, timeout: Duration) -> Result<u64> {
        self.queue(ffi::fulmar_gateway_request, request.as_ref(), timeout)
    }

    /// Does what [`request`](Self::request) does, for a message that ends once it is in the order. Replies to it are
    /// ordinary messages.
    pub fn send(&mut self, message: impl AsRef<[u8]>, timeout: Duration) -> Result<u64> {
        self.queue(ffi::fulmar_gateway_send, message.as_ref(), timeout)
    }

    /// Sends what is queued, returns what has arrived, and waits for up to the timeout until there is something.
    ///
    /// What you do not take from the iterator stays for the next poll. [`call`](Self::call) and [`state`](Self::state) fail
    /// until you have taken it, because their bookmarks would pass it.
    pub fn poll(&mut self, timeout: Duration) -> Result<impl ExactSizeIterator<Item = Delivery<'_>>> {
        let ended = &mut self.ended;
        Ok(self.inbox.poll(timeout)?.map(move |message| {
            *ended += u64::from(message.0.number != 0);
            Delivery::of(message)
        }))
    }

    /// Returns how many messages have an outcome that you have not yet taken from a poll.
    pub fn open_messages(&self) -> u64 {
        self.accepted.saturating_sub(self.ended)
    }

    /// Returns the gateway's name, limits and place, also after it has ended.
    pub fn state(&self) -> Result<GatewayState> {
        self.require_all_taken()?;
        let mut state = null();
        // SAFETY: the state is valid until the next call of this function, and the gateway is not `Sync`.
        let (state, name) = unsafe {
            check(ffi::fulmar_gateway_get_state(self.inbox.raw(), &mut state))?;
            (&*state, ffi::text_at((*state).name))
        };
        Ok(GatewayState {
            id: state.id,
            name,
            max_length: state.max_length,
            index: state.index,
            bookmark: Bookmark(state.bookmark),
            previous: state.previous,
            survived: state.survived,
            is_history_changed: state.is_history_changed != 0,
        })
    }

    /// Returns the client on which the gateway was opened.
    pub fn client(&self) -> &Client {
        self.inbox.client()
    }

    /// Waits until the open messages are in the order, and gives up after 5 s without progress. It fails if any may be lost.
    pub fn close(self) -> Result<()> {
        // SAFETY: the library checks the handle, also when the drop closes it again.
        check(unsafe { ffi::fulmar_close(self.inbox.raw()) })
    }

    #[inline]
    fn queue(&mut self, queue: Queue, data: &[u8], timeout: Duration) -> Result<u64> {
        let mut number = 0;
        // SAFETY: the library copies the data.
        check(unsafe { queue(self.inbox.raw(), data.as_ptr(), data.len(), time::nanos(timeout), &mut number) })?;
        self.accepted += 1;
        Ok(number)
    }

    fn require_all_taken(&self) -> Result<()> {
        let why = "the gateway's last poll has messages left, which a bookmark must not pass: poll again, and take them all";
        self.inbox.is_empty().then_some(()).ok_or_else(|| Error::new(ErrorKind::Invalid, why))
    }
}

type Queue = unsafe extern "C" fn(ffi::Handle, *const u8, usize, i64, &mut u64) -> ffi::Status;
