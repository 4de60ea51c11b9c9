//! Runs a copy of an application.

use crate::callbacks::Factory;
use crate::error::{check, Result};
use crate::handle::Owned;
use crate::options::{c_string, with_texts};
use crate::{ffi, time, Application};
use std::ffi::OsStr;
use std::marker::PhantomData;
use std::process::ExitCode;
use std::rc::Rc;
use std::time::Duration;

/// Is the `main` of a replica, as in `fulmar::follow("bank", 1, Bank::default)`.
///
/// It reads the program's arguments, which `--help` lists. It leaves the cluster and succeeds after SIGINT or SIGTERM, and
/// prints why it ends otherwise. Raise the version whenever a build answers differently.
pub fn follow<A: Application>(name: &str, version: u32, make: impl Fn() -> A) -> ExitCode {
    let status = c_string(name).and_then(|name| {
        let factory = Factory::new(name, version, make);
        // SAFETY: the factory outlives the call, and so all instances.
        with_texts(std::env::args_os(), |argv, argc| Ok(unsafe { ffi::fulmar_follow(&factory.raw(), argc as _, argv) }))
    });
    status.map(|status| ExitCode::from(status as u8)).unwrap_or_else(|error| {
        eprintln!("{error}");
        ExitCode::FAILURE
    })
}

/// A replica checks each snapshot by running its program again. Returns true in that process, whose `main` must leave out
/// what may not happen twice, such as binding a port.
pub fn is_snapshot_check() -> bool {
    // SAFETY: it has no preconditions.
    unsafe { ffi::fulmar_is_snapshot_check() != 0 }
}

/// A replica for a program that has its own arguments, signals or loop, in place of [`follow`].
///
/// It can move to another thread only if its application can:
///
/// ```compile_fail,E0277
/// fn leave<A: 'static>(replica: fulmar::Replica<A>) {
///     std::thread::spawn(move || drop(replica));
/// }
/// ```
pub struct Replica<A> {
    handle: Owned,
    /// The library points to it, so it is dropped after the handle. A `Box` would claim to be the only pointer.
    _factory: Rc<Factory<'static>>,
    application: PhantomData<A>,
}

// SAFETY: a replica serves any one thread at a time. open() demands a factory that is `Send`, and the `Rc` is never cloned.
unsafe impl<A: Send> Send for Replica<A> {}

impl<A: Application + 'static> Replica<A> {
    /// Opens a replica with the flags of [`follow`], such as `["--cluster", "cluster.toml"]`. The first poll reads them, and
    /// makes the application. If [`is_snapshot_check`], that poll checks the snapshot and exits the process.
    pub fn open(
        name: &str,
        version: u32,
        make: impl Fn() -> A + Send + 'static,
        flags: impl IntoIterator<Item = impl AsRef<OsStr>>,
    ) -> Result<Self> {
        let factory = Rc::new(Factory::new(c_string(name)?, version, make));
        let arguments = [name.into()].into_iter().chain(flags.into_iter().map(|flag| flag.as_ref().to_owned()));
        let handle = with_texts(arguments, |argv, argc| {
            // SAFETY: the library copies the arguments, and the factory outlives the handle.
            let open = |opened: &mut _| unsafe { ffi::fulmar_replica_open(&factory.raw(), argc as _, argv, opened) };
            Owned::open(open, ffi::fulmar_replica_close)
        })?;
        Ok(Self { handle, _factory: factory, application: PhantomData })
    }

    /// Runs the application's callbacks. If there was no work, it then idles for up to the timeout, and at most 100 ms.
    /// Returns the exit status once the replica has ended, and has printed why.
    pub fn poll(&mut self, timeout: Duration) -> Result<Option<i32>> {
        let mut exit_status = 0;
        // SAFETY: the borrow of `self` keeps every other call from the application.
        match unsafe { ffi::fulmar_replica_poll(self.handle.raw, &mut exit_status) } {
            ffi::ENDED => return Ok(Some(exit_status)),
            status => check(status)?,
        }
        // SAFETY: the library checks the handle.
        check(unsafe { ffi::fulmar_replica_wait(self.handle.raw, time::nanos(timeout)) }).map(|()| None)
    }

    /// Returns what lets another thread stop this replica.
    pub fn stopper(&self) -> Stopper {
        Stopper(self.handle.raw)
    }
}

/// Stops a replica from any thread. It does nothing once the replica is dropped.
#[derive(Clone, Debug)]
pub struct Stopper(ffi::Handle);

impl Stopper {
    /// Has the replica's next poll leave the cluster. A signal handler may call this.
    pub fn stop(&self) {
        // SAFETY: any thread may call this, also with a closed handle.
        unsafe { ffi::fulmar_replica_stop(self.0) }
    }
}
