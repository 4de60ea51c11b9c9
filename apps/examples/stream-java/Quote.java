import java.nio.ByteBuffer;

/** The message. */
record Quote(long number, long cents) {
    static final int STREAM = 1001;

    ByteBuffer encode() {
        return ByteBuffer.allocate(16).putLong(number).putLong(cents).flip();
    }

    static Quote decode(ByteBuffer bytes) {
        return new Quote(bytes.getLong(), bytes.getLong());
    }
}
