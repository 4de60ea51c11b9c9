//! Applications on the bench, which needs no cluster.

use fulmar::{Application, Bench, ErrorKind, Failure, Message, Progress, RunningHash, SnapshotWriter, Turn};
use std::cell::Cell;
use std::collections::HashSet;
use std::panic::panic_any;
use std::time::Duration;

const INPUTS: [&str; 6] = ["one", "set 1", "set 2", "cancel 2", "too long", "last"];

/// Counts its events, and panics in one callback.
struct Counter<'a> {
    count: u64,
    part: usize,
    oldest_version: Option<u32>,
    planted: &'a str,
    /// How many instances exist.
    instances: &'a Cell<i32>,
}

impl<'a> Counter<'a> {
    fn new(planted: &'a str, instances: &'a Cell<i32>, oldest_version: Option<u32>) -> Self {
        instances.set(instances.get() + 1);
        let counter = Self { count: 0, part: 0, oldest_version, planted, instances };
        counter.reach("make");
        counter
    }

    fn reach(&self, callback: &str) {
        assert!(callback != self.planted, "planted in {callback}");
    }
}

impl Application for Counter<'_> {
    fn on_message(&mut self, message: Message, turn: &mut Turn) {
        self.reach("on_message");
        self.count += 1;
        match message.text().split_once(' ') {
            Some(("set", timer)) => turn.schedule(timer.parse().unwrap(), turn.time() + Duration::from_secs(3600)),
            Some(("cancel", timer)) => turn.cancel(timer.parse().unwrap()),
            Some(_) => turn.reply(vec![0; turn.max_length() + 1]),
            None => turn.send(message.source(), format!("got {}", message.text())),
        }
    }

    /// It writes a byte in each call.
    fn take_snapshot(&mut self, writer: &mut SnapshotWriter) -> Progress {
        self.reach("take_snapshot");
        writer.write([self.count.to_be_bytes()[self.part]]);
        self.part = (self.part + 1) % 8;
        [Progress::More, Progress::Complete][usize::from(self.part == 0)]
    }

    fn load_snapshot(&mut self, record: &[u8], _: u32) -> Result<(), Failure> {
        self.reach("load_snapshot");
        self.count = (self.count << 8) | u64::from(record[0]);
        (self.planted != "an error").then_some(()).ok_or_else(|| "planted in an error".into())
    }

    fn state_hash(&self) -> u64 {
        self.reach("state_hash");
        self.count
    }

    fn on_timer(&mut self, timer: u64, turn: &mut Turn) {
        self.reach("on_timer");
        turn.publish(format!("timer {timer}"));
    }

    fn on_refused(&mut self, _: Message, turn: &mut Turn) {
        self.reach("on_refused");
        turn.publish("refused");
    }

    fn running_hash(&self) -> Option<u64> {
        // The first call only asks whether there is one.
        (self.count > 0).then(|| self.reach("running_hash"));
        Some(self.count)
    }

    fn hash_interval(&self) -> Option<u64> {
        self.reach("hash_interval");
        Some(2)
    }

    fn oldest_version(&self) -> Option<u32> {
        self.reach("oldest_version");
        self.oldest_version
    }

    fn on_version(&mut self, _: u32) {
        self.reach("on_version");
    }

    fn take_older_snapshot(&mut self, _: u32, writer: &mut SnapshotWriter) -> Result<Progress, Failure> {
        self.reach("take_older_snapshot");
        Ok(self.take_snapshot(writer))
    }
}

impl Drop for Counter<'_> {
    fn drop(&mut self) {
        self.instances.set(self.instances.get() - 1);
        self.reach("drop");
    }
}

/// Has only the required methods, and no state.
struct Handler<F>(F);

impl<F: FnMut(&mut Turn)> Application for Handler<F> {
    fn on_message(&mut self, _: Message, turn: &mut Turn) {
        (self.0)(turn);
    }

    fn take_snapshot(&mut self, _: &mut SnapshotWriter) -> Progress {
        Progress::Complete
    }

    fn load_snapshot(&mut self, _: &[u8], _: u32) -> Result<(), Failure> {
        Ok(())
    }

    fn state_hash(&self) -> u64 {
        0
    }
}

fn failure_of(handler: fn(&mut Turn)) -> String {
    let error = Bench::new(1, || Handler(handler)).run(["input"]).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::BenchFailed);
    error.to_string()
}

#[test]
fn timers_refusals_and_snapshots_in_parts_work() {
    let (instances, mut outputs) = (Cell::new(0), Vec::new());
    let outcome = Bench::new(1, || Counter::new("", &instances, None))
        .seeds(2)
        .watch(|message| outputs.extend(Some(message.text().into_owned()).filter(|text| !INPUTS.contains(&text.as_str()))))
        .run(INPUTS)
        .unwrap();
    outputs.retain(|text| !text.contains("bytes"));
    outputs.sort();
    assert_eq!(outputs, ["got last", "got one", "refused", "timer 1"]);
    assert!(outcome.snapshots > 0, "{outcome:?}");
    assert_eq!(instances.get(), 0);
}

#[test]
fn an_upgrade_switches_and_goes_back_unless_it_stays() {
    let instances = Cell::new(0);
    let make = || Counter::new("", &instances, None);
    let bench = || Bench::new(1, make).upgrade(2, make).seeds(1);
    assert!(bench().run(INPUTS).unwrap().switches >= 2);
    assert_eq!(bench().stays_upgraded().run(INPUTS).unwrap().switches, 1);
    assert_eq!(bench().seeds(0).run(INPUTS).unwrap_err().kind(), ErrorKind::Invalid);
}

/// The tests in daemons.rs have the callbacks that only a cluster calls.
#[test]
fn a_panic_in_each_callback_fails_the_bench_and_leaks_no_instance() {
    let callbacks = "make on_message take_snapshot load_snapshot state_hash on_timer on_refused running_hash hash_interval \
                     oldest_version on_version take_older_snapshot";
    for planted in callbacks.split(' ').chain(["an error"]) {
        let instances = Cell::new(0);
        let oldest_version = (planted == "on_version").then_some(1);
        let make = || Counter::new(planted, &instances, oldest_version);
        let error = Bench::new(1, make).upgrade(2, make).seeds(1).run(INPUTS).expect_err(planted);
        assert!(error.to_string().contains(&format!("planted in {planted}")), "{planted}: {error}");
        assert_eq!((error.kind(), instances.get()), (ErrorKind::BenchFailed, 0));
    }
}

#[test]
fn a_panic_in_a_drop_is_contained_and_one_in_a_watcher_fails_the_bench() {
    let instances = Cell::new(0);
    let bench = || Bench::new(1, || Counter::new("drop", &instances, None)).seeds(1);
    bench().run(INPUTS).unwrap();
    assert_eq!(bench().watch(|_| panic!("planted")).run(INPUTS).unwrap_err().to_string(), "seed 1: planted");
    assert_eq!(instances.get(), 0);
}

#[test]
fn any_value_may_be_thrown() {
    struct PanicsInDrop;
    impl Drop for PanicsInDrop {
        fn drop(&mut self) {
            panic_any(());
        }
    }
    assert!(failure_of(|_| panic_any(PanicsInDrop)).contains("it has panicked"));
    assert!(failure_of(|_| panic!("before\0after")).contains("before\\0after"));
}

#[test]
fn the_bench_finds_the_order_of_a_hash_table_and_an_ignored_refusal() {
    assert!(failure_of(|turn| turn.reply(format!("{:?}", (0..50).collect::<HashSet<_>>()))).starts_with("seed 1: "));
    assert!(failure_of(|turn| turn.reply(vec![0; turn.max_length() + 1])).contains("has no on_refused"));
}

/// The numbers are those of RunningHash in C++.
#[test]
fn the_running_hash_is_that_of_the_other_languages() {
    assert_eq!(RunningHash::from_iter([("alice", 100), ("bob", -30)]).value(), 0x79e1b998426511de);
    assert_eq!(RunningHash::from_iter([(true, b"more than a word", (7_u8, -1_i16))]).value(), 0xf056e4e94de1279c);
}
