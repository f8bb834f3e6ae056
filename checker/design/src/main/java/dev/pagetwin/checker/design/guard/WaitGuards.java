package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.HangDetector;
import java.lang.ref.ReferenceQueue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionService;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Exchanger;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TransferQueue;
import java.util.concurrent.locks.AbstractQueuedSynchronizer;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Guards the JDK's blocking methods. A design runs in one thread, so nothing could end a wait. A call that would block
 * is a hang if it has no timeout (a deadline is none) or one over {@link #HUNG_SECONDS}. Any other wait or sleep ends
 * at once.
 */
final class WaitGuards {
    /** A longer wait counts as endless, as it does for the kernel's hung task detector. */
    private static final long HUNG_SECONDS = 120;

    /** A skipped wait counts as this many loop iterations, so that an endless loop of short waits is detected soon. */
    private static final int WAIT_COST = 100;

    // Suffixes that match a method's parameters as the JVM writes them, where I is an int and J is a long.
    private static final String TIMEOUT_FIRST = "\\(J.*";
    private static final String OPTIONAL_PERMITS_THEN_TIMEOUT = "\\(I?J.*";
    private static final String TIMEOUT_ANYWHERE = ".*TimeUnit.*";

    private static final List<CallGuard> SYNCHRONIZERS = List.of(
            blocksUnless(
                    Semaphore.class,
                    "acquire.*|tryAcquire" + OPTIONAL_PERMITS_THEN_TIMEOUT,
                    WaitGuards::hasEnoughPermits),
            new CallGuard(
                    AbstractQueuedSynchronizer.class,
                    "acquire(Shared)?(Interruptibly)?",
                    WaitGuards::acquireUsersSynchronizer),
            blocksUnless(CountDownLatch.class, "await", (latch, call) -> latch.getCount() == 0),
            blocksUnless(
                    CyclicBarrier.class, "await", (barrier, call) -> barrier.getParties() == 1 || barrier.isBroken()),
            blocksUnless(Phaser.class, "arriveAndAwaitAdvance", (phaser, call) -> phaser.getUnarrivedParties() <= 1),
            blocksUnless(Phaser.class, "awaitAdvance.*", WaitGuards::hasAdvanced));

    private static final List<CallGuard> QUEUES_AND_FUTURES = List.of(
            blocksUnless(BlockingQueue.class, "take.*|poll\\w*" + TIMEOUT_FIRST, (queue, call) -> !queue.isEmpty()),
            blocksUnless(
                    BlockingQueue.class,
                    "put.*|offer" + TIMEOUT_ANYWHERE,
                    (queue, call) -> queue.remainingCapacity() > 0),
            blocksUnless(Future.class, "get|join|quietlyJoin", (future, call) -> future.isDone()),
            blocksUnless(ExecutorService.class, "awaitTermination", (executor, call) -> executor.isTerminated()));

    /** A design has no other thread to wait for, so these always block. */
    private static final List<CallGuard> ALWAYS_BLOCKING = List.of(
            new CallGuard(TransferQueue.class, "transfer|tryTransfer" + TIMEOUT_ANYWHERE, WaitGuards::hangOrTimeOut),
            new CallGuard(CompletionService.class, "take|poll" + TIMEOUT_FIRST, WaitGuards::hangOrTimeOut),
            new CallGuard(Exchanger.class, "exchange", WaitGuards::hangOrTimeOut),
            new CallGuard(Condition.class, "await|awaitUninterruptibly|awaitUntil", WaitGuards::hangOrTimeOut),
            new CallGuard(LockSupport.class, "park|parkUntil", WaitGuards::hangOrTimeOut));

    private static final List<CallGuard> SLEEPS = List.of(
            new CallGuard(Condition.class, "awaitNanos", call -> skipSleep(call, TimeUnit.NANOSECONDS)),
            new CallGuard(LockSupport.class, "parkNanos", call -> skipSleep(call, TimeUnit.NANOSECONDS)),
            new CallGuard(Thread.class, "sleep", call -> skipSleep(call, TimeUnit.MILLISECONDS)),
            new CallGuard(
                    TimeUnit.class, "sleep|timedWait|timedJoin", call -> skipSleep(call, (TimeUnit) call.receiver())));

    private static final List<CallGuard> MILLISECOND_WAITS = List.of(
            new CallGuard(Thread.class, "join", WaitGuards::joinThread),
            new CallGuard(Object.class, "wait", WaitGuards::waitOnMonitor),
            new CallGuard(ReferenceQueue.class, "remove", WaitGuards::waitMillis));

    static final List<CallGuard> GUARDS = Stream.of(
                    SYNCHRONIZERS, QUEUES_AND_FUTURES, ALWAYS_BLOCKING, SLEEPS, MILLISECOND_WAITS)
            .flatMap(List::stream)
            .toList();

    private WaitGuards() {}

    private static <T extends Object> CallGuard blocksUnless(
            Class<T> type, String methods, BiPredicate<T, GuardedCall> ready) {
        return new CallGuard(
                type,
                methods,
                call -> ready.test(type.cast(call.receiver()), call) ? call.proceed() : hangOrTimeOut(call));
    }

    private static boolean hasEnoughPermits(Semaphore semaphore, GuardedCall call) {
        int wantedPermits = call.intArgumentOrOne();
        return semaphore.availablePermits() >= wantedPermits;
    }

    private static boolean hasAdvanced(Phaser phaser, GuardedCall call) {
        int awaitedPhase = call.intArgumentOrOne();
        return phaser.isTerminated() || phaser.getPhase() != awaitedPhase;
    }

    static @Nullable Object hangOrTimeOut(GuardedCall call) throws Throwable {
        if (!call.hasTimeout()) {
            throw HangDetector.abortAsHang();
        }
        accountForWait(call.timeoutSeconds());
        return call.withZeroTimeout().proceed();
    }

    private static @Nullable Object joinThread(GuardedCall call) throws Throwable {
        Thread thread = (Thread) call.receiver();
        return thread.isAlive() ? waitMillis(call) : call.proceed();
    }

    private static @Nullable Object waitOnMonitor(GuardedCall call) throws Throwable {
        // Without the monitor, the real call does not block, but throws.
        return Thread.holdsLock(call.receiver()) ? waitMillis(call) : call.proceed();
    }

    /** Handles a call such as {@code Object.wait}, which waits for ever if its timeout is absent or zero. */
    private static @Nullable Object waitMillis(GuardedCall call) {
        boolean waitsForEver = call.arguments().stream()
                .skip(1)
                .allMatch(time -> time instanceof Number number && number.longValue() == 0);
        if (waitsForEver) {
            throw HangDetector.abortAsHang();
        }
        return skipSleep(call, TimeUnit.MILLISECONDS);
    }

    /** Always returns null, which a primitive result converts to 0 or false: "timed out". */
    private static @Nullable Object skipSleep(GuardedCall call, TimeUnit unit) {
        for (Object argument : call.arguments()) {
            if (argument instanceof Long time) {
                accountForWait(unit.toSeconds(time));
            } else if (argument instanceof Duration time) {
                accountForWait(time.toSeconds());
            }
        }
        return null;
    }

    private static void accountForWait(long seconds) {
        if (seconds > HUNG_SECONDS) {
            throw HangDetector.abortAsHang();
        }
        HangDetector.charge(WAIT_COST);
    }

    private static @Nullable Object acquireUsersSynchronizer(GuardedCall call) throws Throwable {
        AbstractQueuedSynchronizer synchronizer = (AbstractQueuedSynchronizer) call.receiver();
        int amount = call.intArgumentOrOne();
        boolean acquired = call.method().getName().contains("Shared")
                ? synchronizer.tryAcquireSharedNanos(amount, /* nanosTimeout= */ 0)
                : synchronizer.tryAcquireNanos(amount, /* nanosTimeout= */ 0);
        // The guarded methods are void, so success returns null.
        return acquired ? null : hangOrTimeOut(call);
    }
}
