package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Finds the compiler warnings that the patched kernel has and the base has not. */
record NewWarnings(SeriesWorkspace workspace, BuildCache cache) {
    List<Warning> find(Build base, Build patched) throws IOException {
        List<Warning> before = new ArrayList<>(Warning.read(base.warnings()));
        List<Warning> after = Warning.read(patched.warnings());
        Set<String> sources = new TreeSet<>();
        Warning.added(before, after)
                .forEach(warning -> sources.add(warning.object().replaceFirst("o$", "c")));
        sources.retainAll(base.inputs());
        if (!sources.isEmpty()) {
            // The base was compiled with a precompiled header and other flags, which can hide a warning. So compile
            // these files of the base exactly as kbuild would, before the series is blamed.
            Path result = cache.leaseResultFile(Digest.of(base.directory().toString(), sources.toString()));
            workspace.runOnScratchObjects(
                    () -> Files.exists(result), () -> StateFiles.write(result, warningsOfBase(sources)));
            before.addAll(Warning.read(result));
        }
        return Warning.added(before, after);
    }

    private String warningsOfBase(Set<String> sources) throws IOException {
        Make make = workspace.configure(workspace.baseJob(), sources).make();
        try {
            make.compileOnly(sources);
        } catch (CompileError _) {
            // Compiled exactly as kbuild asks, a file may fail, for example under -Werror. Its warnings are still
            // recorded.
        }
        List<String> objects =
                sources.stream().map(path -> path.replaceFirst("c$", "o")).toList();
        return String.join("\n", new BuildRecords(make.workspace()).warnings(objects));
    }
}
