package dev.pagetwin.checker.memory;

import dev.pagetwin.spec.memory.Memory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs chains on a kernel that may have many bugs, and finds each kind once.
 *
 * <ol>
 *   <li>A failure that no known kind explains is shrunk. Its {@link Trigger} and its symptom are its kind.
 *   <li>The chain is written again without the calls of that trigger, so that its rest is tested too.
 *   <li>Most chains leave out a frequent kind's calls from the start. The others may show a second bug of those calls.
 * </ol>
 */
public final class KindSearch {
    /** A kind is frequent after so many failures. */
    private static final int FREQUENT = 8;

    /** One chain in so many has the frequent kinds' calls. Neither number has a factor in common with the turns. */
    private static final int EXPOSED = 7;

    /** After a crash or a hang the runner starts again, which is slow. */
    private static final int EXPOSED_TO_SILENCE = 97;

    /** A real kernel's frames and slots differ from run to run. */
    private static final int REPEATS = 3;

    /** More calls are left by a failure that does not always repeat, and a look after each would take minutes. */
    private static final int FEW_CALLS = 32;

    /** Shrinking makes so many calls, and so many times the failure's. Only one that seldom repeats needs more. */
    private static final long SHRINK_CALLS = 20_000;

    private static final long SHRINK_CHAINS = 30;

    /** What the chains run on. */
    public interface Kernel {
        /** The calls that mean something to a kernel, such as those of a process that exists. */
        List<MemoryCall> possible(List<MemoryCall> calls);

        /** The answers end early only with a failure or a silence. Any thread may ask, but one at a time. */
        List<Answer> answersTo(List<MemoryCall> calls, Purpose purpose);
    }

    /** Why calls are made. The search waits longest for an answer. */
    public enum Purpose {
        SEARCH,
        REPEAT,
        /** The only one for which a process may be used again. */
        SHRINK
    }

    private static final class Kind {
        private final FailureKind finding;

        /** The symptom of the finding, and those of the failures that have shrunk to it. */
        private final Set<String> symptoms = new HashSet<>();

        private int failures;

        Kind(FailureKind finding) {
            this.finding = finding;
            symptoms.add(finding.diagnosis.symptom());
        }

        boolean isAvoidedIn(int chain, boolean isThorough) {
            return finding.diagnosis.isSilence()
                    ? chain % EXPOSED_TO_SILENCE != 0
                    : failures >= FREQUENT && (chain % EXPOSED == 0) == isThorough;
        }
    }

    private record Attempt(
            Chain chain, List<Trigger> avoided, List<MemoryCall> calls, CompletableFuture<List<Answer>> answers) {}

    private final Kernel kernel;
    private final MemoryTraits traits;
    private final boolean isThorough;
    private final Consumer<FailureKind> listener;
    private final MemoryTally tally = new MemoryTally();
    private final List<Kind> kinds = new ArrayList<>();
    private final Queue<Attempt> unjudged = new ArrayDeque<>();
    private CompletableFuture<List<Answer>> lastAnswers = CompletableFuture.completedFuture(List.of());
    private int chains;

    /**
     * @param isThorough whether most chains keep the frequent kinds' calls, to find the rare kinds behind them
     * @param listener gets each new kind. A later one may include it, and take its place in {@link #findings}
     */
    public KindSearch(Kernel kernel, MemoryTraits traits, boolean isThorough, Consumer<FailureKind> listener) {
        this.isThorough = isThorough;
        this.kernel = kernel;
        this.traits = traits;
        this.listener = listener;
    }

    public MemoryTally tally() {
        return tally;
    }

    /** Also those that are still running. */
    public long calls() {
        return tally.calls()
                + unjudged.stream().mapToLong(attempt -> attempt.calls.size()).sum();
    }

    public List<FailureKind> findings() {
        return kinds.stream().map(kind -> kind.finding).toList();
    }

    /** For a hang that was only a slow call. */
    public void withdraw(FailureKind finding) {
        kinds.removeIf(kind -> kind.finding == finding);
    }

    /** The last attempt is left running, so that the kernel works while the caller draws the next chain. */
    public void test(Chain chain) {
        chains++;
        send(
                chain,
                kinds.stream()
                        .filter(kind -> kind.finding.repeats() && kind.isAvoidedIn(chains, isThorough))
                        .map(kind -> kind.finding.diagnosis.trigger())
                        .toList());
        // The first chain is judged at once, so that a plain bug is on the screen early.
        while (unjudged.size() > (chains == 1 ? 0 : 1)) {
            judge(unjudged.remove());
        }
    }

    /** Judges what {@link #test} has left running. */
    public void finish() {
        while (!unjudged.isEmpty()) {
            judge(unjudged.remove());
        }
    }

    private void send(Chain chain, List<Trigger> avoided) {
        List<MemoryCall> calls = kernel.possible(chain.callsFor(traits.avoiding(avoided)));
        lastAnswers = lastAnswers.thenApplyAsync(_ -> kernel.answersTo(calls, Purpose.SEARCH));
        unjudged.add(new Attempt(chain, avoided, calls, lastAnswers));
    }

    private void judge(Attempt attempt) {
        if (failureOf(attempt.calls, Futures.await(attempt.answers), tally) instanceof Diagnosis failure) {
            Kind kind = explaining(failure) instanceof Kind known ? known : identify(failure);
            kind.failures++;
            Trigger trigger = kind.finding.diagnosis.trigger();
            if (kind.finding.repeats() && !attempt.avoided.contains(trigger)) {
                send(
                        attempt.chain,
                        Stream.concat(attempt.avoided.stream(), Stream.of(trigger))
                                .toList());
            }
        }
    }

    private @Nullable Diagnosis rerun(List<MemoryCall> chain, Purpose purpose) {
        Futures.await(lastAnswers);
        List<MemoryCall> calls = kernel.possible(chain);
        return failureOf(calls, kernel.answersTo(calls, purpose), new MemoryTally());
    }

    private @Nullable Diagnosis failureOf(List<MemoryCall> calls, List<Answer> answers, MemoryTally counts) {
        try {
            MemoryJudge.judge(calls, answers, traits, counts);
            return null;
        } catch (MemoryMismatch failure) {
            return Diagnosis.of(failure, traits);
        }
    }

    private @Nullable Kind explaining(Diagnosis failure) {
        return kinds.stream()
                .filter(kind -> kind.finding.explains(failure, kind.symptoms))
                .findFirst()
                .orElse(null);
    }

    private Kind identify(Diagnosis failure) {
        Diagnosis shrunk = repeat(simplest(failure, Purpose.SHRINK));
        if (shrunk == null && repeat(failure) instanceof Diagnosis again) {
            // The shorter calls have needed what earlier ones left behind.
            shrunk = simplest(again, Purpose.REPEAT);
        }
        FailureKind finding = new FailureKind(
                shrunk == null ? failure : withAStoredTag(shrunk), traits, /* repeats= */ shrunk != null);
        Kind kind = kinds.stream()
                .filter(known -> finding.isCaseOf(known.finding))
                .findFirst()
                .orElseGet(() -> add(finding));
        if (failure.suspects().stream().anyMatch(kind.finding.diagnosis.trigger()::covers)) {
            kind.symptoms.add(failure.symptom());
        }
        return kind;
    }

    private @Nullable Diagnosis repeat(Diagnosis failure) {
        for (int i = 0; i < REPEATS; i++) {
            if (rerun(failure.failure().calls(), Purpose.REPEAT) instanceof Diagnosis again
                    && again.symptom().equals(failure.symptom())) {
                return again;
            }
        }
        return null;
    }

    /** Where no tag was stored, a wrong one is left from the frame's last use. After a boot, a C file would find 0. */
    private Diagnosis withAStoredTag(Diagnosis shrunk) {
        List<MemoryCall> calls = shrunk.failure().calls();
        boolean storesTags = calls.stream()
                .anyMatch(call -> call instanceof MemoryCall.Access access
                        && access.writes()
                        && access.unit() == MemoryCall.Unit.TAG);
        return shrunk.symptom().equals(Diagnosis.WRONG_TAG)
                        && !storesTags
                        && rerun(CallEdits.taggingBefore(shrunk.suspect(), calls, traits), Purpose.REPEAT)
                                instanceof Diagnosis tagged
                        && tagged.symptom().equals(shrunk.symptom())
                        && tagged.trigger().equals(shrunk.trigger())
                ? tagged
                : shrunk;
    }

    private Kind add(FailureKind finding) {
        kinds.removeIf(known -> known.finding.isCaseOf(finding));
        kinds.add(new Kind(finding));
        listener.accept(finding);
        return kinds.getLast();
    }

    /** One bug has many symptoms. The first that can be seen names it. */
    private Diagnosis simplest(Diagnosis failure, Purpose purpose) {
        Diagnosis shrunk = shrink(failure, purpose);
        List<MemoryCall> calls = shrunk.failure().calls();
        for (int count = 1; count < calls.size() && calls.size() <= FEW_CALLS; count++) {
            boolean isAmongAccesses =
                    calls.get(count - 1) instanceof MemoryCall.Access && calls.get(count) instanceof MemoryCall.Access;
            if ((count == calls.size() - 1 || !isAmongAccesses)
                    && rerun(CallEdits.lookingAfter(count, calls, traits), purpose) instanceof Diagnosis earlier
                    && !earlier.isSilence()
                    && !isOfAnotherKind(earlier, shrunk)) {
                return shrink(earlier, purpose);
            }
        }
        return shrunk.trigger().hasAdvice() && !shrunk.isSilence() ? inAChild(shrunk, purpose) : shrunk;
    }

    /** Advice that is ignored also makes pages look alike, but a child shows it plainly. */
    private Diagnosis inAChild(Diagnosis shrunk, Purpose purpose) {
        List<MemoryCall> calls = new ArrayList<>(shrunk.failure().calls());
        if (!(calls.removeLast() instanceof MemoryCall.OnRange last)) {
            return shrunk;
        }
        MemoryCall.Pointer start =
                new MemoryCall.Pointer(last.caller(), last.range().page(), 0);
        for (int i = 0; i < last.range().pages(); i++) {
            calls.add(new MemoryCall.Store(start.plus((long) i * Memory.PAGE), 1));
        }
        calls.add(new MemoryCall.Fork(last.caller(), traits.limits().processes() - 1));
        if (rerun(CallEdits.lookingAfter(calls.size(), calls, traits), purpose) instanceof Diagnosis look) {
            Diagnosis inChild = shrink(look, purpose);
            return inChild.trigger().hasAdvice() ? inChild : shrunk;
        }
        return shrunk;
    }

    /** A look may meet a known bug that these calls do not have. */
    private boolean isOfAnotherKind(Diagnosis look, Diagnosis original) {
        return explaining(look) instanceof Kind kind
                && original.suspects().stream().noneMatch(kind.finding.diagnosis.trigger()::covers);
    }

    /** Fewer calls could else have more conditions, such as a hole, and no longer explain the longer ones. */
    private Diagnosis shrink(Diagnosis failure, Purpose purpose) {
        Map<List<MemoryCall>, Optional<Diagnosis>> tried = new HashMap<>();
        AtomicReference<Diagnosis> current = new AtomicReference<>(failure);
        AtomicLong budget = new AtomicLong(
                SHRINK_CALLS + SHRINK_CHAINS * failure.failure().calls().size());
        CallShrinker.Replay replay = chain -> {
            if (budget.get() < 0) {
                return null;
            }
            Diagnosis next = tried.computeIfAbsent(kernel.possible(chain.callsFor(traits)), calls -> {
                        budget.addAndGet(-calls.size());
                        return Optional.ofNullable(rerun(calls, purpose));
                    })
                    .orElse(null);
            return next != null && next.symptom().equals(failure.symptom()) && addsNoCondition(next, current.get())
                    ? next.failure()
                    : null;
        };
        MemoryMismatch shrunk = CallShrinker.shrinkItsCalls(failure.failure(), replay, shorter -> {
            if (shorter != current.get().failure()) {
                current.set(Diagnosis.of(shorter, traits));
            }
        });
        return Diagnosis.of(shrunk, traits);
    }

    private static boolean addsNoCondition(Diagnosis next, Diagnosis current) {
        boolean isAtOnce = !(next.failure().calls().getLast() instanceof MemoryCall.Access);
        List<Trigger> earlier = (isAtOnce ? List.of(current.suspects().getLast()) : current.suspects())
                .stream()
                        .filter(suspect -> suspect.call().equals(next.trigger().call()))
                        .toList();
        return earlier.isEmpty() || earlier.stream().anyMatch(next.trigger()::covers);
    }
}
