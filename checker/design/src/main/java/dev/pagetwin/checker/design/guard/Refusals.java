package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.ThrowSites;
import java.io.PipedInputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.Selector;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.time.temporal.TemporalAccessor;
import java.util.Calendar;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Timer;
import java.util.UUID;
import java.util.concurrent.CompletionService;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.BaseStream;

/**
 * The guards for the JDK methods whose effect differs from run to run: random numbers, clocks, threads and input. A
 * guard is code that runs in place of such a method. A design (the implementation under test) must be deterministic, or
 * its counterexamples would not replay. So the first such call ends the test without a verdict, and the message says
 * what to use instead.
 */
final class Refusals {
    // What the design should use instead. Each text completes "the design ... needs".
    private static final String SEED = "a Random with a fixed seed";
    private static final String COUNTER = "a counter in place of the clock";
    private static final String ONE_THREAD = "to do all work in the hook's own thread";
    private static final String NO_INPUT = "to do without input from another thread or process";

    /**
     * The classes whose constructor without arguments takes a seed or the time from outside, and what to use instead.
     */
    static final Map<String, String> CONSTRUCTORS = Map.of(
            "java/util/Random", SEED,
            "java/util/SplittableRandom", SEED,
            "java/security/SecureRandom", SEED,
            "java/util/Date", COUNTER,
            "java/util/GregorianCalendar", COUNTER);

    /** Each pattern matches a method's name, or its name with the JVM descriptors of its parameters. */
    static final List<CallGuard> GUARDS = List.of(
            guard(Math.class, "random", SEED),
            guard(StrictMath.class, "random", SEED),
            guard(ThreadLocalRandom.class, "current", SEED),
            guard(SecureRandom.class, "getInstance.*|getSeed|next.*", SEED),
            guard(RandomGenerator.class, "of|getDefault", SEED),
            guard(RandomGeneratorFactory.class, "create\\(\\)", SEED),
            guard(UUID.class, "randomUUID", SEED),
            guard(Collections.class, "shuffle\\(Ljava/util/List;\\)", SEED),
            guard(Object.class, "shuffleThis\\(\\)", SEED),
            guard(System.class, "nanoTime|currentTimeMillis", COUNTER),
            guard(TemporalAccessor.class, "now\\((Ljava/time/ZoneId;)?\\)", COUNTER),
            guard(InstantSource.class, "system.*|tick(Millis|Seconds|Minutes)", COUNTER),
            guard(Calendar.class, "getInstance", COUNTER),
            guard(Runtime.class, "freeMemory|totalMemory", "allocTagBuffer to tell whether there is memory"),
            guard(Thread.class, "start|startVirtualThread|ofVirtual|ofPlatform|interrupt", ONE_THREAD),
            guard(LockSupport.class, "unpark", ONE_THREAD),
            guard(Executor.class, "execute|submit|invoke.*|schedule.*", ONE_THREAD),
            guard(CompletionService.class, "submit", ONE_THREAD),
            guard(CompletionStage.class, "\\w+Async|\\w+Timeout", ONE_THREAD),
            guard(ForkJoinTask.class, "fork|invokeAll", ONE_THREAD),
            guard(Timer.class, "schedule.*", ONE_THREAD),
            guard(BaseStream.class, "parallel", ONE_THREAD),
            guard(Collection.class, "parallelStream", ONE_THREAD),
            guard(ProcessBuilder.class, "start", NO_INPUT),
            guard(Runtime.class, "exec", NO_INPUT),
            guard(PipedInputStream.class, "read.*", NO_INPUT),
            guard(ServerSocket.class, "accept", NO_INPUT),
            guard(Socket.class, "getInputStream", NO_INPUT),
            guard(Selector.class, "select", NO_INPUT));

    /** The message for a use of {@code System.in}. */
    static final String STANDARD_INPUT = message("System.in", NO_INPUT);

    private Refusals() {}

    private static CallGuard guard(Class<?> type, String methods, String needed) {
        return new CallGuard(type, methods, call -> {
            throw refuse(message(call.name() + "()", needed));
        });
    }

    static String message(String used, String needed) {
        return "the design is not deterministic: it uses " + used + ", and needs " + needed;
    }

    /** Aborts the hook with {@link Unsupported}, which names the design's current line. */
    static RuntimeException refuse(String message) {
        return HangDetector.abort(new Unsupported(ThrowSites.currentLineOfDesign() + ": " + message));
    }
}
