package fulmar;

import java.util.List;
import java.util.function.Consumer;

/**
 * Reads whole messages from a stream. {@link Transport#poll} calls its handlers, in the order of the stream. A
 * message's {@link Message#index} is its position, and its {@link Message#source} is the publisher's session id.
 */
public sealed class Subscription implements AutoCloseable permits TopicReader {
    // The values of fulmar_kind, and the names of fulmar_gap_cause from 1 on.
    private static final int MESSAGE = 0;
    private static final int NOTICE = 6;
    private static final int GAP = 7;
    private static final int CAME = 8;
    private static final int WENT = 9;
    private static final List<String> CAUSES =
        List.of("PURGED", "NOT_RECORDED", "BROKEN_OFF", "DAMAGED", "OVERRUN", "OUTAGE", "MISSED");

    final long handle;
    /** How many entries of the last batch have gone to the handlers. */
    int handled;

    private final Transport transport;
    private final Records records = new Records();
    private final Consumer<Message> onMessage;
    private Consumer<Gap> onGap = this::onUnhandled;
    private Consumer<PublisherChange> onPublisher = change -> {};
    private Message message = Message.ring();
    private volatile boolean isClosed;

    Subscription(Transport transport, long handle, Consumer<Message> onMessage) {
        this.transport = transport;
        this.handle = handle;
        this.onMessage = onMessage;
    }

    /** Without this handler, a certain loss is an exception, and a doubt is a warning of the logger {@code fulmar}. */
    public final void onGap(Consumer<Gap> handler) {
        onGap = handler;
    }

    /** The handler hears of each publisher that comes or goes. */
    public final void onPublisher(Consumer<PublisherChange> handler) {
        onPublisher = handler;
    }

    /** Returns the number of messages. After a handler's exception, the next call begins with that message. */
    final int poll() {
        if (records.isEmpty()) {
            fetch();
        }
        int messages = 0;
        while (!records.isEmpty() && !isClosed) {
            int at = records.begin;
            records.begin += records.sizeAt(at);
            handled++;
            if (records.kindAt(at) == MESSAGE) {
                messages++;
                deliver(at);
            } else {
                tell(at);
            }
        }
        return messages;
    }

    /** The lock keeps close() from freeing the batch before it is copied. */
    private synchronized void fetch() {
        if (isClosed) {
            return;
        }
        long batch;
        try {
            batch = Native.subscriptionPoll(handle);
        } catch (FulmarException failure) {
            if (failure.reason().equals("REFUSED")) {
                close(); // It throws once, and the transport's other streams go on.
            }
            throw failure;
        }
        handled = records.begin = records.end = 0;
        if (batch != 0) {
            long size = Native.batchSize(batch);
            records.reserve(size, 0);
            Native.copyBatch(batch, records.address);
            records.end = (int) size;
        }
    }

    private void deliver(int at) {
        message = message.readNext(records, at);
        try {
            onMessage.accept(message);
        } catch (RuntimeException | Error failure) {
            records.begin = at;
            handled--;
            throw failure;
        } finally {
            message.isValid = false;
        }
    }

    void onUnhandled(Gap gap) {
        if (gap.cause().equals("OVERRUN")) {
            throw new FulmarException(gap.text() + "; see \"Raw channels report each loss\" in CHANGELOG.md", "NONE");
        }
        Traffic.warn(gap.text());
    }

    /** Runs before the native object goes. */
    void beforeClose() {}

    private void tell(int at) {
        int source = records.bytes.getInt(at + Records.SOURCE);
        long position = records.bytes.getLong(at + Records.INDEX);
        int cause = (int) records.bytes.getLong(at + Records.CAUSE);
        switch (records.kindAt(at)) {
            case NOTICE -> Traffic.warn(records.textAt(at));
            case GAP -> onGap.accept(new Gap(cause <= CAUSES.size() ? CAUSES.get(cause - 1) : "OTHER", source, position,
                    records.numberAt(at), records.textAt(at)));
            case CAME, WENT -> onPublisher.accept(new PublisherChange(source, records.kindAt(at) == CAME, position));
            default -> {}
        }
    }

    @Override
    public final synchronized void close() {
        if (!isClosed) {
            beforeClose();
        }
        isClosed = true;
        Native.subscriptionClose(handle);
        transport.forget(this);
    }
}
