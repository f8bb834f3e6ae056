package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.memory.MemoryMismatch;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import net.jqwik.api.domains.DomainContext;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.engine.execution.lifecycle.CurrentDomainContext;
import net.jqwik.engine.execution.lifecycle.CurrentTestDescriptor;
import net.jqwik.engine.execution.lifecycle.PlainExecutionResult;
import net.jqwik.engine.execution.lifecycle.StoreRepository;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.platform.engine.TestDescriptor;

/**
 * Runs a whole property, with its fixtures, on one thread of its own. So the test outlives an endless loop, which Java
 * cannot stop.
 */
final class WatchedProperty {
    private static final Duration PATIENCE = Duration.ofMillis(20);

    /** A call that an interrupt ends gets this long for {@code close()} and the fixtures. */
    private static final Duration CLEANUP = Duration.ofSeconds(2);

    /** Causes can form a cycle. */
    private static final int CAUSES = 8;

    private WatchedProperty() {}

    static PropertyExecutionResult execute(PropertyExecutor property, Duration limit) {
        PropertyExecutionResult result = onOwnThread(property, MemoryRun.current(), limit);
        if (result.throwable().filter(WatchedProperty::isOfWrongThread).isEmpty()) {
            return result;
        }
        StoreRepository.getCurrent().finishScope(CurrentTestDescriptor.get());
        return onTestThread(property, MemoryRun.current(), limit);
    }

    static boolean isOfWrongThread(Throwable error) {
        Throwable cause = error;
        for (int depth = 0; depth < CAUSES && cause != null && !(cause instanceof WrongThreadException); depth++) {
            cause = cause.getCause();
        }
        return cause instanceof WrongThreadException;
    }

    private static PropertyExecutionResult onOwnThread(PropertyExecutor property, MemoryRun run, Duration limit) {
        TestDescriptor test = CurrentTestDescriptor.get();
        DomainContext domain = CurrentDomainContext.get();
        CompletableFuture<PropertyExecutionResult> result = new CompletableFuture<>();
        Thread worker = Thread.ofPlatform().daemon().name("chains").start(() -> {
            try {
                result.complete(CurrentTestDescriptor.runWithDescriptor(
                        test, () -> CurrentDomainContext.runWithContext(domain, property::execute)));
            } catch (Throwable e) {
                result.complete(PlainExecutionResult.failed(e, /* seed= */ null));
            }
        });
        AssertionError hang = watch(worker, result, run, limit);
        if (hang == null) {
            return result.join();
        }
        PropertyExecutionResult failed = PlainExecutionResult.failed(hang, /* seed= */ null);
        return result.completeOnTimeout(failed, CLEANUP.toMillis(), TimeUnit.MILLISECONDS)
                .join()
                .mapToFailed(hang);
    }

    /** For memory that the test's constructor has confined to jqwik's thread. A hang can then only be printed. */
    private static PropertyExecutionResult onTestThread(PropertyExecutor property, MemoryRun run, Duration limit) {
        Thread worker = Thread.currentThread();
        CompletableFuture<PropertyExecutionResult> result = new CompletableFuture<>();
        CompletableFuture<@Nullable AssertionError> hang = CompletableFuture.supplyAsync(
                () -> {
                    AssertionError found = watch(worker, result, run, limit);
                    if (found != null) {
                        found.printStackTrace();
                    }
                    return found;
                },
                Thread.ofPlatform().daemon().name("watchdog")::start);
        try {
            result.complete(property.execute());
        } catch (Throwable e) {
            result.complete(PlainExecutionResult.failed(e, /* seed= */ null));
        }
        if (hang.join() instanceof AssertionError found) {
            Thread.interrupted();
            return result.join().mapToFailed(found);
        }
        return result.join();
    }

    /** Waits for the result, or for a call that exceeds the limit, which it interrupts. */
    private static @Nullable AssertionError watch(
            Thread worker, CompletableFuture<?> result, MemoryRun run, Duration limit) {
        while (!result.isDone()) {
            AssertionError hang = run.timer.abandonAfter(limit);
            if (hang != null) {
                AssertionError stack = new AssertionError("the call is here");
                stack.setStackTrace(worker.getStackTrace());
                AssertionError error = errorOf(hang, stack, run);
                worker.interrupt();
                return error;
            }
            LockSupport.parkNanos(PATIENCE.toNanos());
        }
        return null;
    }

    private static AssertionError errorOf(AssertionError hang, Throwable stack, MemoryRun run) {
        if (run.shortest instanceof MemoryMismatch earlier) {
            return run.errorOf(earlier, List.of("// Shrinking ended early, since a call did not return."), stack);
        }
        return hang instanceof MemoryMismatch mismatch
                ? run.errorOf(mismatch, List.of(), stack)
                : MemoryRun.error(String.valueOf(hang.getMessage()), stack);
    }
}
