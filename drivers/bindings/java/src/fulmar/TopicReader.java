package fulmar;

import java.util.function.Consumer;

/** Reads a topic. It connects again after its archive's restart. */
public final class TopicReader extends Subscription {
    TopicReader(Transport transport, long handle, Consumer<Message> onMessage) {
        super(transport, handle, onMessage);
    }

    /**
     * Returns the place after the last message, which inside the handler is the message at hand. Store it with the
     * message's effects, and give it to {@link Transport#readTopic} as the start.
     */
    public String cursor() {
        return Native.text(Native.topicCursor(handle, handled));
    }
}
