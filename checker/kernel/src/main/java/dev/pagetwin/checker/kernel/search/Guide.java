package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.triage.Slice;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Keeps the corpus of one boot, and says which of its programs deserves work: the one whose code runs most rarely. */
final class Guide {
    private static final int TOURNAMENT = 24;
    /** Random programs reach such code without help. */
    private static final int COMMON = 24;

    private static final int SLOW = 200;
    /** Marks within so many instructions are one site. Sites get equal shares, or hot hunks would crowd out rare ones. */
    private static final int SITE_INSTRUCTIONS = 64;

    private static final int MAX_PATHS = 120;
    private static final int MIN_PATHS_PER_SITE = 4;

    private static final int PATIENCE = 4;
    /** Fewer new instructions may be an interrupt's. */
    private static final int NOISE = 8;

    private final Map<List<Integer>, int[]> barrenBySize = new HashMap<>();
    private final BitSet marks;
    private final BitSet reached;
    private final Map<Integer, Set<List<Integer>>> pathsBySite = new HashMap<>();
    private final Map<Integer, Integer> hitsByMark = new HashMap<>();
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
            int[] news = news(outcome, call);
            int[] barren = barren(outcome.program().setup());
            int type = outcome.program().calls().get(call - 1).type().ordinal();
            barren[type] = news.length > NOISE ? 0 : barren[type] + 1;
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

    /** For each type of call, how often in a row it has reached nothing new with this size of folio. */
    private int[] barren(Call setup) {
        return barrenBySize.computeIfAbsent(
                List.of(setup.get(Arg.ORDER), setup.get(Arg.HUGETLB)), any -> new int[CallType.values().length]);
    }

    /** The calls, among those that are defined anywhere, that are untried or have lately reached new code. */
    List<CallType> promising(Call setup) {
        int[] barren = barren(setup);
        return Stream.of(CallType.values())
                .filter(type -> type.invisible() && barren[type.ordinal()] < PATIENCE)
                .filter(type -> !CallTable.row(type).weight().cases().isEmpty())
                .toList();
    }

    /** The instructions that a call ran first. A new call path into a patch counts as new code. */
    private int[] news(Outcome outcome, int call) {
        Trace trace = outcome.trace();
        int[] fresh = trace.newInstructions(call, reached);
        IntStream.of(fresh).forEach(reached::set);
        IntStream paths = trace.points(call).stream()
                .filter(point ->
                        point.marked() && newPath(point, outcome.program().setup()))
                .mapToInt(Trace.Point::mark);
        int[] marked =
                IntStream.concat(paths, IntStream.of(fresh).filter(marks::get)).toArray();
        return marked.length > 0 ? marked : fresh;
    }

    /** The same kernel stack with another folio size or swap device is another path. */
    private boolean newPath(Trace.Point point, Call setup) {
        Set<List<Integer>> paths =
                pathsBySite.computeIfAbsent(point.mark() / SITE_INSTRUCTIONS, any -> new HashSet<>());
        return paths.size() < Math.max(MIN_PATHS_PER_SITE, MAX_PATHS / pathsBySite.size())
                && paths.add(
                        List.of(point.context(), setup.get(Arg.ORDER), setup.get(Arg.HUGETLB), setup.get(Arg.SWAP)));
    }

    /** Counts the marks that a program ran, and returns whether one of them had seldom run before. */
    boolean countMarks(Trace trace) {
        boolean rare = false;
        for (int mark : marks.stream().filter(trace.coverage()::get).toArray()) {
            rare |= hitsByMark.getOrDefault(mark, 0) < MIN_PATHS_PER_SITE;
            hitsByMark.merge(mark, 1, Integer::sum);
        }
        return rare;
    }

    boolean reachesPatch() {
        return entries.stream().anyMatch(this::aimed);
    }

    boolean aimed(Corpus.Entry entry) {
        return marks.get(entry.instructions().get(0));
    }

    /** Whether there is a patch to aim at, or an imported program to run. */
    boolean urgent() {
        return !marks.isEmpty() || !imported.isEmpty();
    }

    void put(Corpus.Entry entry) {
        entries.add(entry);
    }

    /** Removes an entry that can run now. With a patch it is one that reaches the patch: new programs find the way as well. */
    Corpus.@Nullable Entry take(Dice dice, Predicate<Program> runnable) {
        Map<Integer, List<Corpus.Entry>> sites = new TreeMap<>();
        for (Corpus.Entry entry : entries) {
            if (aimed(entry) && runnable.test(entry.program())) {
                sites.computeIfAbsent(entry.instructions().get(0) / SITE_INSTRUCTIONS, any -> new ArrayList<>())
                        .add(entry);
            }
        }
        List<Corpus.Entry> from =
                marks.isEmpty() ? entries : sites.isEmpty() ? List.of() : dice.of(List.copyOf(sites.values()));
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
