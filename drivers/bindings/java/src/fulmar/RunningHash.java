package fulmar;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/**
 * A hash of a collection, for {@link Application#stateHash} and {@link Application#runningHash}.
 *
 * <pre>{@code
 * hash.remove(account, balance);
 * hash.add(account, balance + amount);
 * }</pre>
 *
 * <p>The value depends on the entries, and not on their order. It is the same on every JVM, and in C++ and Python.
 * Begin the entries of different tables with different numbers, and give an entry its rank if that counts.
 */
public final class RunningHash {
    private final long seed;
    private long sum;

    /** Begins without entries. */
    public RunningHash() {
        Libraries.load();
        seed = Native.hashSeed();
    }

    /**
     * Adds one entry. A field is of a primitive type, or is an enum, a {@code String}, a {@code byte[]} or a
     * {@code ByteBuffer}. An enum counts as its ordinal, and a floating-point number as its bits.
     */
    public void add(Object... fields) {
        sum += hashOf(fields);
    }

    /** Removes an entry, whose fields must have the values with which it was added. */
    public void remove(Object... fields) {
        sum -= hashOf(fields);
    }

    /** Adds an entry of two integers, and allocates nothing. */
    public void add(long first, long second) {
        sum += hashOf(first, second);
    }

    /** Removes an entry of two integers, and allocates nothing. */
    public void remove(long first, long second) {
        sum -= hashOf(first, second);
    }

    /** Adds an entry of three integers, and allocates nothing. */
    public void add(long first, long second, long third) {
        sum += Native.hashNumber(hashOf(first, second), third);
    }

    /** Removes an entry of three integers, and allocates nothing. */
    public void remove(long first, long second, long third) {
        sum -= Native.hashNumber(hashOf(first, second), third);
    }

    /** Returns the hash, which is 0 without entries. */
    public long value() {
        return sum;
    }

    private long hashOf(long first, long second) {
        return Native.hashNumber(Native.hashNumber(seed, first), second);
    }

    private long hashOf(Object[] fields) {
        long hash = seed;
        for (Object field : fields) {
            byte[] bytes = bytesOf(field);
            hash = bytes != null ? Native.hashBytes(hash, bytes) : Native.hashNumber(hash, numberOf(field));
        }
        return hash;
    }

    /** Returns null for other things than text and bytes. */
    static byte[] bytesOf(Object value) {
        if (value instanceof ByteBuffer buffer) {
            byte[] bytes = new byte[buffer.remaining()];
            buffer.get(buffer.position(), bytes);
            return bytes;
        }
        if (value instanceof String text) {
            return text.getBytes(UTF_8);
        }
        return value instanceof byte[] bytes ? bytes : null;
    }

    private static long numberOf(Object field) {
        if (field instanceof Long || field instanceof Integer || field instanceof Short || field instanceof Byte) {
            return ((Number) field).longValue();
        } else if (field instanceof Character character) {
            return character;
        } else if (field instanceof Boolean flag) {
            return flag ? 1 : 0;
        } else if (field instanceof Enum<?> constant) {
            return constant.ordinal();
        } else if (field instanceof Double number) {
            return Double.doubleToLongBits(number);
        } else if (field instanceof Float number) {
            return Integer.toUnsignedLong(Float.floatToIntBits(number));
        }
        throw new IllegalArgumentException("cannot hash a " + field.getClass().getName() + ": give its fields one by one");
    }
}
