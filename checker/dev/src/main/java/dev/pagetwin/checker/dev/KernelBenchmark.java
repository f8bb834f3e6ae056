package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.oracle.Probe;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.CorpusFile;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.text.KernelCex;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Signature;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.linux.build.Build;
import dev.pagetwin.checker.linux.coverage.LineTable;
import dev.pagetwin.checker.linux.options.KernelCacheOptions;
import dev.pagetwin.checker.linux.options.KernelOptions;
import dev.pagetwin.checker.linux.run.KernelTarget;
import dev.pagetwin.checker.options.Command;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Baseline;
import dev.pagetwin.checker.target.ExitCode;
import dev.pagetwin.checker.target.Output;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What the benchmarks of the search on a kernel share. They use one guest at a time, and print rows with tabs. */
abstract class KernelBenchmark extends Command {
    static final long CALLS_PER_SESSION = 80_000;

    @Mixin
    KernelCacheOptions cache = new KernelCacheOptions();

    @Mixin
    KernelOptions kernel = new KernelOptions();

    @Option(names = "--seconds", paramLabel = "N", description = "CPU seconds of search. Default: 600.")
    int seconds = 600;

    @Option(
            names = "--corpus",
            paramLabel = "FILE",
            description = "Start from this corpus, if it exists, and update it.")
    private @Nullable Path corpus;

    /** Never fixed: it would be a way to trigger the bugs of released kernels. */
    final long seed = new SplittableRandom().nextInt(1_000_000);

    /** Searches from {@code start}, and returns the result. */
    abstract Search.Result measure(VmConfig vm, Capabilities features, Search.Result start) throws IOException;

    @Override
    public Integer call() throws IOException {
        if (!kernel.given()) {
            reject("without --kernel", "--modules");
        }
        VmConfig vm = kernel.prepare(cache.cache(), this, Progress.NONE).vm();
        CorpusFile file = corpus == null ? null : new CorpusFile(corpus);
        Capabilities features;
        try (Runner runner = new Runner(vm)) {
            features = Probe.features(runner);
        }
        Search.Result result = measure(
                vm,
                features,
                Search.Result.initial(file == null ? List.of() : file.read(line -> note("not a program: " + line))));
        if (file != null) {
            file.write(result.corpus());
        }
        result.errors().forEach(this::note);
        return result.errors().isEmpty() && !stop().requested() ? ExitCode.PASS : ExitCode.INCONCLUSIVE;
    }

    /** The known bugs of the kernel's series. */
    static List<Signature> baseline(Capabilities features) {
        return KernelTarget.knownIn(features.release()).stream()
                .flatMap(file -> Baseline.read(file).signatures().stream())
                .sorted()
                .map(Signature::parse)
                .toList();
    }

    LineTable lineTable(VmConfig vm) throws IOException {
        Path directory = Directories.parent(vm.image());
        Path root = directory.resolve("source-root");
        if (!Files.exists(root)) {
            throw new BadInput(directory + ": found no source-root, expected a build as in pagetwin's cache");
        }
        return LineTable.of(
                new Build(directory, Files.readString(root).strip(), Set.of(), List.of(), 0),
                kernel.setup(cache.cache(), this, Progress.NONE).toolchain());
    }

    /** Writes a failure to the private directory. */
    Path keep(Capabilities features, String name, Finding finding) {
        Path file = cache.cache().privateDirectory().resolve(name + Counterexamples.ENDING);
        Output.write(
                file,
                new KernelCex(
                                features.release(),
                                features.pageSize(),
                                "pagetwin replay " + kernel.words() + " " + file,
                                finding)
                        .print());
        return file;
    }

    void row(Object... cells) {
        out().println(Stream.of(cells).map(Object::toString).collect(Collectors.joining("\t")));
        out().flush();
    }

    void note(String line) {
        err().println(line);
        err().flush();
    }
}
