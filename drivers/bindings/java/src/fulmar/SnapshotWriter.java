package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/** Takes a snapshot's records, in the order in which {@link Application#load} gets them. It works only in its callback. */
public final class SnapshotWriter {
    /** The length in bytes of the longest record. */
    public static final int RECORD_MAX = (1 << 20) - 64;

    private final Loan loan;

    SnapshotWriter(Loan loan) {
        this.loan = loan;
    }

    /** Writes one record. An empty one, or one longer than {@link #RECORD_MAX}, fails the snapshot. */
    public void write(ByteBuffer data) {
        long handle = loan.handle(this);
        int length = loan.out.fill(data);
        Native.writerWrite(handle, loan.out.address, length);
    }

    /** Does the same for an array. */
    public void write(byte[] data) {
        long handle = loan.handle(this);
        int length = loan.out.fill(data);
        Native.writerWrite(handle, loan.out.address, length);
    }

    /** Does the same for text. */
    public void write(String text) {
        write(text.getBytes(UTF_8));
    }
}
