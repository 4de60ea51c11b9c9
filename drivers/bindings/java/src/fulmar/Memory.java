package fulmar;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** A direct buffer that grows, through which bytes pass to and from native code. Users never see it. */
class Memory {
    ByteBuffer bytes;
    long address;

    Memory() {
        reserve(256, 0);
    }

    /** Returns the capacity of a buffer that must grow to this size. */
    static int roomFor(long size) {
        if (size > Integer.MAX_VALUE - 8) {
            throw new OutOfMemoryError(size + " bytes of messages do not fit into one buffer");
        }
        return (int) Math.min(size + size / 2, Integer.MAX_VALUE - 8);
    }

    /** Makes room for {@code size} bytes, and keeps the first {@code kept}. */
    final void reserve(long size, int kept) {
        if (bytes == null || size > bytes.capacity()) {
            ByteBuffer larger = ByteBuffer.allocateDirect(roomFor(size)).order(ByteOrder.nativeOrder());
            bytes = kept == 0 ? larger : larger.put(0, bytes, 0, kept);
            address = Native.bufferAddress(bytes);
        }
    }

    /** Copies the data to {@link #address}, which may change. Returns its length. */
    final int fill(ByteBuffer data) {
        int length = data.remaining();
        reserve(length, 0);
        bytes.put(0, data, data.position(), length);
        return length;
    }

    final int fill(byte[] data) {
        reserve(data.length, 0);
        bytes.put(0, data);
        return data.length;
    }
}
