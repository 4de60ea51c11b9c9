//! Tests that an application is deterministic.

use crate::callbacks::{guard, Factory};
use crate::error::{check, Error, ErrorKind, Result};
use crate::{ffi, Application, Message};
use std::mem::size_of;
use std::ptr::{addr_of_mut, null};

type Watcher<'a> = Box<dyn FnMut(Message<'_>) + 'a>;

/// Runs replicas in memory, as in `Bench::new(1, Bank::default).run(["alice 100", "alice -30"])`.
///
/// They lag, crash and restart from snapshots, differently with each seed, and must all compute the same.
#[must_use]
pub struct Bench<'a> {
    factory: Factory<'a>,
    upgrade: Option<Factory<'a>>,
    stays_upgraded: bool,
    replicas: u32,
    seeds: u64,
    watcher: Option<Watcher<'a>>,
}

/// What has happened in all runs of a bench together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct BenchOutcome {
    /// A digest of the messages in the order. The same bench gives the same digests in every process.
    pub order_digest: u64,
    /// A digest of the state hashes and snapshots.
    pub state_digest: u64,
    /// How many messages the application has written.
    pub outputs: u64,
    /// How often a replica has crashed.
    pub crashes: u64,
    /// How many snapshots were taken.
    pub snapshots: u64,
    /// How often the version has changed.
    pub switches: u64,
}

impl<'a> Bench<'a> {
    /// Begins a bench for a version of an application.
    pub fn new<A: Application + 'a>(version: u32, make: impl Fn() -> A + 'a) -> Self {
        let factory = Factory::for_bench(version, make);
        Self { factory, upgrade: None, stays_upgraded: false, replicas: 3, seeds: 20, watcher: None }
    }

    /// Has each run switch to a build with a higher version, and back.
    pub fn upgrade<A: Application + 'a>(self, version: u32, make: impl Fn() -> A + 'a) -> Self {
        Self { upgrade: Some(Factory::for_bench(version, make)), ..self }
    }

    /// Leaves out the switch back.
    pub fn stays_upgraded(self) -> Self {
        Self { stays_upgraded: true, ..self }
    }

    /// Sets the number of replicas, up to 64. The default is 3.
    pub fn replicas(self, replicas: u32) -> Self {
        Self { replicas, ..self }
    }

    /// Sets the number of runs. The default is 20.
    pub fn seeds(self, seeds: u64) -> Self {
        Self { seeds, ..self }
    }

    /// Shows each message of the first run's order to the watcher. An input has no cause. A panic fails the bench.
    pub fn watch(self, watcher: impl FnMut(Message<'_>) + 'a) -> Self {
        Self { watcher: Some(Box::new(watcher)), ..self }
    }

    /// Sends the inputs to the application in each run, and then advances the time to the next four deadlines of timers.
    ///
    /// It fails with [`ErrorKind::BenchFailed`] if replicas differ, or a callback panics.
    pub fn run(mut self, inputs: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Result<BenchOutcome> {
        if self.seeds == 0 || self.replicas == 0 {
            return Err(Error::new(ErrorKind::Invalid, "a bench without seeds or replicas tests nothing: give 1 or more"));
        }
        let inputs: Vec<Vec<u8>> = inputs.into_iter().map(|input| input.as_ref().to_vec()).collect();
        let inputs: Vec<_> = inputs.iter().map(|input| ffi::fulmar_bytes { data: input.as_ptr(), length: input.len() }).collect();
        let mut sum = BenchOutcome::default();
        for seed in 1..=self.seeds {
            self.run_once(&inputs, seed, &mut sum).map_err(|error| match error.kind() {
                ErrorKind::Failed => Error::new(ErrorKind::BenchFailed, format!("seed {seed}: {error}")),
                _ => error,
            })?;
        }
        Ok(sum)
    }

    fn run_once(&mut self, inputs: &[ffi::fulmar_bytes], seed: u64, sum: &mut BenchOutcome) -> Result<()> {
        let (factory, upgrade) = (self.factory.raw(), self.upgrade.as_ref().map(Factory::raw));
        let mut watcher = self.watcher.take();
        let bench = ffi::fulmar_bench {
            size: size_of::<ffi::fulmar_bench>(),
            factory: &factory,
            inputs: inputs.as_ptr(),
            input_count: inputs.len(),
            seed,
            upgrade: upgrade.as_ref().map_or(null(), |upgrade| upgrade),
            stays_upgraded: self.stays_upgraded.into(),
            replicas: self.replicas,
            watch,
            context: addr_of_mut!(watcher).cast(),
        };
        let mut outcome = null();
        // SAFETY: all that the bench points to outlives the call. The outcome is valid until this thread's next run.
        let outcome = unsafe {
            check(ffi::fulmar_bench_run(&bench, &mut outcome))?;
            if !(*outcome).difference.is_null() {
                return Err(Error::new(ErrorKind::Failed, ffi::text_at((*outcome).difference)));
            }
            &*outcome
        };
        sum.order_digest = sum.order_digest.wrapping_add(outcome.order_digest);
        sum.state_digest = sum.state_digest.wrapping_add(outcome.state_digest);
        sum.outputs += outcome.outputs;
        sum.crashes += outcome.crashes;
        sum.snapshots += outcome.snapshots;
        sum.switches += outcome.switches;
        Ok(())
    }
}

unsafe extern "C" fn watch(watcher: ffi::Pointer, message: &ffi::fulmar_message) -> ffi::Status {
    guard(|| {
        // SAFETY: this is the variable of run_once(), which nothing else uses during the run.
        if let Some(watcher) = unsafe { &mut *watcher.cast::<Option<Watcher>>() } {
            watcher(Message(message));
        }
        Ok(ffi::OK)
    })
}
