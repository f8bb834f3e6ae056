package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.Errno;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A request that the executor made for its own needs, and that the kernel refused.
 *
 * @param request such as {@code fork} or {@code mount of proc on /proc}
 * @param result a negative errno
 */
public record ExecutorError(String request, long result) {
    /** Returns the errors of a patched kernel whose requests the base does not refuse. */
    public static List<ExecutorError> added(List<ExecutorError> ofBase, List<ExecutorError> ofPatched) {
        Set<String> refusedByBase = ofBase.stream().map(ExecutorError::request).collect(Collectors.toSet());
        return ofPatched.stream()
                .filter(error -> !refusedByBase.contains(error.request()))
                .toList();
    }

    /** Whether the request names a file that the kernel does not have. */
    public boolean isMissingFile() {
        return Errno.text(result).equals("ENOENT") && request.matches("(open of|read of|write to) /.*");
    }

    /** Returns a text such as {@code ENOMEM from the executor's fork}. */
    @Override
    public String toString() {
        return Errno.text(result) + " from the executor's " + request;
    }
}
