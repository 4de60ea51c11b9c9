//! Streams in shared memory. They need no daemon, since the process can start its own driver.

use fulmar::{Client, ErrorKind, Event, Offer, Publication, Subscription};
use std::any::Any;
use std::panic::{catch_unwind, AssertUnwindSafe};
use std::thread;
use std::time::Duration;

const PATIENCE: Duration = Duration::from_secs(60);
const CHANNEL: &str = "aeron:ipc?term-length=64k";

/// Returns them once the subscription has its publisher.
fn pair(stream_id: i32) -> (Client, Publication, Subscription) {
    let client = Client::open().unwrap();
    let mut subscription = client.subscribe(CHANNEL, stream_id).unwrap();
    let publication = client.publish(CHANNEL, stream_id).unwrap();
    assert!(matches!(subscription.poll(PATIENCE).unwrap().next(), Some(Event::PublisherCame { position: 0, .. })));
    (client, publication, subscription)
}

fn next(subscription: &mut Subscription) -> Vec<u8> {
    match subscription.poll(PATIENCE).unwrap().next() {
        Some(Event::Message(message)) => message.data().to_vec(),
        other => panic!("{other:?} is no message"),
    }
}

#[test]
fn messages_arrive_whole_with_their_positions_and_reserved_values() {
    let (_, mut publication, mut subscription) = pair(1);
    for message in [vec![], vec![7; 5000]] {
        publication.send(&message, PATIENCE).unwrap();
        assert_eq!(next(&mut subscription), message);
    }
    let offer = publication.offer_reserved("last", -5).unwrap();
    match subscription.poll(PATIENCE).unwrap().next() {
        Some(Event::Message(message)) => assert_eq!((Offer::Taken(message.index()), message.reserved_value()), (offer, -5)),
        other => panic!("{other:?} is no message"),
    }
    drop(publication);
    assert!(matches!(subscription.poll(PATIENCE).unwrap().next(), Some(Event::PublisherWent { .. })));
}

#[test]
fn send_many_leaves_the_messages_that_it_has_not_written() {
    let (_, mut publication, mut subscription) = pair(77);
    let mut all: Vec<Vec<u8>> = (0..100).map(|number| vec![number; number.into()]).collect();
    all[70] = vec![0; 9000];
    let mut rest = &all[..];
    assert_eq!(publication.send_many(&mut rest, PATIENCE).unwrap_err().kind(), ErrorKind::TooLong);
    assert_eq!(rest.len(), 30);
    rest = &rest[1..];
    publication.send_many(&mut rest, PATIENCE).unwrap();
    assert!(rest.is_empty());
    all.remove(70);
    assert!(all.iter().all(|message| *message == next(&mut subscription)));
}

#[test]
fn a_panic_in_a_handler_loses_no_later_message() {
    let (_, mut publication, mut subscription) = pair(2);
    for text in ["a", "b", "c"] {
        publication.send(text, PATIENCE).unwrap();
    }
    let handler = |event: Event| assert!(!matches!(event, Event::Message(message) if message.text() == "a"), "planted");
    catch_unwind(AssertUnwindSafe(|| subscription.poll(PATIENCE).unwrap().for_each(handler))).unwrap_err();
    assert_eq!([next(&mut subscription), next(&mut subscription)], [b"b", b"c"]);
    assert_eq!(subscription.poll(Duration::from_millis(1)).unwrap().len(), 0);
}

#[test]
fn a_message_that_is_not_taken_says_why() {
    let (client, mut publication, _subscription) = pair(3);
    publication.send("first", PATIENCE).unwrap();
    assert_eq!(publication.offer([0; 9000]).unwrap_err().kind(), ErrorKind::TooLong);
    let refusal = (0..100).map(|_| publication.offer([0; 1000]).unwrap()).find(|offer| offer.position().is_none());
    assert_eq!(refusal, Some(Offer::BackPressured));

    let mut unheard = client.publish(CHANNEL, 4).unwrap();
    assert_eq!(unheard.offer("hello").unwrap(), Offer::NotConnected);
    let error = unheard.send("hello", Duration::from_millis(1)).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::TimedOut);
    assert!(error.to_string().contains("within 1 ms: the stream has no subscriber"), "{error}");
}

#[test]
fn bad_arguments_give_one_line() {
    let client = Client::open().unwrap();
    for error in [
        client.publish("aeron:\0ipc", 1).unwrap_err(),
        client.subscribe("no channel", 1).unwrap_err(),
        client.gateway("").open().unwrap_err(),
        Client::builder().members("0=").open().unwrap_err(),
        Client::builder().name("a\0b").open().unwrap_err(),
    ] {
        assert_eq!((error.kind(), error.to_string().lines().count()), (ErrorKind::Invalid, 1), "{error}");
    }
}

#[test]
fn objects_are_dropped_in_any_order_and_on_any_thread() {
    let _keeps_the_driver = Client::open().unwrap();
    for (stream_id, order) in (10..).zip([[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]]) {
        let (client, mut publication, subscription) = pair(stream_id);
        let waker = client.waker();
        publication.send("left unread", PATIENCE).unwrap();
        let mut objects: [Option<Box<dyn Any + Send>>; 3] =
            [Some(Box::new(client)), Some(Box::new(publication)), Some(Box::new(subscription))];
        for place in order {
            let object = objects[place].take();
            thread::spawn(|| drop(object)).join().unwrap();
            waker.wake();
        }
    }
}

#[test]
fn a_message_outlives_the_other_objects_of_its_client() {
    let (client, mut publication, mut subscription) = pair(5);
    publication.send("kept", PATIENCE).unwrap();
    let event = subscription.poll(PATIENCE).unwrap().next();
    drop((client, publication));
    assert!(matches!(event, Some(Event::Message(message)) if message.text() == "kept"));
}

#[test]
fn a_second_thread_finds_the_client_busy_and_a_waker_ends_the_wait() {
    let (client, _publication, mut subscription) = pair(6);
    let waiting = thread::spawn(move || loop {
        match subscription.poll(Duration::MAX).err().map(|error| error.kind()) {
            Some(ErrorKind::Busy) => continue,
            other => break other,
        }
    });
    while client.descriptor().err().map(|error| error.kind()) != Some(ErrorKind::Busy) {
        assert!(!waiting.is_finished());
        thread::yield_now();
    }
    let waker = client.waker();
    thread::scope(|scope| drop(scope.spawn(|| waker.wake())));
    assert_eq!(waiting.join().unwrap(), Some(ErrorKind::Interrupted));
}

#[test]
fn an_event_loop_may_block_only_after_a_round_without_work() {
    let (client, mut publication, mut subscription) = pair(7);
    client.descriptor().unwrap();
    publication.send("work", PATIENCE).unwrap();
    assert!(!client.may_block().unwrap());
    assert!((0..1000).any(|_| subscription.poll(Duration::ZERO).unwrap().count() == 0 && client.may_block().unwrap()));
}
