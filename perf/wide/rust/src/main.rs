//! The jobs of jobs.cc in Rust. With a flag as its first argument, it is the application "echo".

use fulmar::{Application, Client, Delivery, Event, Failure, Message, Progress, SnapshotWriter, Turn};
use std::process::ExitCode;
use std::time::Duration;

const PATIENCE: Duration = Duration::from_secs(60);
type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

struct Echo;

impl Application for Echo {
    fn on_message(&mut self, message: Message<'_>, turn: &mut Turn) {
        turn.reply(message.data());
    }

    fn take_snapshot(&mut self, writer: &mut SnapshotWriter) -> Progress {
        writer.write("none");
        Progress::Complete
    }

    fn load_snapshot(&mut self, _: &[u8], _: u32) -> std::result::Result<(), Failure> {
        Ok(())
    }

    fn state_hash(&self) -> u64 {
        0
    }
}

fn serve(mut run: impl FnMut(usize) -> Result<usize>) -> Result<()> {
    for line in std::io::stdin().lines() {
        println!("{}", run(line?.parse()?)?);
    }
    Ok(())
}

/// Counts up to `wanted` messages, and returns their bytes.
fn count<'a>(events: impl Iterator<Item = Event<'a>>, wanted: &mut usize) -> usize {
    let lengths = events.filter_map(|event| if let Event::Message(message) = event { Some(message.data().len()) } else { None });
    lengths.take(*wanted).inspect(|_| *wanted -= 1).sum()
}

fn run(job: &str, target: &str, is_bulk: bool, all: &[Vec<u8>]) -> Result<()> {
    let steps = |rounds| (0..rounds).flat_map(|_| all.chunks(if is_bulk { all.len() } else { 1 }));
    if job == "request" {
        let mut gateway = Client::builder().members(target).open()?.gateway("rust").application("echo").open()?;
        return serve(|rounds| {
            let mut bytes = 0;
            for messages in steps(rounds) {
                messages.iter().try_for_each(|message| gateway.request(message, PATIENCE).map(drop))?;
                while gateway.open_messages() > 0 {
                    for delivery in gateway.poll(PATIENCE)? {
                        bytes += if let Delivery::Answered(_, answer) = delivery { answer.data().len() } else { 0 };
                    }
                }
            }
            Ok(bytes)
        });
    }
    let client = Client::open()?;
    if job == "stream" {
        let mut subscription = client.subscribe(target, std::process::id() as i32)?;
        let mut publication = client.publish(target, std::process::id() as i32)?;
        serve(|rounds| {
            let mut bytes = 0;
            for mut messages in steps(rounds) {
                let mut wanted = messages.len();
                match messages {
                    [message] => _ = publication.send(message, PATIENCE)?,
                    _ => publication.send_many(&mut messages, PATIENCE)?,
                }
                while wanted > 0 {
                    bytes += count(subscription.poll(PATIENCE)?, &mut wanted);
                }
            }
            Ok(bytes)
        })
    } else if job == "write" {
        let mut writer = client.topic(target).writer()?;
        serve(|rounds| {
            for mut messages in steps(rounds) {
                match messages {
                    [message] => _ = (writer.send(message, PATIENCE)?, writer.flush(PATIENCE)?),
                    _ => writer.send_many(&mut messages, PATIENCE)?,
                }
            }
            writer.flush(PATIENCE)?;
            Ok(rounds * all.iter().map(Vec::len).sum::<usize>())
        })
    } else {
        serve(|rounds| {
            let (mut reader, mut wanted, mut bytes) = (client.topic(target).reader("beginning")?, rounds * all.len(), 0);
            while wanted > 0 {
                bytes += count(reader.poll(PATIENCE)?, &mut wanted);
            }
            Ok(bytes)
        })
    }
}

fn main() -> Result<ExitCode> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    match &words[..] {
        [job, target, mode, lengths @ ..] if !job.starts_with('-') => {
            let all: Result<Vec<_>> = lengths.iter().map(|length| Ok(vec![b'x'; length.parse()?])).collect();
            run(job, target, mode == "bulk", &all?).map(|()| ExitCode::SUCCESS)
        }
        _ => Ok(fulmar::follow("echo", 1, || Echo)),
    }
}
