// Runs an Authenticator of Aeron Cluster for a Fulmar member with authenticator = "ipc". Copy this file into your project, and
// call this beside ClusteredServiceContainer.launch:
//
//     IpcAuthenticator.launch("/dev/shm/fulmar-node-main", new YourAuthenticator());
//
// All calls of the Authenticator come from one thread, which is not the service's. An exception rejects that client.

import io.aeron.Aeron;
import io.aeron.FragmentAssembler;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.logbuffer.Header;
import io.aeron.security.Authenticator;
import io.aeron.security.SessionProxy;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentRunner;
import org.agrona.concurrent.SleepingMillisIdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

public final class IpcAuthenticator implements Agent
{
    private static final int QUESTION_STREAM = 7184, ANSWER_STREAM = 7185;
    // Both messages have an SBE header, an id of 8 bytes, a number of 4 bytes, and then the payload.
    private static final short BLOCK_LENGTH = 12, ANSWER_TEMPLATE = 10, SCHEMA = 7183, VERSION = 1;
    private static final int HEADER_LENGTH = 8, PAYLOAD_MAX = 4096;
    private static final int ALIVE = 0, ACCEPT = 1, CHALLENGE = 2, REJECT = 3;
    private static final long ALIVE_EVERY_NS = TimeUnit.MILLISECONDS.toNanos(250);
    /** The member has rejected the client by then. */
    private static final long GIVEN_UP_AFTER_NS = TimeUnit.SECONDS.toNanos(3);

    private final Aeron aeron;
    private final Authenticator authenticator;
    private final Subscription questions;
    private final Publication answers;
    private final FragmentAssembler assembler = new FragmentAssembler(this::onQuestion);
    private final Map<Long, Login> logins = new LinkedHashMap<>();
    private long aliveAtNs = System.nanoTime();

    /** Starts a daemon thread with a client of its own on the member's driver-dir. Closing the result ends both. */
    public static AgentRunner launch(final String driverDir, final Authenticator authenticator)
    {
        final Aeron aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(driverDir));
        final AgentRunner runner = new AgentRunner(
            new SleepingMillisIdleStrategy(1), Throwable::printStackTrace, null, new IpcAuthenticator(aeron, authenticator));
        AgentRunner.startOnThread(runner, task ->
        {
            final Thread thread = new Thread(task);
            thread.setDaemon(true);
            return thread;
        });
        return runner;
    }

    private IpcAuthenticator(final Aeron aeron, final Authenticator authenticator)
    {
        this.aeron = aeron;
        this.authenticator = authenticator;
        questions = aeron.addSubscription("aeron:ipc", QUESTION_STREAM);
        answers = aeron.addExclusivePublication("aeron:ipc?term-length=1m", ANSWER_STREAM);
    }

    public String roleName()
    {
        return "ipc-authenticator";
    }

    public void onClose()
    {
        aeron.close();
    }

    public int doWork()
    {
        final int work = questions.poll(assembler, Integer.MAX_VALUE);
        logins.values().removeIf(Login::advance);
        sayAlive();
        return work;
    }

    private void sayAlive()
    {
        if (System.nanoTime() - aliveAtNs >= 0 && send(0, ALIVE, new byte[0]))
        {
            aliveAtNs = System.nanoTime() + ALIVE_EVERY_NS;
        }
    }

    private void onQuestion(final DirectBuffer buffer, final int offset, final int length, final Header header)
    {
        final int payloadAt = HEADER_LENGTH + buffer.getShort(offset, ByteOrder.LITTLE_ENDIAN);
        final byte[] credentials = new byte[length - payloadAt];
        buffer.getBytes(offset + payloadAt, credentials);
        final long id = buffer.getLong(offset + HEADER_LENGTH, ByteOrder.LITTLE_ENDIAN);
        final boolean isResponse = buffer.getInt(offset + HEADER_LENGTH + Long.BYTES, ByteOrder.LITTLE_ENDIAN) != 0;
        logins.put(id, new Login(id, isResponse, credentials));
    }

    private boolean send(final long id, final int verdict, final byte[] payload)
    {
        final ByteBuffer message = ByteBuffer.allocate(HEADER_LENGTH + BLOCK_LENGTH + payload.length).order(ByteOrder.LITTLE_ENDIAN);
        message.putShort(BLOCK_LENGTH).putShort(ANSWER_TEMPLATE).putShort(SCHEMA).putShort(VERSION);
        message.putLong(id).putInt(verdict).put(payload);
        return answers.offer(new UnsafeBuffer(message.array())) > 0;
    }

    /** One question of the member, until it is answered. */
    private final class Login implements SessionProxy
    {
        private final long id;
        private final boolean isResponse;
        private final long askedAtNs = System.nanoTime();
        private byte[] credentials;
        private int verdict;
        private byte[] payload;

        Login(final long id, final boolean isResponse, final byte[] credentials)
        {
            this.id = id;
            this.isResponse = isResponse;
            this.credentials = credentials;
        }

        /** Returns true when it has ended. */
        boolean advance()
        {
            sayAlive();
            if (System.nanoTime() - askedAtNs > GIVEN_UP_AFTER_NS)
            {
                return true;
            }
            if (payload == null)
            {
                try
                {
                    consult(System.currentTimeMillis());
                }
                catch (final Throwable error)
                {
                    error.printStackTrace();
                    reject();
                }
            }
            return payload != null && send(id, verdict, payload);
        }

        private void consult(final long nowMs)
        {
            if (isResponse)
            {
                if (credentials != null)
                {
                    authenticator.onChallengeResponse(id, credentials, nowMs);
                }
                authenticator.onChallengedSession(this, nowMs);
            }
            else
            {
                if (credentials != null)
                {
                    authenticator.onConnectRequest(id, credentials, nowMs);
                }
                authenticator.onConnectedSession(this, nowMs);
            }
            credentials = null;
        }

        private boolean decide(final int verdict, final byte[] bytes)
        {
            if (bytes != null && bytes.length > PAYLOAD_MAX)
            {
                throw new IllegalArgumentException("a principal or challenge has " + bytes.length + " bytes: use at most 4096");
            }
            this.verdict = verdict;
            payload = bytes == null ? new byte[0] : bytes.clone();
            return true;
        }

        public long sessionId()
        {
            return id;
        }

        public boolean challenge(final byte[] encodedChallenge)
        {
            return decide(CHALLENGE, encodedChallenge);
        }

        public boolean authenticate(final byte[] encodedPrincipal)
        {
            return decide(ACCEPT, encodedPrincipal);
        }

        public void reject()
        {
            decide(REJECT, null);
        }
    }
}
