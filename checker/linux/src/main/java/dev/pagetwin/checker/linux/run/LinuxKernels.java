package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.host.Digest;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.kernel.fetch.KernelImage;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.linux.build.Build;
import dev.pagetwin.checker.linux.build.KernelBuilder;
import dev.pagetwin.checker.linux.coverage.Stacks;
import dev.pagetwin.checker.linux.patch.Overlay;
import dev.pagetwin.checker.linux.patch.Series;
import dev.pagetwin.checker.target.RunContext;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Builds the versions of a tree that a series defines, and sizes their guests. */
final class LinuxKernels implements AutoCloseable {
    private static final int NODE_MEGABYTES = 96;

    /** The default config's image is far smaller. */
    private static final long LARGE_IMAGE = 16 << 20;

    private final LinuxTarget target;
    private final Series series;
    private final KernelBuilder builder;

    LinuxKernels(LinuxTarget target, Series series, RunContext context) {
        LinuxTarget.Request request = target.request();
        this.target = target;
        this.series = series;
        this.builder = new KernelBuilder(
                request.tree(),
                request.config(),
                request.debug(),
                target.cache().root(),
                target.setup().toolchain(),
                context.progress(),
                context.stop());
    }

    /** Builds both ends of the series, and reports on that. If it fails, this is closed. */
    BuiltSeries buildSeries(RunContext context, KernelSummary summary) {
        try {
            return BuiltSeries.of(builder, series, context, summary);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    @Override
    public void close() {
        builder.close();
    }

    Build build(Overlay version) {
        return builder.build(series, version);
    }

    Debugger.Sources sources(Stacks patched, @Nullable Build base) {
        return new Debugger.Sources(
                patched,
                base == null ? patched : new Stacks(base, target.setup().toolchain()),
                series.changes().stream().map(Series.FileChange::path).collect(Collectors.toSet()),
                paths -> builder.debugInfo(series, paths));
    }

    VmConfig vm(Build build) {
        KernelImage image = new KernelImage(
                release(build), release(build), build.image(), build.directory().resolve("no-modules"));
        // KASAN's quarantine keeps freed objects, which would count as leaked.
        String slabs = config(build).contains("CONFIG_KASAN=y") ? "slub_debug=- " : "";
        return target.setup()
                .vm(image, megabytes(config(build), build.image().toFile().length()))
                .withParameters(slabs + target.request().append())
                .withLayout(build.layout())
                .withSettings(target.request().settings());
    }

    private static int megabytes(String config, long imageBytes) {
        int pages =
                config.contains("CONFIG_ARM64_64K_PAGES=y") ? 4 : config.contains("CONFIG_ARM64_16K_PAGES=y") ? 2 : 1;
        boolean debug = config.contains("CONFIG_KASAN=y") || config.contains("CONFIG_LOCKDEP=y");
        return NODE_MEGABYTES * (pages + (debug ? 2 : 0) + (int) (imageBytes / LARGE_IMAGE));
    }

    /** A number below a million, the same for the same kernel. */
    static long seed(Build build) {
        return HexFormat.fromHexDigitsToLong(Digest.of(build.imageBytes()), 0, 8) % 1_000_000;
    }

    /** From the config's heading, so that it is known without a boot. */
    static String release(Build build) {
        Matcher heading = Pattern.compile("Linux/\\w+ (\\S+)").matcher(config(build));
        return heading.find() ? String.valueOf(heading.group(1)) : "unknown";
    }

    private static String config(Build build) {
        try {
            return Files.readString(build.config(), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw Directories.failed(build.config(), e);
        }
    }
}
