package dev.pagetwin.checker.model.code;

import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Set;

/**
 * One call that was recorded while a step ran, so that a report can show it. It is one of two kinds:
 *
 * <ul>
 *   <li>a call of a <em>hook</em>, which is a method of the design that core mm or the checker calls;
 *   <li>a call of a <em>service</em>, which is a kernel function that a hook calls.
 * </ul>
 *
 * <p>An event on another CPU between two calls is recorded in this form too.
 *
 * @param name the method's name; empty for an event on another CPU
 * @param text the call with its arguments and result, such as {@code tagged(pfn=p0) = true}
 * @param operands the pages, addresses and slots that the call is about
 * @param place the file and line where the hook is defined, or where the service was called. If there is no such line,
 *     a text that says why, such as "not implemented"
 * @param origin whose code is at that place
 * @param threw whether the call ended in an exception
 * @param lostRace whether the call is a {@code compareAndExchange} that did not find the expected PTE, and so wrote
 *     nothing
 * @param services the calls of services that this hook made
 * @param unrecorded how many further calls of services were left out because there were too many, as in an endless loop
 * @param changes the design's fields that this hook changed
 * @param events the number of hardware events (such as PTE writes and TLB flushes) that the step had logged when the
 *     call returned; 0 for a query after the step, and for an event on another CPU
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
    /** Whose code is at the {@link #place} of a call. */
    public enum Origin {
        /** The user's code. */
        USER,
        /** A hook that the design inherits from pagetwin. */
        INHERITED,
        /** An optional hook that the design lacks. */
        MISSING,
        /** A service call from pagetwin's code or from an unknown line, or an event on another CPU. */
        OTHER
    }

    /**
     * What a call is about. Objects are named by their symbols, such as {@code p0} or {@code s3}.
     *
     * @param symbols the pages, addresses and slots in the arguments and the result, in that order
     * @param firstArgument the symbols in the first argument
     * @param process if the first argument is a process, its name, such as {@code A}; otherwise empty
     * @param hasResult whether the call has returned a value or thrown
     */
    public record Operands(Set<String> symbols, Set<String> firstArgument, String process, boolean hasResult) {}

    /** Something that another CPU does between two calls. */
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

    /** Whether the {@link #place} is in the user's code. */
    public boolean byUser() {
        return origin == Origin.USER;
    }

    /** Whether the design lacks this optional hook. */
    public boolean isMissing() {
        return origin == Origin.MISSING;
    }

    /**
     * Whether the method is void and has not thrown. This also works for a hook that the design lacks: unless the hook
     * is void, its default implementation has returned a value.
     */
    public boolean returnsNothing() {
        return !operands.hasResult();
    }

    /** Whether the design inherits this hook from pagetwin. */
    public boolean isInherited() {
        return origin == Origin.INHERITED;
    }

    /** Whether this records an event on another CPU instead of a call. */
    public boolean isOfOtherCpu() {
        return name.isEmpty();
    }
}
