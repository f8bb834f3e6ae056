package dev.pagetwin.checker.kernel.fuzz;

import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Keeps the corpus of one boot, and says which of its programs deserves work: the one whose code runs most rarely. */
final class Guide {
    private static final int TOURNAMENT = 24;
    /** Random programs reach such code without help. */
    private static final int COMMON = 24;

    private static final int SLOW = 200;
    private static final int MAX_MARKED_CONTEXTS = 200;

    private final BitSet marks;
    private final BitSet reached;
    private final Set<Integer> markedContexts = new HashSet<>();
    private final List<Corpus.Entry> entries;
    private final List<Program> imported;

    /** {@code marks} are the instructions of a patch. */
    Guide(Corpus corpus, BitSet reached, BitSet marks) {
        this.marks = marks;
        this.reached = (BitSet) reached.clone();
        this.entries = new ArrayList<>(corpus.entries());
        this.imported = new ArrayList<>(corpus.imported());
    }

    Corpus corpus() {
        return new Corpus(List.copyOf(entries), List.copyOf(imported));
    }

    void learn(Outcome outcome) {
        entries.replaceAll(entry -> !aimed(entry) && entry.reachedBy(outcome) ? entry.attended(1) : entry);
        entries.removeIf(entry -> !entry.trimmed() && entry.attention() > COMMON);
        Failure failure = outcome.failure();
        // Of two equally rare programs, the faster comes first.
        int handicap = (int) Math.min(COMMON / 4, Runner.cost(outcome.trace()) / SLOW);
        int passed = failure == null || failure.call() > 0 ? outcome.judged() : 0;
        for (int call = 1; call <= passed; call++) {
            int[] news = news(outcome.trace(), call);
            if (news.length > 0) {
                put(new Corpus.Entry(
                        Slice.through(outcome.program(), call),
                        List.of(news[news.length / 2], news[news.length - 1]),
                        handicap,
                        false));
            }
        }
        reached.or(outcome.trace().coverage());
    }

    /** The instructions that a call ran first. A new call path into a patch counts as new code. */
    private int[] news(Trace trace, int call) {
        int[] fresh = trace.translated(call)
                .filter(instruction -> !reached.get(instruction))
                .toArray();
        IntStream.of(fresh).forEach(reached::set);
        IntStream paths = trace.points(call).stream()
                .filter(point -> point.marked()
                        && markedContexts.size() < MAX_MARKED_CONTEXTS
                        && markedContexts.add(point.context()))
                .mapToInt(Trace.Point::mark);
        int[] marked =
                IntStream.concat(paths, IntStream.of(fresh).filter(marks::get)).toArray();
        return marked.length > 0 ? marked : fresh;
    }

    boolean reachesPatch() {
        return entries.stream().anyMatch(this::aimed);
    }

    private boolean aimed(Corpus.Entry entry) {
        return marks.get(entry.instructions().get(0));
    }

    /** Whether there is a patch to aim at, or an imported program to run. */
    boolean urgent() {
        return !marks.isEmpty() || !imported.isEmpty();
    }

    void put(Corpus.Entry entry) {
        entries.add(entry);
    }

    /** Removes an entry that can run now. With a patch, three of four are among those that reach it. */
    Corpus.@Nullable Entry take(Dice dice, Predicate<Program> runnable) {
        List<Corpus.Entry> aimed = entries.stream().filter(this::aimed).toList();
        List<Corpus.Entry> from = aimed.isEmpty() || dice.oneIn(4) ? entries : aimed;
        Corpus.Entry best = null;
        for (int i = 0; i < TOURNAMENT && !from.isEmpty(); i++) {
            Corpus.Entry entry = dice.of(from);
            if ((best == null || entry.attention() < best.attention()) && runnable.test(entry.program())) {
                best = entry;
            }
        }
        if (best != null) {
            entries.remove(best);
        }
        return best;
    }

    /** Removes an imported program that can run now. It comes back as an entry if it reaches new code. */
    @Nullable
    Program takeImported(Predicate<Program> runnable) {
        Optional<Program> first = imported.stream().filter(runnable).findFirst();
        first.ifPresent(imported::remove);
        return first.orElse(null);
    }
}
