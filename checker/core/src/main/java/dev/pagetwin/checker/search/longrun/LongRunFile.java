package dev.pagetwin.checker.search.longrun;

import dev.pagetwin.checker.checkpoint.FormatException;
import dev.pagetwin.checker.checkpoint.RecordFormat;
import dev.pagetwin.checker.search.Coverage;
import dev.pagetwin.checker.search.InFlight;
import dev.pagetwin.checker.search.PresetRow;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Converts a {@link LongRun} to and from {@link RecordFormat}. Input is untrusted. */
public final class LongRunFile {
    /** A hundred times the size needed for all presets. */
    public static final int MAX_BYTES = 32 << 20;

    /** Small enough to sum without overflow. */
    private static final long MAX_COUNT = Long.MAX_VALUE / 1024;

    /** Counters are saved by name, so that obsolete ones are detected. Those that are zero are left out. */
    private record Saved(
            String design,
            long seed,
            List<PresetRow> presets,
            List<LongRun.Session> sessions,
            List<LongRun.Point> points,
            Map<String, Counts> operations,
            Map<String, Long> preconditions,
            Map<String, Long> blocks,
            List<Race> races) {}

    private record Counts(long taken, long failed, Map<String, Long> rejected) {}

    private record Race(String inFlight, String operation, long taken) {}

    private static final List<String> IN_FLIGHT =
            InFlight.ALL.stream().map(InFlight::name).toList();
    private static final List<String> OPERATIONS =
            Ops.KINDS.stream().map(OpKind::name).toList();

    private LongRunFile() {}

    /** One line of JSON. */
    public static String text(LongRun run) {
        Coverage coverage = run.coverage();
        Map<String, Counts> operations = new TreeMap<>();
        coverage.operations().forEach((name, counts) -> {
            if (counts.taken() + counts.failed() + counts.rejections() > 0) {
                operations.put(name, new Counts(counts.taken(), counts.failed(), byName(counts.rejected())));
            }
        });
        Map<String, Long> preconditions = new TreeMap<>(coverage.preconditions());
        preconditions.values().removeIf(count -> count == 0);
        List<Race> races = new ArrayList<>();
        for (int i = 0; i < IN_FLIGHT.size(); i++) {
            for (int j = 0; j < OPERATIONS.size(); j++) {
                races.add(new Race(
                        IN_FLIGHT.get(i), OPERATIONS.get(j), coverage.races().taken(i, j)));
            }
        }
        races.removeIf(race -> race.taken() == 0);
        return RecordFormat.PLAIN.encode(new Saved(
                run.design(),
                run.seed(),
                run.rows(),
                run.sessions(),
                run.points(),
                operations,
                preconditions,
                byName(coverage.blocks()),
                races));
    }

    /**
     * Parses the result of {@link #text}.
     *
     * @throws FormatException if the text is invalid
     */
    public static LongRun parse(String text) {
        Saved saved = RecordFormat.PLAIN.decode(text, Saved.class);
        saved.presets().forEach(row -> checkCounts("presets", row.runs(), row.steps(), row.nanos()));
        saved.sessions().forEach(s -> checkCounts("sessions", s.steps(), s.nanos(), s.heapAtStart(), s.heapAtEnd()));
        saved.points().forEach(p -> checkCounts("points", p.nanos(), p.steps(), p.reached(), p.heap()));
        Coverage coverage = coverage(saved);
        long steps = saved.presets().stream().mapToLong(PresetRow::steps).sum();
        if (steps != coverage.steps()) {
            throw new FormatException(
                    "coverage: found " + coverage.steps() + " steps, expected the " + steps + " of its presets");
        }
        return new LongRun(saved.design(), saved.seed(), saved.presets(), coverage, saved.sessions(), saved.points());
    }

    private static Coverage coverage(Saved saved) {
        Coverage coverage = new Coverage();
        saved.operations().forEach((name, counts) -> {
            indexOf(name, OPERATIONS, "an operation");
            checkCounts(name, counts.taken(), counts.failed());
            coverage.counted(
                    name,
                    counts.taken(),
                    counts.failed(),
                    byConstant(counts.rejected(), Rejection.values(), "a rejection reason"));
        });
        List<String> properties = List.copyOf(coverage.preconditions().keySet());
        saved.preconditions().forEach((name, count) -> {
            indexOf(name, properties, "a property");
            checkCounts(name, count);
            coverage.judged(name, count);
        });
        byConstant(saved.blocks(), BlockChange.values(), "a contpte block transition")
                .forEach(coverage::changed);
        for (Race race : saved.races()) {
            checkCounts("races", race.taken());
            int inFlight = indexOf(race.inFlight(), IN_FLIGHT, "an in-progress activity");
            coverage.races().add(inFlight, indexOf(race.operation(), OPERATIONS, "an operation"), race.taken());
        }
        return coverage;
    }

    private static <E extends Enum<E>> Map<String, Long> byName(Map<E, Long> counts) {
        Map<String, Long> named = new TreeMap<>();
        counts.forEach((constant, count) -> named.put(constant.name(), count));
        return named;
    }

    private static <E extends Enum<E>> Map<E, Long> byConstant(Map<String, Long> named, E[] all, String expected) {
        List<String> names = Stream.of(all).map(constant -> constant.name()).toList();
        Map<E, Long> counts = new TreeMap<>();
        named.forEach((name, count) -> {
            counts.put(all[indexOf(name, names, expected)], count);
            checkCounts(name, count);
        });
        return counts;
    }

    private static int indexOf(String name, List<String> known, String expected) {
        if (!known.contains(name)) {
            throw new FormatException("coverage: found '" + FormatException.shown(name) + "', expected " + expected);
        }
        return known.indexOf(name);
    }

    private static void checkCounts(String where, long... counts) {
        for (long count : counts) {
            if (count < 0 || count > MAX_COUNT) {
                throw new FormatException(where + ": found " + count + ", expected a number from 0 to " + MAX_COUNT);
            }
        }
    }
}
