import fulmar.Gateway;
import fulmar.Message;
import fulmar.RefusedException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;

/** Small programs whose ends the test watches. None closes its gateway. The argument names one. */
public final class Script implements Callable<String> {
    private static final Duration LONG = Duration.ofSeconds(100);

    public static void main(String[] args) throws Exception {
        switch (args[0]) {
            case "return" -> sendHundred();
            case "exit" -> {
                sendHundred().poll(end -> System.exit(3), LONG);
            }
            case "action" -> Gateway.open("script", "probe").callAsync("stored", LONG).thenAccept(Script::storeSlowly);
            case "open" -> {
                Gateway.Builder nowhere = Gateway.named("script").members("0=127.0.0.1:9").connectTimeout(LONG);
                waitIn("gatewayOpen", nowhere::open);
            }
            case "call" -> waitIn("awaitEnd", () -> Gateway.open("script", "probe").call("!silent", LONG));
            case "poll" -> waitIn("clientWait", () -> Gateway.open("script", "probe").poll(end -> {}, LONG));
            case "refused" -> Cases.fails(RefusedException.class, args[1], () -> Gateway.open("script", args[1]).call("x", LONG));
            case "pause" -> {
                Gateway gateway = sendHundred();
                gateway.poll(end -> {});
                System.out.println("waiting");
                System.in.read();
                System.out.println(gateway.call("!count", LONG).text());
            }
            case "loaders" -> {
                for (int i = 0; i < 2; i++) {
                    URL[] jars = {Path.of(args[1]).toUri().toURL(), Path.of(args[2]).toUri().toURL()};
                    ClassLoader loader = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader());
                    System.out.println(((Callable<?>) loader.loadClass("Script").getConstructor().newInstance()).call());
                    System.gc();
                }
            }
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    @Override
    public String call() throws Exception {
        return Gateway.named("loader").application("probe").sharesName().open().call("hello", LONG).text();
    }

    private static Gateway sendHundred() throws InterruptedException {
        Gateway gateway = Gateway.open("script", "probe");
        for (int i = 0; i < 100; i++) {
            gateway.send("x", LONG);
        }
        return gateway;
    }

    private static void storeSlowly(Message answer) {
        LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
        System.out.println(answer.text());
    }

    private static void waitIn(String method, Callable<?> wait) throws Exception {
        Cases.Aside<?> waiting = new Cases.Aside<>(wait).awaitIn(method);
        System.out.println("waiting");
        waiting.result();
    }
}
