package fulmar;

import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lets SIGINT and SIGTERM stop the replicas while there are any. A shutdown hook would not do, because the exit status
 * would be 130 or 143 unless it cut the other hooks short. It reaches sun.misc.Signal by reflection, since javac's
 * warning about that class cannot be suppressed.
 */
final class Signals {
    private static final Set<Long> REPLICAS = new HashSet<>();
    /** The JVM's handlers, by the signal's name. */
    private static final Map<String, Object> EARLIER = new HashMap<>();

    private Signals() {}

    static synchronized void stopOnSignal(long replica) {
        if (REPLICAS.add(replica) && REPLICAS.size() == 1) {
            for (String name : List.of("INT", "TERM")) {
                try {
                    EARLIER.put(name, handle(name, stopper()));
                } catch (ReflectiveOperationException e) {
                    System.err.println("warning: this replica will not leave its cluster at SIG" + name
                            + ": run a JVM with the module jdk.unsupported, and without -Xrs");
                }
            }
        }
    }

    static synchronized void forget(long replica) {
        if (REPLICAS.remove(replica) && REPLICAS.isEmpty()) {
            try {
                for (Map.Entry<String, Object> earlier : EARLIER.entrySet()) {
                    handle(earlier.getKey(), earlier.getValue());
                }
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot give the JVM its signals back", e);
            }
        }
    }

    private static synchronized void stopAll(Object signal) {
        REPLICAS.forEach(Native::replicaStop);
    }

    private static Object stopper() throws ReflectiveOperationException {
        return MethodHandleProxies.asInterfaceInstance(Class.forName("sun.misc.SignalHandler"),
                MethodHandles.lookup().findStatic(Signals.class, "stopAll", MethodType.methodType(void.class, Object.class)));
    }

    /** Returns the earlier handler. */
    private static Object handle(String name, Object handler) throws ReflectiveOperationException {
        Class<?> signal = Class.forName("sun.misc.Signal");
        return signal.getMethod("handle", signal, Class.forName("sun.misc.SignalHandler"))
                .invoke(null, signal.getConstructor(String.class).newInstance(name), handler);
    }
}
