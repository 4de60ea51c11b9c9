//! Raw channels, topics, gateways and replicas. tests/bindings/rust/crate.py starts the daemons, and sets these variables:
//!
//! - `FULMAR_DIR`: a driver that allows raw channels, with an archive of the topic `t`
//! - `MEMBERS`: a sequencer's members
//! - `MEMBER_DIR`: the directory of a member's driver
//! - `FULMAR`: the tool

use fulmar::{Application, Client, Delivery, EndReason, ErrorKind, Event, Failure, GapCause, Gateway, Message, Progress};
use fulmar::{Reads, Replica, SnapshotWriter, SourceEvent, Stopper, TopicReader, Turn};
use std::env::var;
use std::net::{SocketAddr, UdpSocket};
use std::process::Command;
use std::sync::mpsc::{channel, Receiver, Sender};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

const PATIENCE: Duration = Duration::from_secs(60);

fn client() -> Client {
    Client::builder().members(&var("MEMBERS").unwrap()).connect_timeout(PATIENCE).open().unwrap()
}

fn free_address() -> SocketAddr {
    UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap()
}

#[test]
#[ignore = "it needs daemons"]
fn a_raw_server_answers_its_caller() {
    let (client, address) = (client(), free_address());
    let mut requests = client.subscribe(&format!("aeron:udp?endpoint={address}|raw=true"), 1).unwrap();
    let mut answers = client.publish(&format!("aeron:udp?interface={address}|raw=true"), 1).unwrap();
    let caller = UdpSocket::bind("127.0.0.1:0").unwrap();
    caller.set_read_timeout(Some(PATIENCE)).unwrap();
    caller.send_to(b"ping", address).unwrap();
    let request = loop {
        if let Event::Message(request) = requests.poll(PATIENCE).unwrap().next().unwrap() {
            break request;
        }
    };
    while answers.offer_to(request.data(), request.sender()).unwrap().position().is_none() {
        client.wait(PATIENCE).unwrap();
    }
    let mut answer = [0; 4];
    assert_eq!((caller.recv_from(&mut answer).unwrap(), &answer), ((4, address), b"ping"));
}

#[test]
#[ignore = "it needs daemons"]
fn an_overrun_is_a_gap() {
    let address = free_address();
    let mut reader = client().subscribe(&format!("aeron:udp?endpoint={address}|raw=true|term-length=64k"), 1).unwrap();
    let sender = UdpSocket::bind("127.0.0.1:0").unwrap();
    let found = (0..1000).find_map(|_| {
        (0..300).for_each(|_| drop(sender.send_to(&[0; 1000], address)));
        reader.poll(PATIENCE).unwrap().find_map(|event| match event {
            Event::Gap(gap) => Some((gap.cause, gap.length > 0, gap.text.is_empty())),
            _ => None,
        })
    });
    assert_eq!(found, Some((GapCause::Overrun, true, false)));
}

#[test]
#[ignore = "it needs daemons"]
fn a_topic_is_read_again_from_the_cursor_after_each_message() {
    fn next(reader: &mut TopicReader) -> String {
        loop {
            if let Event::Message(message) = reader.poll(PATIENCE).unwrap().next().unwrap() {
                return message.text().into_owned();
            }
        }
    }
    let client = client();
    let mut writer = client.topic("t").writer().unwrap();
    let positions = ["a", "b", "c"].map(|text| writer.send(text, PATIENCE).unwrap());
    assert_eq!(writer.flush(PATIENCE).unwrap(), positions[2]);
    writer.close().unwrap();
    let mut start = String::from("beginning");
    for text in ["a", "b", "c"] {
        let mut reader = client.topic("t").reader(&start).unwrap();
        assert_eq!(next(&mut reader), text);
        start = reader.cursor().unwrap();
    }
    assert_eq!(client.topic("t").live().reader("sometime").unwrap_err().kind(), ErrorKind::Invalid);

    let deadline = Instant::now() + PATIENCE;
    while !Command::new(var("FULMAR").unwrap()).args(["archive", "purge", "0"]).output().unwrap().status.success() {
        assert!(Instant::now() < deadline, "the run is not purged");
    }
    let mut reader = client.topic("t").reader("2001-01-01T00:00:00Z").unwrap();
    let error = (0..10).find_map(|_| reader.poll(PATIENCE).map(Iterator::count).err());
    assert!(error.unwrap().to_string().contains("cursor t2-"));
    let mut reader = client.topic("t").handle_gaps().reader("2001-01-01T00:00:00Z").unwrap();
    let is_purge = |event: Event| matches!(event, Event::Gap(gap) if gap.cause == GapCause::Purged);
    assert!((0..10).any(|_| reader.poll(PATIENCE).unwrap().any(is_purge)));
}

/// Answers with the request, unless that is `silence`. It reports some callbacks, and panics in one.
struct Echo {
    planted: &'static str,
    reports: Sender<String>,
}

impl Echo {
    fn reach(&self, callback: &str, detail: impl std::fmt::Debug) {
        let _ = self.reports.send(format!("{callback} {detail:?}"));
        assert!(callback != self.planted, "planted in {callback}");
    }
}

impl Application for Echo {
    fn on_message(&mut self, message: Message, turn: &mut Turn) {
        self.reach("on_message", message.text());
        if message.data() != b"silence" {
            turn.reply(message.data());
        }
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

    fn on_source(&mut self, _: u16, name: &str, event: SourceEvent, _: &mut Turn) {
        self.reach("on_source", (name, event));
    }

    fn on_skipped(&mut self, message: Message, _: &mut Turn) {
        self.reach("on_skipped", message.text());
    }

    fn on_live(&mut self, _: u64) {
        self.reach("on_live", ());
    }
}

/// A replica that is opened on the test's thread, and runs on another.
struct Running {
    stopper: Stopper,
    reports: Receiver<String>,
    thread: JoinHandle<i32>,
}

impl Running {
    fn start(name: &str, planted: &'static str) -> Self {
        let (sender, reports) = channel();
        let build = format!("with-{planted}");
        let flags = ["--members", &var("MEMBERS").unwrap(), "--build", &build, "--no-check-snapshots"];
        let mut replica = Replica::open(name, 1, move || Echo { planted, reports: sender.clone() }, flags).unwrap();
        let stopper = replica.stopper();
        let thread = thread::spawn(move || loop {
            if let Some(status) = replica.poll(Duration::MAX).unwrap() {
                break status;
            }
        });
        Self { stopper, reports, thread }
    }

    fn live(name: &str, planted: &'static str) -> Self {
        let running = Self::start(name, planted);
        running.await_report("on_live ()");
        running
    }

    fn await_report(&self, report: &str) {
        while self.reports.recv_timeout(PATIENCE).expect(report) != report {}
    }

    fn exit_status(self) -> i32 {
        let status = self.thread.join().unwrap();
        self.stopper.stop();
        status
    }

    fn stop(self) {
        self.stopper.stop();
        assert_eq!(self.exit_status(), 0);
    }
}

/// Takes one delivery, and describes it.
fn next(gateway: &mut Gateway) -> String {
    loop {
        return match gateway.poll(PATIENCE).unwrap().next().unwrap() {
            Delivery::Answered(number, message) => format!("answered {number} {}", message.text()),
            Delivery::Sequenced(number, _) => format!("sequenced {number}"),
            Delivery::TimedOut(number, _) => format!("timed out {number}"),
            Delivery::Message(message) => format!("message {}", message.text()),
            Delivery::Own(message) => format!("own {}", message.text()),
            _ => continue,
        };
    }
}

#[test]
#[ignore = "it needs daemons"]
fn each_request_has_one_outcome() {
    let replica = Running::live("outcomes", "");
    let mut gateway = client().gateway("asker").application("outcomes").open().unwrap();
    replica.await_report(r#"on_source ("asker", Opened)"#);
    assert_eq!(gateway.call("first", PATIENCE).unwrap().text(), "first");
    assert!(matches!(gateway.call("silence", Duration::from_millis(50)).unwrap_err().kind(), ErrorKind::NoAnswer { .. }));
    assert_eq!(gateway.call(vec![0; gateway.state().unwrap().max_length + 1], PATIENCE).unwrap_err().kind(), ErrorKind::TooLong);

    gateway.client().waker().wake();
    assert_eq!(gateway.call("silence", Duration::from_secs(1)).unwrap_err().kind(), ErrorKind::Interrupted);
    assert_eq!((gateway.open_messages(), next(&mut gateway)), (1, "timed out 3".into()));

    // The call collects both outcomes for one poll.
    assert_eq!([gateway.request("a", PATIENCE).unwrap(), gateway.request("b", PATIENCE).unwrap()], [4, 5]);
    gateway.call("c", PATIENCE).unwrap();
    assert_eq!((next(&mut gateway), gateway.open_messages()), ("answered 4 a".into(), 1));
    assert_eq!([gateway.state().unwrap_err().kind(), gateway.call("d", PATIENCE).unwrap_err().kind()], [ErrorKind::Invalid; 2]);
    assert_eq!((next(&mut gateway), gateway.open_messages()), ("answered 5 b".into(), 0));

    let mut successor = client().gateway("asker").application("outcomes").open().unwrap();
    let end = (0..100).find_map(|_| gateway.poll(PATIENCE).map(Iterator::count).err());
    assert_eq!(end.unwrap().kind(), ErrorKind::Ended(EndReason::Fenced));
    assert_eq!(successor.call("last", PATIENCE).unwrap().text(), "last");
    replica.stop();
}

#[test]
#[ignore = "it needs daemons"]
fn a_dropped_gateway_sends_what_is_queued_and_its_successor_resumes() {
    let (replica, client) = (Running::live("resuming", ""), client());
    let options = client.gateway("writer").application("resuming").receives().reads(Reads::Inbox);
    let mut gateway = options.open().unwrap();
    let bookmark = gateway.call("seen", PATIENCE).unwrap().bookmark().unwrap();
    gateway.send("queued", PATIENCE).unwrap();
    drop(gateway);
    replica.await_report(r#"on_message "queued""#);

    let mut gateway = options.bookmark(&bookmark.to_string()).open().unwrap();
    assert_eq!([next(&mut gateway), next(&mut gateway)], ["own queued", "message queued"]);
    gateway.send("new", PATIENCE).unwrap();
    assert_eq!([next(&mut gateway), next(&mut gateway)], ["sequenced 1", "message new"]);
    let state = gateway.state().unwrap();
    assert!(state.index > state.previous && state.previous > state.survived && !state.is_history_changed, "{state:?}");
    replica.stop();
}

#[test]
#[ignore = "it needs daemons"]
fn a_panic_in_on_live_or_on_source_ends_the_replica() {
    let replica = Running::start("living", "on_live");
    replica.await_report("on_live ()");
    assert_eq!(replica.exit_status(), 1);

    let replica = Running::start("greeting", "on_source");
    let _gateway = client().gateway("greeted").application("*").open().unwrap();
    assert!(replica.reports.iter().any(|report| report.starts_with("on_source")));
    assert_eq!(replica.exit_status(), 1);
}

#[test]
#[ignore = "it needs daemons"]
fn a_message_that_panics_can_be_skipped() {
    let replica = Running::live("skipping", "on_message");
    let mut gateway = client().gateway("poisoner").application("skipping").open().unwrap();
    gateway.send("poison", PATIENCE).unwrap();
    let index = match gateway.poll(PATIENCE).unwrap().next() {
        Some(Delivery::Sequenced(_, message)) => message.index().to_string(),
        other => panic!("{other:?}"),
    };
    assert_eq!(replica.exit_status(), 1);

    let mut skip = Command::new(var("FULMAR").unwrap());
    skip.args(["sequencer", "skip", "skipping", &index, "--dir", &var("MEMBER_DIR").unwrap()]);
    let begin = Instant::now();
    // It fails until the leader has the replica's report.
    while !skip.status().unwrap().success() {
        assert!(begin.elapsed() < PATIENCE);
    }
    let replica = Running::start("skipping", "on_skipped");
    replica.await_report(r#"on_skipped "poison""#);
    assert_eq!(replica.exit_status(), 1);
}
