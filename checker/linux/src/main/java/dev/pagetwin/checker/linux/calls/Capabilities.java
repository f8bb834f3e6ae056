package dev.pagetwin.checker.linux.calls;

import dev.pagetwin.spec.monitor.ContpteRule;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a kernel can be asked to do.
 *
 * @param release as {@code uname -r} prints it
 * @param pageSize in bytes
 * @param missing the features that it lacks, each with the reason
 * @param countsSlabs whether leaks of kmalloc objects, and so of saved tags, can be seen ({@code CONFIG_SLUB_DEBUG})
 */
public record Capabilities(String release, int pageSize, Map<Feature, Reason> missing, boolean countsSlabs) {
    private static final int MAX_DISK_FILE = 4 << 20;

    /**
     * Why a feature is missing.
     *
     * @param noEffect whether its calls succeed and do nothing; otherwise they fail, or were not tried
     */
    public record Reason(String text, boolean noEffect) {
        public static Reason unavailable(String text) {
            return new Reason(text, false);
        }

        @Override
        public String toString() {
            return text;
        }
    }

    /** A value of {@link Arg#SWAP} that works, if any does. */
    public String anySwapDevice() {
        return has(Feature.ZRAM) ? "zram" : has(Feature.BRD) ? "brd" : "loop";
    }

    public boolean has(Feature feature) {
        return !missing.containsKey(feature);
    }

    /** {@code CONT_PTES}. */
    public static int blockPages(int pageSize) {
        int bits = Integer.numberOfTrailingZeros(pageSize);
        return ContpteRule.blockSize(bits, bits);
    }

    public int contOrder() {
        return Integer.numberOfTrailingZeros(Capabilities.blockPages(pageSize));
    }

    public int pmdOrder() {
        return Integer.numberOfTrailingZeros(pageSize / Long.BYTES);
    }

    /** Puts in the folio orders {@code CONT} of a contpte block and {@code PMD}, and the pages {@code HUGE} of a PMD. */
    public String resolve(String program) {
        return program.replace("CONT+1", "" + (contOrder() + 1))
                .replace("CONT", "" + contOrder())
                .replace("PMD", "" + pmdOrder())
                .replace("HUGE", "" + (1 << pmdOrder()));
    }

    /** Whether all pages of a program's file fit on the guest's disk. */
    public boolean fitsDisk(Call setup) {
        return !setup.has(Arg.FILE) || (long) setup.get(Arg.PAGES) * pageSize <= MAX_DISK_FILE;
    }

    /** A missing feature that a call needs, or null. */
    public @Nullable Feature lacks(Call setup, Call call) {
        Feature.Use use = new Feature.Use(setup, call, pmdOrder());
        for (Feature feature : missing.keySet()) {
            if (feature.neededBy(use)) {
                return feature;
            }
        }
        return null;
    }

    /** A missing feature that a program needs, or null. */
    public @Nullable Feature lacks(Program program) {
        Feature feature = lacks(program.setup(), program.setup());
        for (Call call : program.calls()) {
            feature = feature == null ? lacks(program.setup(), call) : feature;
        }
        return feature;
    }
}
