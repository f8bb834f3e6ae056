package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.monitor.ContpteRule;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The features of a kernel.
 *
 * @param release as {@code uname -r} prints it
 * @param pageSize in bytes
 * @param missing the features that the kernel lacks, each with the reason
 * @param countsSlabs whether leaks of kmalloc objects, and so of saved tags, can be seen ({@code CONFIG_SLUB_DEBUG})
 */
public record Capabilities(String release, int pageSize, Map<Feature, Reason> missing, boolean countsSlabs) {
    private static final int MAX_DISK_FILE = 4 << 20;

    /** Why a feature is missing. */
    public record Reason(String text, Cause cause) {
        /**
         * How the feature's probe has ended. The probe is the small program that tests whether the kernel has the
         * feature.
         */
        public enum Cause {
            /** The kernel does not know the request, or the probe could not be tried. */
            UNAVAILABLE,
            /** The kernel knows the request, and forbids it. */
            FORBIDDEN,
            /**
             * The executor, the program that makes the calls in the guest, has failed in a step of its own. So the
             * kernel may still have the feature.
             */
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

    /** A value of {@link Arg#SWAP} that works, if any does. */
    public String anySwapDevice() {
        if (has(Feature.ZRAM)) {
            return "zram";
        }
        return has(Feature.BRD) ? "brd" : "loop";
    }

    public boolean has(Feature feature) {
        return !missing.containsKey(feature);
    }

    /** The pages in a contpte block, which is the kernel's {@code CONT_PTES}. {@code pageSize} is in bytes. */
    public static int blockPages(int pageSize) {
        int pageShift = Integer.numberOfTrailingZeros(pageSize);
        return ContpteRule.blockSize(pageShift, pageShift);
    }

    /** The folio order of a contpte block. */
    public int contOrder() {
        return Integer.numberOfTrailingZeros(Capabilities.blockPages(pageSize));
    }

    /** The folio order of a PMD mapping. */
    public int pmdOrder() {
        int ptesPerTable = pageSize / Long.BYTES;
        return Integer.numberOfTrailingZeros(ptesPerTable);
    }

    /**
     * Replaces the placeholders in a program: the folio orders {@code CONT} and {@code PMD}, and {@code HUGE} for the
     * pages of a PMD.
     */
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
    public @Nullable Feature missingFeatureFor(Call setup, Call call) {
        Feature.Use use = new Feature.Use(setup, call, pmdOrder());
        for (Feature feature : missing.keySet()) {
            if (feature.neededBy(use)) {
                return feature;
            }
        }
        return null;
    }

    /** A missing feature that a program needs, or null. */
    public @Nullable Feature missingFeatureFor(Program program) {
        // The setup is itself a call, whose arguments can need features.
        Feature feature = missingFeatureFor(program.setup(), program.setup());
        for (Call call : program.calls()) {
            if (feature == null) {
                feature = missingFeatureFor(program.setup(), call);
            }
        }
        return feature;
    }
}
