/**
 * Applications and gateways of Fulmar's sequencer. A {@link fulmar.Gateway} brings requests in, and an
 * {@link fulmar.Application} answers them. {@link fulmar.Fulmar#follow} runs a replica of an application, and
 * {@link fulmar.Bench} tests one.
 *
 * <p><b>Bytes that go in</b> are a {@code byte[]}, a {@code String} as UTF-8, or a heap or direct {@code ByteBuffer}
 * from its position to its limit. They are copied at once, and the position does not move.
 *
 * <p><b>Buffers that come out</b> begin at index 0, end at their limit, and are big-endian like every new
 * {@code ByteBuffer}. They are copies in the JVM's own memory, which the next callback overwrites.
 *
 * <p>A null argument gives a {@code NullPointerException}, and another wrong one an {@code IllegalArgumentException}.
 * An object that is closed or used too late gives an {@code IllegalStateException}.
 */
package fulmar;
