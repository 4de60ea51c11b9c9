import static java.util.concurrent.TimeUnit.SECONDS;

import fulmar.Fulmar;
import fulmar.FulmarException;
import fulmar.Gateway;
import fulmar.Message;
import fulmar.NoAnswerException;
import fulmar.RefusedException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/** Gateways to one replica of Probe, in the cluster of FULMAR_CLUSTER. */
public final class GatewayCases {
    private static final Duration LONG = Duration.ofSeconds(100);
    private static final Consumer<Message> IGNORE = message -> {};

    public static void main(String[] args) throws Exception {
        Cases.run(GatewayCases.class);
    }

    private static Gateway open() throws InterruptedException {
        return Gateway.open("cases", "probe");
    }

    private static Gateway openWithoutThread() throws InterruptedException {
        return Gateway.named("cases").application("probe").withoutThread().open();
    }

    private static long gatewayThreads() {
        return Thread.getAllStackTraces().keySet().stream().filter(thread -> thread.getName().equals("fulmar-gateway")).count();
    }

    private static List<Message> receive(Gateway gateway, int count) throws InterruptedException {
        List<Message> messages = new ArrayList<>();
        while (messages.size() < count) {
            Cases.check(gateway.poll(message -> messages.add(message.copy()), LONG) > 0, "only " + messages);
        }
        return messages;
    }

    static void testAllKindsOfBytes() throws Exception {
        try (Gateway gateway = open()) {
            byte[] abcd = {'a', 'b', 'c', 'd'};
            for (ByteBuffer buffer : List.of(ByteBuffer.wrap(abcd), ByteBuffer.wrap(abcd).asReadOnlyBuffer(),
                    ByteBuffer.allocateDirect(4).put(abcd))) {
                Cases.equal(gateway.call(buffer.position(1).limit(3), LONG).text(), "bc");
                Cases.equal(buffer.position(), 1);
            }
            Message kept = gateway.call(abcd, ChronoUnit.FOREVER.getDuration());
            Cases.equal(gateway.call("\0\u00e9\ud83d\udc26", LONG).length(), 7);
            Cases.equal(gateway.call("", LONG).length(), 0);
            Cases.equal(gateway.call(new byte[gateway.maxLength()], LONG).length(), gateway.maxLength());
            Cases.equal(List.of(kept.text(), kept.kind(), kept.to()), List.of("abcd", Message.Kind.ANSWERED, gateway.id()));
            Cases.check(kept.cause() > 0 && kept.index() > kept.cause() && kept.timeNanos() > 0, kept.toString());
        }
    }

    static void testWrongArguments() throws Exception {
        Cases.fails(NullPointerException.class, "name", () -> Gateway.named(null));
        Cases.fails(IllegalArgumentException.class, "zero", () -> Gateway.named("a\0b").open());
        Cases.fails(IllegalArgumentException.class, "bookmark", () -> Gateway.named("x").bookmark("nonsense").open());
        Cases.fails(IllegalArgumentException.class, "absent", () -> Gateway.named("x").cluster(Path.of("absent")).open());
        try (Gateway gateway = open()) {
            Cases.fails(NullPointerException.class, "", () -> gateway.call((byte[]) null, LONG));
            Cases.fails(NullPointerException.class, "", () -> gateway.request("x", null));
            Cases.fails(NullPointerException.class, "", () -> gateway.poll(null));
            Cases.fails(IllegalArgumentException.class, "negative", () -> gateway.send("x", Duration.ofNanos(-1)));
            Cases.fails(IllegalArgumentException.class, "bytes", () -> gateway.call(new byte[gateway.maxLength() + 1], LONG));
            Cases.fails(NoAnswerException.class, "", () -> gateway.call("!silent", Duration.ofMillis(50)));
            Cases.equal(List.of(gateway.call("!process", LONG).text(), gateway.openMessages()), List.of("7", 0L));
        }
    }

    static void testManyThreadsCallWhileOnePolls() throws Exception {
        try (Gateway gateway = open()) {
            Cases.Aside<List<Message>> poller = new Cases.Aside<>(() -> receive(gateway, 8));
            List<Cases.Aside<Long>> callers = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                String prefix = i + ":";
                callers.add(new Cases.Aside<>(() -> {
                    for (int n = 0; n < 25; n++) {
                        Cases.equal(gateway.call(prefix + n, LONG).text(), prefix + n);
                    }
                    return gateway.request(prefix, LONG);
                }));
            }
            for (Message end : poller.result()) {
                Cases.equal(callers.get(end.text().charAt(0) - '0').result(), end.number());
            }
        }
    }

    static void testAHandlerThatThrowsOrCallsLosesNothing() throws Exception {
        try (Gateway gateway = open()) {
            gateway.request("1", LONG);
            gateway.request("2", LONG);
            gateway.send("!silent", LONG);
            gateway.call("3", LONG); // The three ends now wait for a poll.
            Message[] kept = new Message[1];
            Cases.fails(ArithmeticException.class, "1", () -> gateway.poll(message -> {
                kept[0] = message.kind() == Message.Kind.ANSWERED ? message : null;
                Cases.fails(IllegalStateException.class, "in a poll", () -> gateway.poll(IGNORE));
                Cases.fails(NoAnswerException.class, "", () -> gateway.call("!silent", Duration.ZERO));
                if (kept[0] != null) {
                    throw new ArithmeticException(message.text());
                }
            }));
            Cases.fails(IllegalStateException.class, "copy()", kept[0]::data);
            Cases.equal(receive(gateway, (int) gateway.openMessages()).stream()
                    .filter(end -> end.kind() == Message.Kind.ANSWERED).map(Message::text).toList(), List.of("2"));
        }
    }

    static void testAnInterruptEndsEachWait() throws Exception {
        Cases.Aside<Gateway> opening = new Cases.Aside<>(Gateway.named("x").members("0=127.0.0.1:9").connectTimeout(LONG)::open);
        opening.awaitIn("gatewayOpen").thread.interrupt();
        Cases.fails(InterruptedException.class, "opened", opening::result);
        try (Gateway gateway = open()) {
            Cases.Aside<Integer> polling = new Cases.Aside<>(() -> gateway.poll(IGNORE, LONG)).awaitIn("clientWait");
            Cases.Aside<Message> calling = new Cases.Aside<>(() -> gateway.call("!silent", Duration.ofSeconds(3)));
            polling.thread.interrupt();
            calling.awaitIn("awaitEnd").thread.interrupt();
            Cases.fails(InterruptedException.class, "", polling::result);
            Cases.fails(InterruptedException.class, "may still take effect", calling::result);
            Cases.equal(receive(gateway, 1).get(0).kind(), Message.Kind.TIMED_OUT);
        }
    }

    static void testInterruptedCallsDoNotFillAGatewayThatNobodyPolls() throws Exception {
        try (Gateway gateway = open()) {
            byte[] longest = new byte[gateway.maxLength()];
            for (int interrupted = 0; interrupted < 5;) {
                Cases.Aside<Message> calling = new Cases.Aside<>(() -> gateway.call(longest, LONG));
                while (!calling.isDone() && !calling.isIn("awaitEnd")) {
                    Thread.yield();
                }
                calling.thread.interrupt();
                try {
                    calling.result();
                } catch (InterruptedException e) {
                    interrupted++;
                }
                Cases.equal(gateway.call("x", LONG).text(), "x");
            }
            Cases.check(gateway.openMessages() <= 2, gateway.openMessages() + " ends are kept");
            receive(gateway, (int) gateway.openMessages());
            Cases.equal(gateway.openMessages(), 0L);
        }
    }

    static void testFutures() throws Exception {
        Gateway gateway = open();
        List<CompletableFuture<Message>> futures = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            futures.add(gateway.callAsync("" + i, LONG));
        }
        for (int i = 0; i < futures.size(); i++) {
            Cases.equal(futures.get(i).get().text(), "" + i);
        }
        // The action runs on the gateway's pool, since the timeout comes long after it is added.
        CompletableFuture<String> nested = gateway.callAsync("!silent", Duration.ofMillis(300)).handle((answer, error) ->
                error.getClass().getSimpleName() + gateway.callAsync("inner", LONG).join().text());
        Cases.equal(nested.get(100, SECONDS), "NoAnswerExceptioninner");
        CompletableFuture<Message> silent = gateway.callAsync("!silent", LONG);
        Cases.equal(gateway.openMessages(), 0L);
        gateway.send("!silent", LONG); // Once this is in the order, the close has nothing to report.
        while (gateway.openMessages() > 0) {
            gateway.poll(IGNORE, LONG);
        }
        Thread.currentThread().interrupt(); // The close then does not wait for 5 s.
        gateway.close();
        Thread.interrupted();
        Cases.fails(ExecutionException.class, "NoAnswerException: the gateway 'cases' was closed", silent::get);
        Cases.fails(IllegalStateException.class, "is closed", () -> gateway.callAsync("x", LONG));
    }

    static void testActionsThatJoinTakeALimitedNumberOfThreads() throws Exception {
        try (Gateway gateway = open()) {
            CompletableFuture<Void> release = new CompletableFuture<>();
            Thread caller = Thread.currentThread();
            CompletableFuture<?>[] joining = new CompletableFuture<?>[600];
            for (int i = 0; i < joining.length; i++) {
                joining[i] = gateway.callAsync("!silent", Duration.ofMillis(300)).whenComplete((answer, error) -> {
                    try {
                        if (Thread.currentThread() != caller) {
                            release.join();
                        }
                    } catch (RejectedExecutionException refused) {
                        release.complete(null);
                    }
                });
            }
            release.get(100, SECONDS);
            CompletableFuture.allOf(joining).exceptionally(timedOut -> null).get(100, SECONDS);
        }
    }

    static void testWithoutAThreadCallsAndACloseCompleteFutures() throws Exception {
        CompletableFuture<Message> last;
        try (Gateway gateway = openWithoutThread()) {
            CompletableFuture<Message> first = gateway.callAsync("first", LONG);
            gateway.call("x", LONG);
            Cases.equal(first.get().text(), "first");
            last = gateway.callAsync("last", LONG);
        }
        Cases.equal(last.getNow(null).text(), "last");
    }

    static void testAnIdleGatewayIsServed() throws Exception {
        try (Gateway idle = open(); Gateway other = Gateway.open("other", "probe")) {
            String before = other.call("!count", LONG).text();
            idle.send("x", LONG);
            Cases.await("it has sent", () -> !other.call("!count", LONG).text().equals(before));
        }
    }

    static void testADroppedGatewayClosesAfterItsMessages() throws Exception {
        CompletableFuture<Message> answer = open().callAsync("kept", LONG);
        CompletableFuture<Message> other = Gateway.named("other").application("probe").withoutThread().open()
                .callAsync("too", LONG);
        Cases.await("the threads have ended", () -> {
            System.gc();
            return other.isDone() && gatewayThreads() == 0;
        });
        Cases.equal(List.of(answer.get().text(), other.get().text()), List.of("kept", "too"));
    }

    static void testADroppedGatewaySendsMoreThanItKeepsForPolls() throws Exception {
        try (Gateway other = Gateway.open("other", "probe")) {
            long before = Long.parseLong(other.call("!count", LONG).text());
            int count = requestFortyMegabytes(open());
            Cases.await("its thread has ended", () -> {
                System.gc();
                return gatewayThreads() == 1;
            });
            Cases.equal(Long.parseLong(other.call("!count", LONG).text()), before + count);
        }
    }

    private static int requestFortyMegabytes(Gateway gateway) {
        int count = (40 << 20) / gateway.maxLength();
        for (int i = 0; i < count; i++) {
            gateway.request("x".repeat(gateway.maxLength()), LONG);
        }
        return count;
    }

    static void testAnInterruptEndsAReplica() throws Exception {
        Cases.Aside<Integer> replica = new Cases.Aside<>(
                () -> Fulmar.follow("x", 1, Probe::new, "--dir", "absent", "--no-check-snapshots"));
        replica.awaitIn("replicaStep").thread.interrupt();
        Cases.equal(replica.result(), 0);
    }

    static void testRefusals() throws Exception {
        try (Gateway gateway = openWithoutThread()) {
            ByteBuffer longest = ByteBuffer.allocate(gateway.maxLength());
            Cases.fails(RefusedException.class, "", () -> {
                for (int i = 0; i < 100; i++) {
                    gateway.send(longest, Duration.ZERO);
                }
            });
            receive(gateway, (int) gateway.openMessages());
        }
        Cases.fails(FulmarException.class, "no application 'nobody'", () -> Gateway.open("cases", "nobody"));
    }

    static void testACloseFromAnotherThread() throws Exception {
        Gateway waiting = open();
        Cases.Aside<Integer> polling = new Cases.Aside<>(() -> waiting.poll(IGNORE, LONG)).awaitIn("clientWait");
        Cases.Aside<Message> calling = new Cases.Aside<>(() -> waiting.call("!silent", LONG)).awaitIn("awaitEnd");
        waiting.close();
        waiting.close();
        Cases.equal(polling.result(), 0);
        Cases.fails(NoAnswerException.class, "may still take effect", calling::result);
        Cases.equal(waiting.bookmark().split(":").length, 4);
        for (Cases.Action late : List.<Cases.Action>of(waiting::id, () -> waiting.poll(IGNORE),
                () -> waiting.send("x", LONG), () -> waiting.call("x", LONG))) {
            Cases.fails(IllegalStateException.class, "is closed", late);
        }

        Gateway handling = open();
        handling.request("still here", LONG);
        Cases.equal(handling.poll(message -> {
            CompletableFuture.runAsync(handling::close).join();
            Cases.equal(message.text(), "still here");
        }, LONG), 1);
    }

    static void testACloseSendsWhatWasTaken() throws Exception {
        long before;
        try (Gateway gateway = open()) {
            before = Long.parseLong(gateway.call("!count", LONG).text());
            gateway.send("x", LONG);
        }
        try (Gateway gateway = open()) {
            Cases.equal(gateway.call("!count", LONG).text(), "" + (before + 1));
        }
    }

    static void testACloseThrowsIfAMessageMayBeLost() throws Exception {
        Gateway gateway = openWithoutThread();
        gateway.send("x", LONG);
        try (Gateway newer = open()) {
            Cases.equal(newer.call("x", LONG).text(), "x");
            Cases.fails(FulmarException.class, "1 of its", gateway::close);
        }
        gateway.close();
    }

    static void testANewerGatewayEndsTheOlder() throws Exception {
        try (Gateway older = open(); Gateway newer = open()) {
            Cases.equal(Cases.fails(FulmarException.class, "", () -> older.poll(IGNORE, LONG)).reason(), "FENCED");
            Cases.equal(newer.call("x", LONG).text(), "x");
        }
    }

    static void testReadsSelectsWhatItReceives() throws Exception {
        for (Gateway.Reads reads : Gateway.Reads.values()) {
            try (Gateway gateway = Gateway.named("selector").application("probe").receives().reads(reads).open()) {
                gateway.send("!publish", LONG);
                gateway.request("x", LONG);
                boolean isInbox = reads == Gateway.Reads.INBOX;
                Cases.equal(receive(gateway, 2).get(1).kind(), isInbox ? Message.Kind.ANSWERED : Message.Kind.MESSAGE);
            }
        }
    }

    static void testItResumesFromABookmark() throws Exception {
        List<Message> news;
        String start;
        try (Gateway gateway = Gateway.named("reader").application("probe").receives().open()) {
            start = gateway.bookmark();
            for (int i = 0; i < 3; i++) {
                gateway.send("!publish", LONG);
            }
            gateway.call("x", LONG);
            Cases.equal(gateway.bookmark(), start); // It does not pass what no poll has delivered.
            news = receive(gateway, 6).stream().filter(message -> message.kind() == Message.Kind.MESSAGE).toList();
        }
        try (Gateway gateway = Gateway.named("reader").application("probe").bookmark(news.get(0).bookmark()).open()) {
            List<Long> again = new ArrayList<>();
            Cases.check(gateway.previous() >= news.get(2).cause(), "previous is " + gateway.previous());
            while (gateway.index() < news.get(2).index()) {
                gateway.poll(message -> {
                    if (message.text().startsWith("news")) {
                        again.add(message.index());
                    }
                }, Duration.ofMillis(10));
            }
            Cases.equal(again, List.of(news.get(1).index(), news.get(2).index()));
            Cases.equal(List.of(gateway.survived(), gateway.isHistoryChanged()), List.of(news.get(0).index(), false));
        }
    }

    static void testNeitherSideAllocatesAByteForEachMessage() throws Exception {
        int count = 100_000;
        try (Gateway gateway = open()) {
            exchange(gateway, 2000);
            gateway.call("!allocated", LONG);
            long replica = Long.parseLong(gateway.call("!allocated", LONG).text());
            long own = Probe.allocated();
            exchange(gateway, count);
            own = Probe.allocated() - own;
            replica = Long.parseLong(gateway.call("!allocated", LONG).text()) - replica;
            System.out.println("bytes for " + count + " messages: gateway " + own + ", application " + replica);
            Cases.check(own < count && replica < count, "that is a byte or more for each");
        }
    }

    private static void exchange(Gateway gateway, int count) throws InterruptedException {
        ByteBuffer request = ByteBuffer.allocate(64);
        long[] answered = {0};
        Consumer<Message> handler = end -> Cases.check(end.data().getLong(0) == answered[0]++, "an answer is out of order");
        for (long sent = 0; answered[0] < count; gateway.poll(handler, LONG)) {
            while (sent < count && gateway.openMessages() < 2000) {
                gateway.request(request.putLong(0, sent++), LONG);
            }
        }
    }
}
