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
 * The guards for the JDK's blocking methods. A guard is code that runs in place of such a method. A design (the
 * implementation under test) runs in one thread, so nothing could ever end a wait. A call that can return at once is
 * made as usual. For a call that would block, no real time passes:
 *
 * <ul>
 *   <li>Without a timeout, the call is reported as a hang.
 *   <li>With a timeout, it times out at once. A sleep likewise returns at once.
 * </ul>
 *
 * <p>The patterns match a method's name, or its name and parameter descriptors. In a descriptor, {@code I} is an int,
 * and {@code J} is a long, which here is always a timeout.
 */
final class WaitGuards {
    /** A longer wait counts as endless, as it does for the kernel's hung task detector. */
    private static final long HUNG_SECONDS = 120;

    /** What a pause takes from the hang detector's budget, so that an endless loop of pauses is detected soon. */
    private static final int PAUSE_COST = 100;

    /** Semaphores, latches and barriers. */
    private static final List<CallGuard> SYNCHRONIZERS = List.of(
            blocksUnless(
                    Semaphore.class,
                    "acquire.*|tryAcquire\\(I?J.*",
                    (semaphore, call) -> semaphore.availablePermits() >= call.intArgumentOrOne()),
            new CallGuard(
                    AbstractQueuedSynchronizer.class,
                    "acquire(Shared)?(Interruptibly)?",
                    WaitGuards::acquireOwnSynchronizer),
            blocksUnless(CountDownLatch.class, "await", (latch, call) -> latch.getCount() == 0),
            blocksUnless(
                    CyclicBarrier.class, "await", (barrier, call) -> barrier.getParties() == 1 || barrier.isBroken()),
            blocksUnless(Phaser.class, "arriveAndAwaitAdvance", (phaser, call) -> phaser.getUnarrivedParties() <= 1),
            blocksUnless(
                    Phaser.class,
                    "awaitAdvance.*",
                    (phaser, call) -> phaser.isTerminated() || phaser.getPhase() != call.intArgumentOrOne()));

    private static final List<CallGuard> QUEUES_AND_FUTURES = List.of(
            blocksUnless(BlockingQueue.class, "take.*|poll\\w*\\(J.*", (queue, call) -> !queue.isEmpty()),
            blocksUnless(
                    BlockingQueue.class, "put.*|offer.*TimeUnit.*", (queue, call) -> queue.remainingCapacity() > 0),
            blocksUnless(Future.class, "get|join|quietlyJoin", (future, call) -> future.isDone()),
            blocksUnless(ExecutorService.class, "awaitTermination", (executor, call) -> executor.isTerminated()));

    /** The methods that only another thread could make return. */
    private static final List<CallGuard> ALWAYS_BLOCKING = List.of(
            new CallGuard(TransferQueue.class, "transfer|tryTransfer.*TimeUnit.*", WaitGuards::hangOrTimeOut),
            new CallGuard(CompletionService.class, "take|poll\\(J.*", WaitGuards::hangOrTimeOut),
            new CallGuard(Exchanger.class, "exchange", WaitGuards::hangOrTimeOut),
            new CallGuard(Condition.class, "await|awaitUninterruptibly|awaitUntil", WaitGuards::hangOrTimeOut),
            new CallGuard(LockSupport.class, "park|parkUntil", WaitGuards::hangOrTimeOut));

    private static final List<CallGuard> SLEEPS = List.of(
            new CallGuard(Condition.class, "awaitNanos", call -> skipSleep(call, TimeUnit.NANOSECONDS)),
            new CallGuard(LockSupport.class, "parkNanos", call -> skipSleep(call, TimeUnit.NANOSECONDS)),
            new CallGuard(Thread.class, "sleep", call -> skipSleep(call, TimeUnit.MILLISECONDS)),
            new CallGuard(
                    TimeUnit.class, "sleep|timedWait|timedJoin", call -> skipSleep(call, (TimeUnit) call.receiver())));

    /** The methods with an optional timeout in milliseconds. */
    private static final List<CallGuard> MILLISECOND_WAITS = List.of(
            new CallGuard(Thread.class, "join", WaitGuards::joinThread),
            new CallGuard(Object.class, "wait", WaitGuards::waitOnMonitor),
            new CallGuard(ReferenceQueue.class, "remove", WaitGuards::waitMillis));

    static final List<CallGuard> GUARDS = Stream.of(
                    SYNCHRONIZERS, QUEUES_AND_FUTURES, ALWAYS_BLOCKING, SLEEPS, MILLISECOND_WAITS)
            .flatMap(List::stream)
            .toList();

    private WaitGuards() {}

    /**
     * A guard for methods that block unless their object is ready.
     *
     * @param ready whether a call would return without waiting
     */
    private static <T extends Object> CallGuard blocksUnless(
            Class<T> type, String methods, BiPredicate<T, GuardedCall> ready) {
        return new CallGuard(
                type,
                methods,
                call -> ready.test(type.cast(call.receiver()), call) ? call.proceed() : hangOrTimeOut(call));
    }

    /** Handles a call that would block: reports a hang, or lets the call time out at once if it has a timeout. */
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
        // Without the monitor, the real call throws at once.
        return Thread.holdsLock(call.receiver()) ? waitMillis(call) : call.proceed();
    }

    /** Handles a wait such as {@code Object.wait}, for which no timeout or a timeout of zero means for ever. */
    private static @Nullable Object waitMillis(GuardedCall call) {
        boolean waitsForEver = call.arguments().stream()
                .skip(1) // the receiver
                .allMatch(time -> time instanceof Number number && number.longValue() == 0);
        if (waitsForEver) {
            throw HangDetector.abortAsHang();
        }
        return skipSleep(call, TimeUnit.MILLISECONDS);
    }

    /** Skips a sleep. Returns null, which the call site converts to the 0 or false of a call that has timed out. */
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

    /** Accounts for a wait of this length, without waiting. */
    private static void accountForWait(long seconds) {
        if (seconds > HUNG_SECONDS) {
            throw HangDetector.abortAsHang();
        }
        HangDetector.charge(PAUSE_COST);
    }

    /** Acquires a synchronizer that the user has built on {@link AbstractQueuedSynchronizer}, if that needs no wait. */
    private static @Nullable Object acquireOwnSynchronizer(GuardedCall call) throws Throwable {
        AbstractQueuedSynchronizer synchronizer = (AbstractQueuedSynchronizer) call.receiver();
        boolean acquired = call.method().getName().contains("Shared")
                ? synchronizer.tryAcquireSharedNanos(call.intArgumentOrOne(), /* nanosTimeout= */ 0)
                : synchronizer.tryAcquireNanos(call.intArgumentOrOne(), /* nanosTimeout= */ 0);
        // The guarded methods are void, so success returns null.
        return acquired ? null : hangOrTimeOut(call);
    }
}
