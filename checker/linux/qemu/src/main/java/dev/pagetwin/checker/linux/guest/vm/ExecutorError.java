package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.Errno;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** A request for the executor's own needs that the kernel refused. {@code result} is a negative errno. */
public record ExecutorError(String request, long result) {
    public static List<ExecutorError> added(List<ExecutorError> ofBase, List<ExecutorError> ofPatched) {
        Set<String> refusedByBase = ofBase.stream().map(ExecutorError::request).collect(Collectors.toSet());
        return ofPatched.stream()
                .filter(error -> !refusedByBase.contains(error.request()))
                .toList();
    }

    public boolean isMissingFile() {
        return Errno.text(result).equals("ENOENT") && request.matches("(open of|read of|write to) /.*");
    }

    @Override
    public String toString() {
        return Errno.text(result) + " from the executor's " + request;
    }
}
