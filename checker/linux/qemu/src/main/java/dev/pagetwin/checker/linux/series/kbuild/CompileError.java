package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.result.BadInput;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A kernel does not build because of its sources, and not for a wrong option, a missing tool or a full disk. */
public final class CompileError extends BadInput {
    private static final long serialVersionUID = 1;

    private final transient Set<String> sources;

    CompileError(String reason, Path log, List<String> output, Set<String> sources) {
        super(Stream.concat(
                        Stream.of("the kernel does not build" + reason + "; full output in " + log), output.stream())
                .toList());
        this.sources = sources;
    }

    /** The output of the compiler, the linker or make, with paths relative to the tree. */
    public List<String> output() {
        return lines().subList(1, lines().size());
    }

    /** The files that may be the sources of the objects that failed. */
    Set<String> sources() {
        return sources;
    }
}
