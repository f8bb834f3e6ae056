package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import java.util.List;
import java.util.stream.Stream;

/** The failures that the base has shown. One search hands them to the next, which could otherwise blame the patch. */
public record BaseFailures(List<Signature> confirmed, List<Finding> examples) {
    public static final BaseFailures NONE = new BaseFailures(List.of(), List.of());

    public BaseFailures plus(BaseFailures more) {
        return new BaseFailures(union(confirmed, more.confirmed), union(examples, more.examples));
    }

    private static <T> List<T> union(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().toList();
    }
}
