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
import java.util.stream.Gatherers;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.Handle;

/**
 * Guards random numbers, clocks, threads and input. A nondeterministic design's counterexamples would not replay, so
 * the first such call ends the test without a verdict.
 */
final class NondeterminismGuards {
    // Each text completes the message "it uses X, and needs ...".
    private static final String NEEDS_SEED = "a Random with a fixed seed";
    private static final String NEEDS_COUNTER = "a counter in place of the clock";
    private static final String NEEDS_ONE_THREAD = "to do all work in the hook's own thread";
    private static final String NEEDS_NO_INPUT = "to do without input from another thread or process";

    /** The remedy for each class whose no-argument constructor picks a random seed or reads the clock. */
    private static final Map<String, String> REMEDY_BY_CONSTRUCTOR = Map.of(
            "java/util/Random", NEEDS_SEED,
            "java/util/SplittableRandom", NEEDS_SEED,
            "java/security/SecureRandom", NEEDS_SEED,
            "java/util/Date", NEEDS_COUNTER,
            "java/util/GregorianCalendar", NEEDS_COUNTER);

    static final List<CallGuard> GUARDS = List.of(
            refuseCalls(Math.class, "random", NEEDS_SEED),
            refuseCalls(StrictMath.class, "random", NEEDS_SEED),
            refuseCalls(ThreadLocalRandom.class, "current", NEEDS_SEED),
            refuseCalls(SecureRandom.class, "getInstance.*|getSeed|next.*", NEEDS_SEED),
            refuseCalls(RandomGenerator.class, "of|getDefault", NEEDS_SEED),
            refuseCalls(RandomGeneratorFactory.class, "create\\(\\)", NEEDS_SEED),
            refuseCalls(UUID.class, "randomUUID", NEEDS_SEED),
            refuseCalls(Collections.class, "shuffle\\(Ljava/util/List;\\)", NEEDS_SEED),
            // shuffleThis is a method of the lists of Eclipse Collections.
            refuseCalls(Object.class, "shuffleThis\\(\\)", NEEDS_SEED),
            refuseCalls(System.class, "nanoTime|currentTimeMillis", NEEDS_COUNTER),
            refuseCalls(TemporalAccessor.class, "now\\((Ljava/time/ZoneId;)?\\)", NEEDS_COUNTER),
            refuseCalls(InstantSource.class, "system.*|tick(Millis|Seconds|Minutes)", NEEDS_COUNTER),
            refuseCalls(Calendar.class, "getInstance", NEEDS_COUNTER),
            // allocTagBuffer is the modelled kernel's method that tells a design whether an allocation succeeds.
            refuseCalls(Runtime.class, "freeMemory|totalMemory", "allocTagBuffer to tell whether there is memory"),
            refuseCalls(Thread.class, "start|startVirtualThread|ofVirtual|ofPlatform|interrupt", NEEDS_ONE_THREAD),
            refuseCalls(LockSupport.class, "unpark", NEEDS_ONE_THREAD),
            refuseCalls(Executor.class, "execute|\\w*[sS]ubmit\\w*|invoke.*|schedule.*", NEEDS_ONE_THREAD),
            refuseCalls(CompletionService.class, "submit", NEEDS_ONE_THREAD),
            refuseCalls(CompletionStage.class, "\\w+Async|\\w+Timeout", NEEDS_ONE_THREAD),
            refuseCalls(ForkJoinTask.class, "fork|invokeAll", NEEDS_ONE_THREAD),
            refuseCalls(Timer.class, "schedule.*", NEEDS_ONE_THREAD),
            refuseCalls(BaseStream.class, "parallel", NEEDS_ONE_THREAD),
            refuseCalls(Collection.class, "parallelStream", NEEDS_ONE_THREAD),
            refuseCalls(Gatherers.class, "mapConcurrent", NEEDS_ONE_THREAD),
            refuseCalls(IO.class, "readln", NEEDS_NO_INPUT),
            refuseCalls(ProcessBuilder.class, "start.*", NEEDS_NO_INPUT),
            refuseCalls(Runtime.class, "exec", NEEDS_NO_INPUT),
            refuseCalls(PipedInputStream.class, "read.*", NEEDS_NO_INPUT),
            refuseCalls(ServerSocket.class, "accept", NEEDS_NO_INPUT),
            refuseCalls(Socket.class, "getInputStream", NEEDS_NO_INPUT),
            refuseCalls(Selector.class, "select", NEEDS_NO_INPUT));

    static final String STANDARD_INPUT = message("System.in", NEEDS_NO_INPUT);

    private NondeterminismGuards() {}

    private static CallGuard refuseCalls(Class<?> type, String methods, String remedy) {
        return new CallGuard(type, methods, call -> {
            throw refuse(message(call.name() + "()", remedy));
        });
    }

    static @Nullable String messageForConstructor(Handle method) {
        String owner = method.getOwner();
        String remedy = REMEDY_BY_CONSTRUCTOR.get(owner);
        // With a seed, for example, Random is deterministic.
        boolean isNoArgConstructor =
                method.getName().equals("<init>") && method.getDesc().equals("()V");
        if (remedy == null || !isNoArgConstructor) {
            return null;
        }
        String simpleName = owner.substring(owner.lastIndexOf('/') + 1);
        return message("new " + simpleName + "()", remedy);
    }

    private static String message(String used, String remedy) {
        return "the design is not deterministic: it uses " + used + ", and needs " + remedy;
    }

    /** Always throws {@link Unsupported}; the return type only lets a caller write {@code throw refuse(...)}. */
    static RuntimeException refuse(String message) {
        return HangDetector.abort(new Unsupported(ThrowSites.currentLineOfDesign() + ": " + message));
    }
}
