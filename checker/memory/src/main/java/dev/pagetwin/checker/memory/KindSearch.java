package dev.pagetwin.checker.memory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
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

    /** Fewer will do for a call that itself fails, since a chain tests nothing after it. */
    private static final int FREQUENT_AT_ONCE = 3;

    /** One chain in so many has the frequent kinds' calls. Neither number has a factor in common with the turns. */
    private static final int EXPOSED = 7;

    /** After a crash or a hang the runner starts again, which is slow. */
    private static final int EXPOSED_TO_SILENCE = 97;

    /** Attempts that wait for the kernel. A short one after a long one would else leave it idle. */
    private static final int AHEAD = 12;

    /** One of each turn, at the start of each period. */
    private static final int PLAIN_CHAINS = 16;

    private static final int PLAIN_PERIOD = 256;

    /** What the chains run on. */
    public interface Kernel {
        /** The calls that mean something to a kernel, such as those of a process that exists. */
        List<MemoryCall> possible(List<MemoryCall> calls);

        /** The answers end early only with a failure or a silence. Any thread may ask, but one at a time. */
        List<Answer> answersTo(List<MemoryCall> calls, Purpose purpose);

        /** The calls that an ancestor of a chain's processes has made, as a shortcut. */
        List<MemoryCall> warmUp();
    }

    /** Why calls are made. */
    public enum Purpose {
        /** Without the shortcuts of {@link #SEARCH}, which might hide a bug. */
        PLAIN_SEARCH,
        SEARCH,
        /** As the C file would. */
        REPEAT,
        /** A process may be used again, and a silence may stand at an earlier call than its own. */
        SHRINK,
        SHRINK_A_SILENCE
    }

    /** A kernel, and the attempts that wait for it. */
    private static final class Lane {
        private final Kernel kernel;
        private CompletableFuture<List<Answer>> last = CompletableFuture.completedFuture(List.of());

        Lane(Kernel kernel) {
            this.kernel = kernel;
        }

        CompletableFuture<List<Answer>> send(List<MemoryCall> calls, Purpose purpose) {
            last = last.thenApplyAsync(_ -> kernel.answersTo(calls, purpose), Thread::startVirtualThread);
            return last;
        }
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
            int frequent = finding.diagnosis.blamesLastCall() ? FREQUENT_AT_ONCE : FREQUENT;
            return finding.diagnosis.isSilence()
                    ? chain % EXPOSED_TO_SILENCE != 0
                    : failures >= frequent && (chain % EXPOSED == 0) == isThorough;
        }
    }

    private record Attempt(
            Chain chain, List<Trigger> avoided, List<MemoryCall> calls, CompletableFuture<List<Answer>> answers) {}

    private final Kernel kernel;
    private final MemoryTraits traits;
    private final boolean isThorough;
    private final BiConsumer<KindSearch, FailureKind> listener;
    private final MemoryTally tally = new MemoryTally();
    private final List<Kind> kinds = new ArrayList<>();
    private final Queue<Attempt> unjudged = new ArrayDeque<>();
    private final Lane first;
    private List<Lane> lanes;
    private int attempts;
    private int chains;

    /**
     * @param isThorough whether most chains keep the frequent kinds' calls, to find the rare kinds behind them
     * @param listener gets each new kind. A later one may include it, and take its place in {@link #findings}
     */
    public KindSearch(
            Kernel kernel, MemoryTraits traits, boolean isThorough, BiConsumer<KindSearch, FailureKind> listener) {
        this.isThorough = isThorough;
        this.kernel = kernel;
        this.traits = traits;
        this.listener = listener;
        first = new Lane(kernel);
        lanes = List.of(first);
    }

    /** These instances run the chains from now on, also while the first one is used for shrinking. */
    public void runOn(List<? extends Kernel> spares) {
        lanes = spares.stream().map(Lane::new).toList();
    }

    /** Counts a chain only once it is judged. */
    public int chains() {
        return chains - unjudged.size();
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

    /** The last attempts are left running, so that the kernel works while the caller draws the next chain. */
    public void test(Chain chain) {
        chains++;
        List<Trigger> avoided = kinds.stream()
                .filter(kind -> kind.finding.repeats() && kind.isAvoidedIn(chains, isThorough))
                .map(kind -> kind.finding.diagnosis.trigger())
                .toList();
        send(chain, avoided, callsOf(chain, avoided));
        // The first chain is judged at once, so that a plain bug is on the screen early.
        while (unjudged.size() > Math.min(chains - 1, AHEAD)) {
            judgeNext();
        }
    }

    /** Judges what {@link #test} has left running. */
    public void finish() {
        while (!unjudged.isEmpty()) {
            judgeNext();
        }
    }

    private List<MemoryCall> callsOf(Chain chain, List<Trigger> avoided) {
        return kernel.possible(chain.callsFor(traits.avoiding(avoided)));
    }

    private void send(Chain chain, List<Trigger> avoided, List<MemoryCall> calls) {
        Lane lane = lanes.get(attempts++ % lanes.size());
        Purpose purpose = (chains - 1) % PLAIN_PERIOD < PLAIN_CHAINS ? Purpose.PLAIN_SEARCH : Purpose.SEARCH;
        unjudged.add(new Attempt(chain, avoided, calls, lane.send(calls, purpose)));
    }

    private void judgeNext() {
        Attempt attempt = unjudged.element();
        if (Diagnosis.of(attempt.calls, Futures.await(attempt.answers), traits, tally) instanceof Diagnosis failure) {
            Kind kind = explaining(failure) instanceof Kind known ? known : identify(failure);
            kind.failures++;
            Trigger trigger = kind.finding.diagnosis.trigger();
            if (kind.finding.repeats() && !attempt.avoided.contains(trigger)) {
                List<Trigger> avoided = Stream.concat(attempt.avoided.stream(), Stream.of(trigger))
                        .toList();
                List<MemoryCall> calls = callsOf(attempt.chain, avoided);
                // The draft may not know the state that made a call the trigger, and would then fail as before.
                if (Collections.indexOfSubList(calls, failure.failure().calls()) != 0) {
                    send(attempt.chain, avoided, calls);
                }
            }
        }
        unjudged.remove();
    }

    private @Nullable Kind explaining(Diagnosis failure) {
        return kinds.stream()
                .filter(kind -> kind.finding.explains(failure, kind.symptoms))
                .findFirst()
                .orElse(null);
    }

    private Kind identify(Diagnosis failure) {
        Futures.await(first.last);
        FailureKind finding = new KindShrinker(kernel, traits, this::isOfAnotherKind).kindOf(failure);
        Kind kind = kinds.stream()
                .filter(known -> finding.isCaseOf(known.finding))
                .findFirst()
                .orElseGet(() -> add(finding));
        if (failure.suspects().stream().anyMatch(kind.finding.diagnosis.trigger()::covers)) {
            kind.symptoms.add(failure.symptom());
        }
        return kind;
    }

    private Kind add(FailureKind finding) {
        kinds.removeIf(known -> known.finding.isCaseOf(finding));
        Kind kind = new Kind(finding);
        kinds.add(kind);
        listener.accept(this, finding);
        return kind;
    }

    private boolean isOfAnotherKind(Diagnosis look, Diagnosis original) {
        return explaining(look) instanceof Kind kind
                && original.suspects().stream().noneMatch(kind.finding.diagnosis.trigger()::covers);
    }
}
