package fulmar;

import java.util.function.Consumer;

/**
 * Reads a topic. It connects again after its archive's restart. Without {@link #onGap}, a certain loss closes it, and
 * the poll throws a {@link FulmarException} that names the cursor from which to go on.
 */
public final class TopicReader extends Subscription {
    private String last;
    private int handledAtClose;

    TopicReader(Transport transport, long handle, Consumer<Message> onMessage) {
        super(transport, handle, onMessage);
    }

    /**
     * Returns the place after the last message, which inside the handler is the message at hand. Store it with the
     * message's effects, and give it to {@link Transport#readTopic} as the start.
     */
    public synchronized String cursor() {
        if (last != null && handled != handledAtClose) {
            throw new IllegalStateException("the topic reader was closed before this message: do not store its effects");
        }
        return last != null ? last : Native.text(Native.topicCursor(handle, handled));
    }

    @Override
    void onUnhandled(Gap gap) {
        if (gap.cause().equals("MISSED") || (gap.length() == 0 && !gap.cause().equals("PURGED"))) {
            super.onUnhandled(gap);
            return;
        }
        handled--; // The cursor stays before the gap.
        close();
        throw new FulmarException(
                gap.text() + " or handle gaps: see \"A topic's reader ends at a loss\" in CHANGELOG.md", "REFUSED");
    }

    @Override
    void beforeClose() {
        handledAtClose = handled;
        try {
            last = Native.text(Native.topicCursor(handle, handledAtClose));
        } catch (IllegalArgumentException | IllegalStateException | FulmarException ended) {
            last = null; // cursor() then throws the same.
        }
    }
}
