package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.Thrown;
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
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.StampedLock;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The JDK's blocking methods. A design has one thread, so nothing can end a wait: a call that would block is a hang, or
 * times out. No real time passes.
 */
final class Waits {
    /** A longer wait counts as endless, as it does for the kernel's hung task detector. */
    private static final long HUNG_SECONDS = 120;

    /** The budget that a pause takes, so that a loop of pauses ends soon. */
    private static final int PAUSE_COST = 100;

    /** How often a shared lock must be seen held while no hook runs. A hook may take it between two looks. */
    private static final int ABANDONED_SAMPLES = 100;

    static final List<CallGuard> GUARDS = List.of(
            until(
                    Semaphore.class,
                    "acquire.*|tryAcquire\\(I?J.*",
                    (semaphore, call) -> semaphore.availablePermits() >= call.count()),
            new CallGuard(AbstractQueuedSynchronizer.class, "acquire(Shared)?(Interruptibly)?", Waits::acquire),
            until(CountDownLatch.class, "await", (latch, call) -> latch.getCount() == 0),
            until(CyclicBarrier.class, "await", (barrier, call) -> barrier.getParties() == 1 || barrier.isBroken()),
            until(Phaser.class, "arriveAndAwaitAdvance", (phaser, call) -> phaser.getUnarrivedParties() <= 1),
            until(
                    Phaser.class,
                    "awaitAdvance.*",
                    (phaser, call) -> phaser.isTerminated() || phaser.getPhase() != call.count()),
            until(BlockingQueue.class, "take.*|poll\\w*\\(J.*", (queue, call) -> !queue.isEmpty()),
            until(BlockingQueue.class, "put.*|offer.*TimeUnit.*", (queue, call) -> queue.remainingCapacity() > 0),
            until(Future.class, "get|join|quietlyJoin", (future, call) -> future.isDone()),
            until(ExecutorService.class, "awaitTermination", (executor, call) -> executor.isTerminated()),
            new CallGuard(TransferQueue.class, "transfer|tryTransfer.*TimeUnit.*", Waits::block),
            new CallGuard(CompletionService.class, "take|poll\\(J.*", Waits::block),
            new CallGuard(Exchanger.class, "exchange", Waits::block),
            new CallGuard(Condition.class, "await|awaitUninterruptibly|awaitUntil", Waits::block),
            new CallGuard(LockSupport.class, "park|parkUntil", Waits::block),
            new CallGuard(Condition.class, "awaitNanos", call -> sleep(call, TimeUnit.NANOSECONDS)),
            new CallGuard(LockSupport.class, "parkNanos", call -> sleep(call, TimeUnit.NANOSECONDS)),
            new CallGuard(Thread.class, "sleep", call -> sleep(call, TimeUnit.MILLISECONDS)),
            new CallGuard(TimeUnit.class, "sleep|timedWait|timedJoin", call -> sleep(call, (TimeUnit) call.receiver())),
            new CallGuard(
                    Thread.class,
                    "join",
                    call -> ((Thread) call.receiver()).isAlive() ? waitMillis(call) : call.proceed()),
            new CallGuard(
                    Object.class,
                    "wait",
                    call -> Thread.holdsLock(call.receiver()) ? waitMillis(call) : call.proceed()),
            new CallGuard(ReferenceQueue.class, "remove", Waits::waitMillis));

    private Waits() {}

    /** @param ready whether a call would return without waiting */
    private static <T extends Object> CallGuard until(
            Class<T> type, String methods, BiPredicate<T, GuardedCall> ready) {
        return new CallGuard(
                type, methods, call -> ready.test(type.cast(call.receiver()), call) ? call.proceed() : block(call));
    }

    /** Whether a call of a stamped lock would wait. */
    static boolean blocks(StampedLock lock, GuardedCall call) {
        String name = call.method().getName();
        if (name.startsWith("readLock") || name.equals("tryReadLock") && call.hasTimeout()) {
            return lock.isWriteLocked();
        }
        boolean writes = name.startsWith("writeLock") || name.equals("tryWriteLock") && call.hasTimeout();
        return writes && (lock.isWriteLocked() || lock.isReadLocked());
    }

    static @Nullable Object block(GuardedCall call) throws Throwable {
        if (!call.hasTimeout()) {
            throw HangDetector.hang();
        }
        pause(call.timeoutSeconds());
        return call.withZeroTimeout().proceed();
    }

    /** For these methods, no time or a time of zero means for ever. */
    private static @Nullable Object waitMillis(GuardedCall call) {
        if (call.arguments().stream()
                .skip(1)
                .allMatch(time -> time instanceof Number number && number.longValue() == 0)) {
            throw HangDetector.hang();
        }
        return sleep(call, TimeUnit.MILLISECONDS);
    }

    /** Returns null, which becomes the 0 or false of a call that has timed out. */
    private static @Nullable Object sleep(GuardedCall call, TimeUnit unit) {
        for (Object argument : call.arguments()) {
            if (argument instanceof Long time) {
                pause(unit.toSeconds(time));
            } else if (argument instanceof Duration time) {
                pause(time.toSeconds());
            }
        }
        return null;
    }

    private static void pause(long seconds) {
        if (seconds > HUNG_SECONDS) {
            throw HangDetector.hang();
        }
        HangDetector.charge(PAUSE_COST);
    }

    private static @Nullable Object acquire(GuardedCall call) throws Throwable {
        AbstractQueuedSynchronizer synchronizer = (AbstractQueuedSynchronizer) call.receiver();
        boolean acquired = call.method().getName().contains("Shared")
                ? synchronizer.tryAcquireSharedNanos(call.count(), 0)
                : synchronizer.tryAcquireNanos(call.count(), 0);
        return acquired ? null : block(call);
    }

    /** Takes a {@link Lock}, and returns whether that succeeded. */
    static @Nullable Object lock(GuardedCall call) throws Throwable {
        Lock lock = (Lock) call.receiver();
        boolean onlyTries = call.method().getName().equals("tryLock") && !call.hasTimeout();
        boolean acquired = onlyTries ? Boolean.TRUE.equals(call.proceed()) : lock.tryLock();
        if (!acquired && lock instanceof ReentrantLock) {
            waitForOtherRun(lock);
            return true;
        }
        if (acquired || onlyTries) {
            return acquired;
        }
        return block(call);
    }

    /** A reentrant lock that is not available is static, and another thread of the search holds it. */
    private static void waitForOtherRun(Lock lock) throws InterruptedException {
        int idleSamples = 0;
        while (!lock.tryLock(10, TimeUnit.MILLISECONDS)) {
            if (Thread.getAllStackTraces().values().stream().noneMatch(Waits::runsHook)) {
                idleSamples++;
            }
            if (idleSamples == ABANDONED_SAMPLES) {
                throw Refusals.refuse("another run has left a static lock held; keep all state in instance fields");
            }
        }
    }

    private static boolean runsHook(StackTraceElement[] stack) {
        return Stream.of(stack).anyMatch(Thrown::isForeign)
                && Stream.of(stack).noneMatch(frame -> frame.getMethodName().equals("waitForOtherRun"));
    }
}
