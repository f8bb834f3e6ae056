package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** A {@code struct check} of reproducer.h: what a call has to observe in some granules of some of its pages. */
record ReproducerCheck(int call, Seen field, Span pages, Span granules, Rule rule, List<Long> values) {
    /** A range of pages or granules, with both ends included. */
    record Span(int first, int last) {
        static Span of(int index) {
            return new Span(index, index);
        }
    }

    enum Seen {
        DATA,
        TAG,
        FAULT,
        RESULT
    }

    enum Rule {
        ONE_OF,
        NONE_OF
    }

    /**
     * The check for a recorded failure. Its allowed values are complete only for data and tags, and only for the
     * recorded order of a race. Otherwise just the value that was found counts as the failure.
     */
    static ReproducerCheck recorded(Program program, int index, Violation.Mismatch value) {
        Seen field = field(value);
        Call call = program.calls().get(index - 1);
        boolean complete = (field == Seen.DATA || field == Seen.TAG) && !program.uses(Arg.RACE);
        // userfaultfd returns a number of pages: if one page was too many, so are more.
        long lastFailing = value.kind() == Violation.Kind.WRONG_RESULT && value.found() > 0
                ? Math.max(value.found(), call.len())
                : value.found();
        return new ReproducerCheck(
                index,
                field,
                Span.of(value.page()),
                Span.of(value.granule()),
                complete ? Rule.ONE_OF : Rule.NONE_OF,
                complete
                        ? value.allowed()
                        : LongStream.rangeClosed(value.found(), lastFailing)
                                .boxed()
                                .toList());
    }

    static Seen field(Violation.Mismatch value) {
        return switch (value.kind()) {
            case LOST_DATA, WRONG_DATA -> Seen.DATA;
            case LOST_TAGS, WRONG_TAGS -> Seen.TAG;
            case WRONG_FAULT -> Seen.FAULT;
            case WRONG_RESULT, WRONG_VMLCK -> Seen.RESULT;
        };
    }

    /** The name of a fault, or the number. */
    static String name(Seen field, long value, String faultPrefix) {
        Observation.Fault[] faults = Observation.Fault.values();
        return field == Seen.FAULT && value >= 0 && value < faults.length
                ? faultPrefix + faults[(int) value]
                : Long.toString(value);
    }

    /** Returns this check as a C initialiser. */
    String row() {
        String bounds = pages.first + ", " + pages.last + ", " + granules.first + ", " + granules.last;
        String names =
                values.stream().map(value -> name(field, value, "FAULT_")).collect(Collectors.joining(", "));
        return "\t{ %s, SEEN_%s, %s, %s, VALUES(%s) },\n".formatted(call, field, bounds, rule, names);
    }
}
