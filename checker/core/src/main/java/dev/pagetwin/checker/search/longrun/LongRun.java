package dev.pagetwin.checker.search.longrun;

import dev.pagetwin.checker.search.Coverage;
import dev.pagetwin.checker.search.PresetRow;
import java.util.ArrayList;
import java.util.List;

/**
 * The cumulative state of a random search, which can be resumed. The runs of a preset are numbered,
 * so a new session continues with the next number.
 */
public final class LongRun {
    /** Maximum number of progress samples. Beyond it, every second sample is dropped. */
    private static final int POINTS = 240;

    private final String design;
    private final long seed;
    private final List<PresetRow> rows;
    private final Coverage coverage;
    private final List<Session> sessions;
    private final List<Point> points;

    /** One invocation of the tool: steps, nanoseconds, and heap use in bytes at its start and end. */
    public record Session(long steps, long nanos, long heapAtStart, long heapAtEnd) {}

    /**
     * A progress sample.
     *
     * @param nanos elapsed nanoseconds over all sessions
     * @param steps steps so far
     * @param reached coverage points hit so far; see {@link #reached(Coverage)}
     * @param heap heap use in bytes
     */
    public record Point(long nanos, long steps, long reached, long heap) {}

    LongRun(
            String design,
            long seed,
            List<PresetRow> rows,
            Coverage coverage,
            List<Session> sessions,
            List<Point> points) {
        this.design = design;
        this.seed = seed;
        this.rows = new ArrayList<>(rows);
        this.coverage = coverage;
        this.sessions = new ArrayList<>(sessions);
        this.points = new ArrayList<>(points);
    }

    /** The initial state for these presets. */
    public static LongRun begun(String design, long seed, List<String> presets) {
        List<PresetRow> rows =
                presets.stream().map(name -> new PresetRow(name, 0, 0, 0)).toList();
        return new LongRun(design, seed, rows, new Coverage(), List.of(), List.of());
    }

    public String design() {
        return design;
    }

    /** The random seed. */
    public long seed() {
        return seed;
    }

    /** Statistics per preset, in the order requested. */
    public List<PresetRow> rows() {
        return List.copyOf(rows);
    }

    PresetRow row(int index) {
        return rows.get(index);
    }

    /** The combined coverage of all presets. */
    public Coverage coverage() {
        return coverage;
    }

    /** The sessions, oldest first. */
    public List<Session> sessions() {
        return List.copyOf(sessions);
    }

    /** The progress samples, oldest first. */
    public List<Point> points() {
        return List.copyOf(points);
    }

    /** How long all sessions took together, in nanoseconds. */
    public long nanos() {
        return sessions.stream().mapToLong(Session::nanos).sum();
    }

    /**
     * The number of distinct coverage points hit: operations, their rejection reasons, property preconditions, contpte
     * block transitions and races.
     */
    public static long reached(Coverage coverage) {
        long reached = coverage.races().reached() + coverage.blocks().size();
        reached += coverage.preconditions().values().stream().filter(n -> n > 0).count();
        for (Coverage.Counts counts : coverage.operations().values()) {
            reached += (counts.taken() + counts.failed() > 0 ? 1 : 0)
                    + counts.rejected().size();
        }
        return reached;
    }

    // ---- updates

    void sessionBegins(long heap) {
        sessions.add(new Session(0, 0, heap, heap));
        note(heap);
    }

    /** Updates the current session's elapsed time and heap use. */
    void updateSession(long nanos, long heap) {
        int last = sessions.size() - 1;
        Session session = sessions.get(last);
        sessions.set(last, new Session(session.steps(), nanos, session.heapAtStart(), heap));
        note(heap);
    }

    private void note(long heap) {
        points.add(new Point(nanos(), coverage.steps(), reached(coverage), heap));
        if (points.size() > POINTS) {
            for (int i = points.size() - 2; i > 0; i -= 2) {
                points.remove(i);
            }
        }
    }

    /** Records one time slice of a preset. */
    void add(int index, long runs, long nanos, Coverage seen) {
        PresetRow row = rows.get(index);
        rows.set(index, new PresetRow(row.preset(), runs, row.steps() + seen.steps(), row.nanos() + nanos));
        coverage.add(seen);
        int last = sessions.size() - 1;
        Session session = sessions.get(last);
        sessions.set(
                last,
                new Session(
                        session.steps() + seen.steps(), session.nanos(), session.heapAtStart(), session.heapAtEnd()));
    }
}
