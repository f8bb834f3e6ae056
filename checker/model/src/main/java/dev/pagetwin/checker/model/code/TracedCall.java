package dev.pagetwin.checker.model.code;

import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Set;

/**
 * One recorded call in the trace of a step. It is either a call of a <em>hook</em>, which is a method of the design
 * that core mm or the checker calls, or a call of a <em>service</em>, which is a kernel function that a hook calls.
 *
 * @param name the method
 * @param text the call with its arguments and result, such as {@code tagged(pfn=p0) = true}
 * @param operands the pages, addresses and slots that the call is about
 * @param place the file and line of the hook, or of the call of the service; else why there is none
 * @param byUser whether that place is in the user's code
 * @param threw whether the call ended in an exception
 * @param lostRace whether the call is a {@code compareAndExchange} that found another PTE, and so wrote nothing
 * @param services the services that a hook called
 * @param unrecorded the number of further service calls, as in an endless loop
 * @param changes the fields that a hook changed
 * @param events the number of hardware events that the step had logged when the call returned
 */
public record TracedCall(
        String name,
        String text,
        Operands operands,
        String place,
        boolean byUser,
        boolean threw,
        boolean lostRace,
        List<TracedCall> services,
        int unrecorded,
        List<FieldChange> changes,
        int events) {
    /** The {@link #place} of an optional hook that the design lacks. */
    public static final String NOT_IMPLEMENTED = "not implemented";

    /** Begins the {@link #place} of a hook that the design inherits from pagetwin. The name of the class follows. */
    public static final String INHERITED = "inherited from ";

    /**
     * What a call is about. Objects are named by their symbols, such as {@code p0} or {@code s3}.
     *
     * @param symbols the pages, addresses and slots in the arguments and the result, in that order
     * @param firstArgument those in the first argument
     * @param process the letter of the process if the first argument is one, else empty
     * @param hasResult whether the call has returned a value or thrown
     */
    public record Operands(Set<String> symbols, Set<String> firstArgument, String process, boolean hasResult) {}

    /** Something that another CPU does between two calls. */
    public static TracedCall ofOtherCpu(String text, Set<String> symbols) {
        return new TracedCall(
                "",
                text,
                new Operands(symbols, Set.of(), "", /* hasResult= */ false),
                "another CPU",
                /* byUser= */ false,
                /* threw= */ false,
                /* lostRace= */ false,
                List.of(),
                0,
                List.of(),
                0);
    }

    /** Hardware makes a PTE young, and perhaps dirty, for an access of another CPU. */
    public static TracedCall ofHardwareUpdate(MmId mm, Va va, boolean dirty) {
        String event = "hardware makes " + mm + " " + va + (dirty ? " young and dirty" : " young");
        return ofOtherCpu(event, Set.of(va.symbol()));
    }

    /** Whether the design lacks this optional hook. */
    public boolean isMissing() {
        return place.equals(NOT_IMPLEMENTED);
    }

    /** Whether the method is void. A missing hook with a result has a default that answers for it. */
    public boolean returnsNothing() {
        return !operands.hasResult();
    }

    /** Whether the design inherits this hook from pagetwin. */
    public boolean isInherited() {
        return place.startsWith(INHERITED);
    }

    /** Whether this is no call, but an event on another CPU. */
    public boolean isOfOtherCpu() {
        return name.isEmpty();
    }
}
