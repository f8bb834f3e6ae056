package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.result.BadInput;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** make has failed to build a kernel. A full disk, a signal or a similar problem of the host is not a compile error. */
public final class CompileError extends BadInput {
    private static final long serialVersionUID = 1;

    private final transient Set<String> sources;

    CompileError(String reason, Path log, List<String> output, Set<String> sources) {
        super(Stream.concat(
                        Stream.of("the kernel does not build" + reason + "; full output in " + log), output.stream())
                .toList());
        this.sources = sources;
    }

    /** An excerpt of the output of the compiler, the linker or make, with paths relative to the tree. */
    public List<String> output() {
        return lines().subList(1, lines().size());
    }

    Set<String> sources() {
        return sources;
    }
}
