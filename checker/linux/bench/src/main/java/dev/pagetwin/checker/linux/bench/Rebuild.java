package dev.pagetwin.checker.linux.bench;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.kbuild.config.DebugOptions;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.series.patch.SeriesReader;
import java.nio.file.Path;

/**
 * For headers.py and interrupt.sh: {@code Rebuild CACHE TREE [SERIES]} builds both kernels as {@code linux check} does,
 * and prints how much was compiled and the patched image's path.
 */
final class Rebuild {
    /** @throws Exception if the toolchain cannot be set up, the series does not apply, or a build fails */
    public static void main(String[] arguments) throws Exception {
        KernelCache cache = KernelCache.at(Path.of(arguments[0]));
        Path tree = Path.of(arguments[1]);
        Mirror mirror = new Mirror(null, Mirror.KEYRING, /* allowExpired= */ false);
        Toolchain tools = new Setup(cache, mirror, System.err::println, _ -> {}, Stop.NEVER).toolchain();
        Series series = SeriesReader.read(tree, arguments.length > 2 ? arguments[2] : null, System.in);
        long start = System.nanoTime();
        Progress log =
                (activity, _, _) -> System.err.printf("%.1f s: %s%n", (System.nanoTime() - start) / 1e9, activity);
        try (KernelBuilder builder =
                new KernelBuilder(tree, null, DebugOptions.NONE, cache.root(), tools, log, Stop.NEVER)) {
            builder.compileChanged(series);
            Build base = builder.build(series, series.base());
            Build patched = builder.build(series, series.patched());
            System.out.println(base.compiled() + patched.compiled() + " " + patched.image());
        }
    }
}
