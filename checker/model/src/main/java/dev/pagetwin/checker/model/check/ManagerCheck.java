package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.memory.CallShrinker;
import dev.pagetwin.checker.memory.CallTimer;
import dev.pagetwin.checker.memory.Chains;
import dev.pagetwin.checker.memory.JavaStatements;
import dev.pagetwin.checker.memory.MemoryMismatch;
import dev.pagetwin.checker.model.coverage.ThresholdReach;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.CodeOrigin;
import dev.pagetwin.checker.model.manager.ManagerChain;
import dev.pagetwin.checker.model.manager.ManagerMachine;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.impl.Thresholds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs the manager's chains in turns, up to the first new failure, and shrinks that. */
final class ManagerCheck {
    /** Wall-clock time, as in {@code MemoryContract}. */
    private static final Duration LIMIT_OF_CALL = Duration.ofMinutes(1);

    private final ThresholdReach reach;
    private final RunContext context;
    private final Map<String, TestResult> failures = new LinkedHashMap<>();
    private List<ManagerChain> planned = List.of();
    private int done;
    private boolean hasFailed;

    ManagerCheck(ThresholdReach reach, RunContext context) {
        this.reach = reach;
        this.context = context;
    }

    int chains() {
        return done;
    }

    /** Only the last can be new. */
    List<TestResult> failures() {
        return List.copyOf(failures.values());
    }

    boolean hasFailed() {
        return hasFailed;
    }

    /** Goes on until this share of the chains has run. */
    void runUpTo(double share, Progress progress) {
        if (planned.isEmpty()) {
            planned = ManagerChain.draw(context.seed());
        }
        while (done < share * planned.size() && !hasFailed && !context.stop().shouldStop()) {
            progress.at("testing the manager", 0, 0);
            ManagerChain test = planned.get(done++);
            if (failureOf(test, progress) instanceof Throwable failure) {
                TestResult result = resultOf(test.machine(), failure);
                failures.putIfAbsent(result.signature(), result);
                hasFailed = !context.baseline().accepts(result.signature());
            }
        }
    }

    /** The chain runs on a thread of its own, since an endless loop cannot be stopped. */
    private @Nullable Throwable failureOf(ManagerChain test, Progress progress) {
        CallTimer timer = new CallTimer();
        AtomicReference<@Nullable MemoryMismatch> shortest = new AtomicReference<>();
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            if (Thresholds.observedBy(reach).call(() -> test.findFailure(timer)) instanceof MemoryMismatch failure) {
                shortest.set(failure);
                shortest.set(Chains.inSession(() -> shrink(test.machine(), failure, timer, shortest, progress)));
            }
            return true;
        });
        Thread.ofPlatform().daemon().name("manager").start(task);
        while (true) {
            try {
                task.get(1, TimeUnit.SECONDS);
                return shortest.get();
            } catch (TimeoutException _) {
                Throwable hang = timer.abandonAfter(LIMIT_OF_CALL);
                if (hang != null || context.stop().shouldStop()) {
                    return shortest.get() instanceof MemoryMismatch earlier ? earlier : hang;
                }
            } catch (ExecutionException e) {
                // The judge catches all that a call throws, so this is from the boot.
                Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
                if (!(cause instanceof OutOfMemoryError)
                        && placeInImplementation(cause).isPresent()) {
                    return cause;
                }
                throw CaughtExceptions.rethrow(cause);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted", e);
            }
        }
    }

    private static Optional<StackTraceElement> placeInImplementation(Throwable crash) {
        return Stream.of(crash.getStackTrace())
                .filter(CodeOrigin::isInImplementation)
                .findFirst();
    }

    private static MemoryMismatch shrink(
            ManagerMachine machine,
            MemoryMismatch failure,
            CallTimer timer,
            AtomicReference<@Nullable MemoryMismatch> shortest,
            Progress progress) {
        return CallShrinker.shrink(failure, chain -> new ManagerChain(machine, chain).findFailure(timer), shorter -> {
            shortest.set(shorter);
            progress.at(
                    "shrinking a failure of " + Phrases.count(shorter.calls().size(), "call"), 0, 0);
        });
    }

    static TestResult resultOf(ManagerMachine machine, Throwable failure) {
        List<String> lines = new ArrayList<>(List.of("To repeat it, paste this into ManagerPropertyTest:"));
        lines.add("try (Memory memory = ManagerMachine." + machine + ".boot()) {");
        String problem = "the boot fails with " + failure;
        String length = "";
        Throwable thrown = failure;
        if (failure instanceof MemoryMismatch mismatch) {
            JavaStatements.of(mismatch).forEach(statement -> lines.add("    " + statement));
            thrown = Objects.requireNonNullElse(mismatch.getCause(), mismatch);
            // What a device has found says more than that a call has thrown.
            problem = String.valueOf((thrown instanceof AssertionError ? thrown : mismatch).getMessage());
            length = " after " + Phrases.count(mismatch.calls().size(), "call");
        }
        lines.add("}");
        placeInImplementation(thrown).ifPresent(frame -> lines.add("thrown at " + frame));
        return ModelVerdicts.judge(new Diverged("manager", problem + length))
                .withSignature("manager: " + problem.replaceAll("\\d+", "N"))
                .withDetail(String.join("\n", lines));
    }
}
