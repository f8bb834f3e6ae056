package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * One check in a {@link CReproducer}: what a call must observe in some granules of some of its pages. It becomes a
 * {@code struct check} of reproducer.h.
 *
 * @param call the number of the call, from 1
 * @param field which part of the observation is checked
 * @param rule whether that must be one of the {@code values}, or none of them
 */
record ReproducerCheck(int call, ObservedField field, Span pages, Span granules, Rule rule, List<Long> values) {
    /** A range of pages or granules, with both ends included. */
    record Span(int first, int last) {
        static Span of(int index) {
            return new Span(index, index);
        }
    }

    enum ObservedField {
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
     * Returns the check for a recorded failure of the call with this number. A failure lists all allowed values only
     * for data and tags, and only if the program has no race. In other cases, the check just rejects the value that was
     * found.
     */
    static ReproducerCheck ofRecordedFailure(Program program, int index, Violation.Mismatch value) {
        ObservedField field = field(value);
        Call call = program.calls().get(index - 1);
        Span page = Span.of(value.page());
        Span granule = Span.of(value.granule());
        boolean knowsAllAllowedValues =
                (field == ObservedField.DATA || field == ObservedField.TAG) && !program.uses(Arg.RACE);
        if (knowsAllAllowedValues) {
            return new ReproducerCheck(index, field, page, granule, Rule.ONE_OF, value.allowed());
        }
        // userfaultfd returns a number of pages. If the recorded number was too large, so is every larger one.
        boolean isPageCount = value.kind() == Violation.Kind.WRONG_RESULT && value.found() > 0;
        long lastFailing = isPageCount ? Math.max(value.found(), call.len()) : value.found();
        List<Long> failing =
                LongStream.rangeClosed(value.found(), lastFailing).boxed().toList();
        return new ReproducerCheck(index, field, page, granule, Rule.NONE_OF, failing);
    }

    static ObservedField field(Violation.Mismatch value) {
        return switch (value.kind()) {
            case LOST_DATA, WRONG_DATA -> ObservedField.DATA;
            case LOST_TAGS, WRONG_TAGS -> ObservedField.TAG;
            case WRONG_FAULT -> ObservedField.FAULT;
            case WRONG_RESULT, WRONG_VMLCK -> ObservedField.RESULT;
        };
    }

    /** The name of a fault, or the number. */
    static String name(ObservedField field, long value, String faultPrefix) {
        Observation.Fault[] faults = Observation.Fault.values();
        return field == ObservedField.FAULT && value >= 0 && value < faults.length
                ? faultPrefix + faults[(int) value]
                : Long.toString(value);
    }

    /** Returns this check as a C initialiser. */
    String toC() {
        String bounds = pages.first + ", " + pages.last + ", " + granules.first + ", " + granules.last;
        String names =
                values.stream().map(value -> name(field, value, "FAULT_")).collect(Collectors.joining(", "));
        return "\t{ %s, SEEN_%s, %s, %s, VALUES(%s) },\n".formatted(call, field, bounds, rule, names);
    }
}
