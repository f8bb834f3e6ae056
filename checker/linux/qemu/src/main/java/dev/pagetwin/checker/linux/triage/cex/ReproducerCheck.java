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
 * A {@code struct check} of reproducer.h, such as "in call 4, granule 0 of pages 0 to 3 must have tag 1 or 2". Calls
 * count from 1.
 */
record ReproducerCheck(int call, ObservedField field, Span pages, Span granules, Rule rule, List<Long> values) {
    /** Both ends are included. */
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
     * All correct values are known only for data and tags without a race. Otherwise the check just rejects the wrong
     * one.
     */
    static ReproducerCheck ofRecordedFailure(Program program, int callNumber, Violation.Mismatch mismatch) {
        ObservedField field = field(mismatch);
        Call call = program.calls().get(callNumber - 1);
        Span page = Span.of(mismatch.page());
        Span granule = Span.of(mismatch.granule());
        boolean knowsAllAllowedValues =
                (field == ObservedField.DATA || field == ObservedField.TAG) && !program.uses(Arg.RACE);
        if (knowsAllAllowedValues) {
            return new ReproducerCheck(callNumber, field, page, granule, Rule.ONE_OF, mismatch.allowed());
        }
        // If a count of pages is too large, as from a userfaultfd call, then larger counts are wrong too. So if a call
        // on 4 pages has returned 2 instead of 1, the check rejects 2, 3 and 4.
        boolean isCountTooLarge = mismatch.kind() == Violation.Kind.WRONG_RESULT
                && mismatch.found() > 0
                && mismatch.allowed().stream().allMatch(allowed -> allowed < mismatch.found());
        long lastRejected = isCountTooLarge ? Math.max(mismatch.found(), call.len()) : mismatch.found();
        List<Long> rejected =
                LongStream.rangeClosed(mismatch.found(), lastRejected).boxed().toList();
        return new ReproducerCheck(callNumber, field, page, granule, Rule.NONE_OF, rejected);
    }

    static ObservedField field(Violation.Mismatch mismatch) {
        return switch (mismatch.kind()) {
            case LOST_DATA, WRONG_DATA -> ObservedField.DATA;
            case LOST_TAGS, WRONG_TAGS -> ObservedField.TAG;
            case WRONG_FAULT -> ObservedField.FAULT;
            case WRONG_RESULT, WRONG_VMLCK -> ObservedField.RESULT;
        };
    }

    static String name(ObservedField field, long value, String faultPrefix) {
        Observation.Fault[] faults = Observation.Fault.values();
        boolean isNamedFault = field == ObservedField.FAULT && value >= 0 && value < faults.length;
        return isNamedFault ? faultPrefix + faults[(int) value] : Long.toString(value);
    }

    /**
     * Returns this check as a C initialiser, such as <code>{ 4, SEEN_TAG, 0, 3, 0, 0, ONE_OF, VALUES(1, 2) }</code>.
     */
    String toC() {
        String bounds = pages.first + ", " + pages.last + ", " + granules.first + ", " + granules.last;
        String names =
                values.stream().map(value -> name(field, value, "FAULT_")).collect(Collectors.joining(", "));
        return "\t{ %s, SEEN_%s, %s, %s, VALUES(%s) },\n".formatted(call, field, bounds, rule, names);
    }
}
