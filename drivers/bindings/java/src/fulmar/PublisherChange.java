package fulmar;

/**
 * A publisher has come or gone.
 *
 * @param source its session id, which {@link Message#source} has too
 * @param hasCome false if it has gone
 * @param position where its stream stands
 */
public record PublisherChange(int source, boolean hasCome, long position) {}
