package dev.pagetwin.checker.model.code;

import dev.pagetwin.checker.design.trace.CodePlace;
import java.util.List;

/**
 * A call of a hook by core mm or the checker, or of a service by a hook.
 *
 * @param name the method
 * @param text the call with its arguments and result, such as {@code tagged(pfn=p0) = true}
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
        String place,
        boolean byUser,
        boolean threw,
        boolean lostRace,
        List<TracedCall> services,
        int unrecorded,
        List<String> changes,
        int events) {

    /** Something that another CPU does between two calls. */
    public static TracedCall ofOtherCpu(String text) {
        return new TracedCall(
                "",
                text,
                "another CPU",
                /* byUser= */ false,
                /* threw= */ false,
                /* lostRace= */ false,
                List.of(),
                0,
                List.of(),
                0);
    }

    /** Whether the design lacks this optional hook. */
    public boolean isMissing() {
        return place.equals(CodePlace.NOT_IMPLEMENTED.text());
    }

    /**
     * The field of one of the {@link #changes}: {@code saved[3]} for {@code saved[3]: none -> bytes 07}. A key may hold
     * any text.
     */
    public static String fieldOf(String change) {
        int depth = 0;
        for (int i = 0; i < change.length(); i++) {
            if (depth == 0 && change.startsWith(": ", i)) {
                return change.substring(0, i);
            }
            char c = change.charAt(i);
            if (c == '[' || c == '{') {
                depth++;
            } else if (c == ']' || c == '}') {
                depth--;
            }
        }
        return change.substring(0, change.indexOf(": "));
    }

    /** Whether the method is void. A missing hook with a result has a default that answers for it. */
    public boolean returnsNothing() {
        return text.endsWith(")");
    }

    /** Whether the design inherits this hook from pagetwin. */
    public boolean isInherited() {
        return place.startsWith(CodePlace.INHERITED);
    }

    /** Whether this is no call, but an event on another CPU. */
    public boolean isOfOtherCpu() {
        return name.isEmpty();
    }
}
