//! The connection to a media driver, and the waiting of one polling loop.

use crate::error::{check, Result};
use crate::handle::Owned;
use crate::options::{setters, Options};
use crate::{ffi, time};
use std::cell::Cell;
use std::marker::PhantomData;
use std::os::unix::io::BorrowedFd;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A connection to a media driver, which opens streams, topics and gateways. They keep working after it is dropped.
///
/// It uses the driver that an option, the cluster file, `FULMAR_DIR` or `AERON_DIR` names, or one that runs in the default
/// directory. Otherwise the process starts a driver of its own, on kernel sockets.
///
/// It serves [one thread at a time](crate#threads):
///
/// ```compile_fail,E0277
/// let client = fulmar::Client::open().unwrap();
/// std::thread::scope(|scope| drop(scope.spawn(|| client.may_block())));
/// ```
#[derive(Debug)]
pub struct Client {
    handle: Arc<Owned>,
    not_sync: PhantomData<Cell<()>>,
}

/// The options of a [`Client`].
#[derive(Clone, Debug)]
#[must_use]
pub struct ClientBuilder {
    options: Options,
}

impl ClientBuilder {
    setters! {
        /// Names the cluster file. The default is `FULMAR_CLUSTER`, or that of `fulmar dev` in this folder.
        fn cluster(file: impl AsRef<Path>) => "cluster" = file.as_ref();
        /// Names the members in place of a cluster file, as `0=host:port,1=host:port`.
        fn members(members: &str) => "members" = members;
        /// Names the file with the login for the members.
        fn credentials_file(file: impl AsRef<Path>) => "credentials-file" = file.as_ref();
        /// Says where the members reach this program. The default is the address that reaches them.
        fn channel(channel: &str) => "channel" = channel;
        /// Names the media driver's directory.
        fn dir(directory: impl AsRef<Path>) => "dir" = directory.as_ref();
        /// Says how long an object waits to open. The default is 10 s.
        fn connect_timeout(timeout: Duration) => "connect-timeout" = format!("{}ns", time::nanos(timeout).max(1));
        /// Says what `fulmar stat` calls this client.
        fn name(name: &str) => "name" = name;
    }

    /// Opens the client. It does not wait for the driver or the cluster, but opening an object on it does.
    pub fn open(&self) -> Result<Client> {
        let handle = self.options.with_texts(|options| {
            // SAFETY: the library copies the options.
            Owned::open(|client| unsafe { ffi::fulmar_client_open(options, client) }, ffi::fulmar_client_close)
        })?;
        Ok(Client { handle: Arc::new(handle), not_sync: PhantomData })
    }
}

impl Client {
    /// Opens a client with the default options.
    pub fn open() -> Result<Self> {
        Self::builder().open()
    }

    /// Begins the options of a client.
    pub fn builder() -> ClientBuilder {
        let mut options = Options::default();
        options.set("events", "true");
        ClientBuilder { options }
    }

    /// Ends a round in which a loop has polled all of this client's objects, and has taken all their messages.
    ///
    /// It returns at once if the round had work. Otherwise it may sleep until there is work, for up to the timeout, and
    /// never for more than 100 ms.
    pub fn wait(&self, timeout: Duration) -> Result<()> {
        // SAFETY: the library checks the handle.
        check(unsafe { ffi::fulmar_client_wait(self.raw(), time::nanos(timeout)) })
    }

    /// Returns what lets another thread interrupt this client's waits.
    pub fn waker(&self) -> Waker {
        Waker(self.raw())
    }

    /// Returns a descriptor for the program's own event loop, which is readable when the loop should poll again.
    /// Do not read from it.
    pub fn descriptor(&self) -> Result<BorrowedFd<'_>> {
        let mut descriptor = -1;
        // SAFETY: the descriptor stays open until the client is closed.
        unsafe {
            check(ffi::fulmar_client_descriptor(self.raw(), &mut descriptor))?;
            Ok(BorrowedFd::borrow_raw(descriptor))
        }
    }

    /// Replaces [`wait`](Self::wait) in such a loop. After `true`, the loop may block until the descriptor is readable.
    /// After `false`, or after a send, it must poll again.
    pub fn may_block(&self) -> Result<bool> {
        let mut may_block = 0;
        // SAFETY: the library checks the handle.
        check(unsafe { ffi::fulmar_client_may_block(self.raw(), &mut may_block) })?;
        Ok(may_block != 0)
    }

    pub(crate) fn raw(&self) -> ffi::Handle {
        self.handle.raw
    }

    /// Each object holds a share, so that it can wait after the program has dropped the client.
    pub(crate) fn share(&self) -> Self {
        Self { handle: Arc::clone(&self.handle), not_sync: PhantomData }
    }

    /// Repeats an attempt until it gives a value or the time is up. It reads the clock only if it has to wait.
    #[inline]
    pub(crate) fn retry<T>(&self, timeout: Duration, mut attempt: impl FnMut() -> Result<Option<T>>) -> Result<Option<T>> {
        let mut begin = None;
        loop {
            let found = attempt()?;
            if found.is_some() || timeout.is_zero() {
                return Ok(found);
            }
            match timeout.checked_sub(begin.get_or_insert_with(Instant::now).elapsed()) {
                Some(left) => self.wait(left)?,
                None => return Ok(None),
            }
        }
    }
}

/// Interrupts a client's waits from any thread. It does nothing once the client and its objects are dropped.
#[derive(Clone, Debug)]
pub struct Waker(ffi::Handle);

impl Waker {
    /// Ends the current or next wait of the client or one of its objects with [`Interrupted`](crate::ErrorKind::Interrupted).
    /// A signal handler may call this.
    pub fn wake(&self) {
        // SAFETY: any thread may call this, also with a closed handle.
        unsafe { ffi::fulmar_client_wake(self.0) }
    }
}
