package dev.pagetwin.checker.model.code;

import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Set;

/**
 * A recorded call of a hook or a service, or an event on another CPU between two calls.
 *
 * @param name the method's name; empty for an event on another CPU
 * @param text the call with its arguments and result, such as {@code tagged(pfn=p0) = true}
 * @param place the file and line of the hook or of the service's call, or a text such as "not implemented"
 * @param lostRace whether the call is a {@code compareAndExchange} that did not find the expected PTE, and so wrote
 *     nothing
 * @param unrecorded the further service calls that were left out, as in an endless loop
 * @param events the step's hardware events when the call returned; 0 for a query and for another CPU
 */
public record TracedCall(
        String name,
        String text,
        Operands operands,
        String place,
        Origin origin,
        boolean threw,
        boolean lostRace,
        List<TracedCall> services,
        int unrecorded,
        List<FieldChange> changes,
        int events) {
    public enum Origin {
        USER,
        /** A hook that the design inherits from pagetwin. */
        INHERITED,
        /** An optional hook that the design lacks. */
        MISSING,
        /** A service call from pagetwin's code or from an unknown line, or an event on another CPU. */
        OTHER
    }

    /**
     * The objects that a call is about, by symbols such as {@code p0}. {@code process} is empty unless it is the first
     * argument.
     */
    public record Operands(Set<String> symbols, Set<String> firstArgument, String process, boolean hasResult) {}

    public static TracedCall ofOtherCpu(String text, Set<String> symbols) {
        return new TracedCall(
                /* name= */ "",
                text,
                new Operands(symbols, /* firstArgument= */ Set.of(), /* process= */ "", /* hasResult= */ false),
                /* place= */ "another CPU",
                Origin.OTHER,
                /* threw= */ false,
                /* lostRace= */ false,
                /* services= */ List.of(),
                /* unrecorded= */ 0,
                /* changes= */ List.of(),
                /* events= */ 0);
    }

    /** Hardware makes a PTE young, and perhaps dirty, for an access of another CPU. */
    public static TracedCall ofHardwareUpdate(MmId mm, Va va, boolean dirty) {
        String event = "hardware makes " + mm + " " + va + (dirty ? " young and dirty" : " young");
        return ofOtherCpu(event, Set.of(va.symbol()));
    }

    public boolean byUser() {
        return origin == Origin.USER;
    }

    public boolean isMissing() {
        return origin == Origin.MISSING;
    }

    /** This also works for a hook that the design lacks: unless it is void, its default has returned a value. */
    public boolean returnsNothing() {
        return !operands.hasResult();
    }

    public boolean isInherited() {
        return origin == Origin.INHERITED;
    }

    public boolean isOfOtherCpu() {
        return name.isEmpty();
    }
}
