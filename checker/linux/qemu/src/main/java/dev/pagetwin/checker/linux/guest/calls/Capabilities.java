package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.monitor.ContpteRule;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a kernel under test can do.
 *
 * @param pageSize in bytes
 * @param countsSlabs {@code CONFIG_SLUB_DEBUG}, without which a leak of saved tags (kmalloc objects) goes unseen
 */
public record Capabilities(String release, int pageSize, Map<Feature, Reason> missing, boolean countsSlabs) {
    private static final int MAX_DISK_FILE_BYTES = 4 << 20;

    public record Reason(String text, Cause cause) {
        public enum Cause {
            /** The request has failed, usually because the kernel does not know it, or no probe could be tried. */
            UNAVAILABLE,
            /** The kernel knows the request, and forbids it. */
            FORBIDDEN,
            /** The executor has failed in a step of its own, so the kernel may still have the feature. */
            UNFINISHED,
            /** The calls succeed, and do nothing. */
            NO_EFFECT
        }

        public static Reason unavailable(String text) {
            return new Reason(text, Cause.UNAVAILABLE);
        }

        @Override
        public String toString() {
            return text;
        }
    }

    /** Falls back to "loop" without checking for support. */
    public String anySwapDevice() {
        if (has(Feature.ZRAM)) {
            return "zram";
        }
        return has(Feature.BRD) ? "brd" : "loop";
    }

    public boolean has(Feature feature) {
        return !missing.containsKey(feature);
    }

    /** The kernel's {@code CONT_PTES}. {@code pageSize} is in bytes. */
    public static int blockPages(int pageSize) {
        int pageShift = Integer.numberOfTrailingZeros(pageSize);
        return ContpteRule.blockSize(pageShift, /* shift= */ pageShift);
    }

    public int contOrder() {
        return Integer.numberOfTrailingZeros(blockPages(pageSize));
    }

    public int pmdOrder() {
        int ptesPerTable = pageSize / Long.BYTES;
        return Integer.numberOfTrailingZeros(ptesPerTable);
    }

    /** Replaces {@code CONT} and {@code PMD} with these folio orders, and {@code HUGE} with the pages in a PMD. */
    public String resolve(String program) {
        return program.replace("CONT+1", "" + (contOrder() + 1))
                .replace("CONT", "" + contOrder())
                .replace("PMD", "" + pmdOrder())
                .replace("HUGE", "" + (1 << pmdOrder()));
    }

    public boolean fitsDisk(Call setup) {
        boolean isOnDisk = setup.has(Arg.FILE);
        return !isOnDisk || (long) setup.get(Arg.PAGES) * pageSize <= MAX_DISK_FILE_BYTES;
    }

    public @Nullable Feature missingFeatureFor(Call setup, Call call) {
        Feature.CallInProgram use = new Feature.CallInProgram(setup, call, pmdOrder());
        for (Feature feature : missing.keySet()) {
            if (feature.neededBy(use)) {
                return feature;
            }
        }
        return null;
    }

    public @Nullable Feature missingFeatureFor(Program program) {
        // The arguments of the setup can need features too, so it is checked like any other call.
        Feature feature = missingFeatureFor(program.setup(), /* call= */ program.setup());
        for (Call call : program.calls()) {
            if (feature == null) {
                feature = missingFeatureFor(program.setup(), call);
            }
        }
        return feature;
    }
}
